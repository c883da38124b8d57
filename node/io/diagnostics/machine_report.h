// Facts about the machine and the data directory, as text for people. Both may block on the file system.
#pragma once

#include <string>

namespace sedge::node {

// The kernel, the distribution, memory, load, and this process's limits and usage.
std::string machine_report();
// The file system's size and free space, and the mode, size and time of each file. No file is opened.
std::string directory_report(const std::string& directory);

}  // namespace sedge::node
