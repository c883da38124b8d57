#include "node/io/config/data_place.h"

#include <filesystem>

#include "node/io/config/config_values.h"
#include "node/io/os/file.h"

namespace sedge::node {

Status check_outlasts_reboot(const std::string& path) {
    std::error_code ignored;
    std::filesystem::path place = std::filesystem::absolute(path + "/journal", ignored);
    while (place.has_relative_path() && !std::filesystem::exists(place, ignored)) place = place.parent_path();
    if (!is_in_memory(place) && !is_in_memory(path)) return {};
    return invalid_config("the data directory " + path +
                          " is in memory (tmpfs or ramfs), so a reboot would lose all records. Put it on a disk with "
                          "--data, or accept that with --data-in-memory true (data_in_memory = true in the file, or "
                          "SEDGE_DATA_IN_MEMORY=true)");
}

}  // namespace sedge::node
