// The scripts that `sedge completion` prints. They know no command: each passes the line to `sedge __complete`.
#pragma once

#include <string_view>

namespace sedge::cli {

// `shell` is "bash", "zsh" or "fish".
std::string_view completion_script(std::string_view shell);

}  // namespace sedge::cli
