// What this build calls itself. CMakeLists.txt takes the project's version from here.
#pragma once

namespace sedge {

inline constexpr const char* kSoftware = "sedge 0.5.0";

}  // namespace sedge
