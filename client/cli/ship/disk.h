// The machine's own file system.
#pragma once

#include "client/cli/ship/files/file_system.h"

namespace sedge::cli::ship {

// The process must ignore SIGIO.
class Disk final : public FileSystem {
  public:
    Result<std::vector<FolderEntry>> list(const std::string& folder) override;
    Result<FileFacts> examine(const std::string& path) override;
    std::string link_target(const std::string& path) override;
    Result<std::unique_ptr<OpenFile>> open_file(const std::string& path) override;
};

}  // namespace sedge::cli::ship
