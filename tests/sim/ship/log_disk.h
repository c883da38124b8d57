// One directory in memory, with inodes that are reused, files that outlive their names, and bytes that are not synced.
#pragma once

#include <functional>
#include <map>

#include "client/cli/ship/files/file_system.h"

namespace sedge::sim {

inline constexpr std::string_view kLogFolder = "/log";

struct LogInode {
    cli::ship::FileFacts facts;  // without the size
    std::string data{};
    std::string text{};  // of an archive: what a reader must get from it
    bool is_archive = false;
    std::size_t synced_end = 0;
    bool has_writer = false;
    bool is_unreadable = false;

    std::size_t text_end() const { return data.find_last_not_of('\0') + 1; }
};

class LogDisk final : public cli::ship::FileSystem {
  public:
    struct Traits {
        bool keeps_birth_times = true;
        bool tells_of_writers = true;
        bool ignores_syncs = false;
    };
    using File = std::shared_ptr<LogInode>;

    // `before_call` lets other programs act between any two system calls of the reader.
    LogDisk(Traits traits, std::function<void()> before_call) : traits_(traits), before_call_(std::move(before_call)) {}

    const Traits& traits() const { return traits_; }
    const std::map<std::string, File>& files() const { return files_; }
    // Null if there is none.
    File find(const std::string& name) const;
    File create(const std::string& name, std::uint64_t now_ns);
    void rename(const std::string& from, const std::string& to);
    void remove(const std::string& name) { files_.erase(name); }
    // As FAT does at each mount. No file may be open.
    void renumber();

    Result<std::vector<cli::ship::FolderEntry>> list(const std::string& folder) override;
    Result<cli::ship::FileFacts> examine(const std::string& path) override;
    std::string link_target(const std::string& /*path*/) override { return {}; }
    Result<std::unique_ptr<cli::ship::OpenFile>> open_file(const std::string& path) override;

  private:
    class Handle;

    const Traits traits_;
    const std::function<void()> before_call_;
    std::map<std::string, File> files_;
    std::map<std::uint64_t, std::weak_ptr<LogInode>> inodes_;
};

}  // namespace sedge::sim
