#include "client/cli/ship/listing.h"

#include <dirent.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <set>

#include "client/cli/descriptor.h"
#include "schema/util/quantity.h"

namespace sedge::cli::ship {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::size_t kShortestDate = 6;

struct FolderCloser {
    void operator()(DIR* folder) const { ::closedir(folder); }
};

bool is_number_or_date(std::string_view suffix) {
    return suffix.find_first_of(".-_") == 0 && suffix.find_first_of(kDigits) == 1 &&
           suffix.find_first_not_of("0123456789.-_:TZ") == std::string_view::npos;
}

// For files of the same time: app.log.2 is older than app.log.1, while dates sort by themselves.
std::uint64_t rotation_count(std::string_view path) {
    path = path.substr(0, path.find_last_of(kDigits) + 1);
    const std::string_view number = path.substr(path.rfind('.') + 1);
    return number.size() < kShortestDate ? parse_whole_number(number).value_or(0) : 0;
}

bool is_older(const ListedFile& one, const ListedFile& other) {
    if (one.modified != other.modified) return one.modified < other.modified;
    const auto count = rotation_count(one.path), other_count = rotation_count(other.path);
    return count != other_count ? count > other_count : one.path < other.path;
}

Status add_file(const std::string& path, ListedFile::Name name, std::vector<ListedFile>& files) {
    struct stat facts = {};
    if (::stat(path.c_str(), &facts) != 0) return errno == ENOENT ? Status{} : file_error("examine", path);
    if (!S_ISREG(facts.st_mode)) {
        if (name != ListedFile::Name::live) return {};
        return {ErrorCode::invalid_config,
                path + " is not a regular file; name the files of a directory, and give a pipe to `sedge produce`"};
    }
    if (std::ranges::count(files, facts.st_ino, &ListedFile::inode) == 0)
        files.push_back({path, facts.st_ino, name, {facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec}});
    return {};
}

Status add_neighbours(const std::filesystem::path& live, const std::set<std::uint64_t>& inodes,
                      std::vector<ListedFile>& files) {
    const std::filesystem::path folder_path = live.parent_path();
    const std::string live_name = live.filename();
    const std::unique_ptr<DIR, FolderCloser> folder(::opendir(folder_path.c_str()));
    if (!folder) return errno == ENOENT ? Status{} : file_error("list", folder_path);
    while (files.size() <= kMaxRotatedFiles + 1) {
        errno = 0;
        const dirent* entry = ::readdir(folder.get());
        if (entry == nullptr) return errno == 0 ? Status{} : file_error("list", folder_path);
        const bool is_rotated = is_rotated_name(live_name, entry->d_name);
        if (!is_rotated && !inodes.contains(entry->d_ino)) continue;
        const std::filesystem::path path = folder_path / entry->d_name;
        if (!is_rotated && ::access(path.c_str(), R_OK) != 0) continue;
        // gzip removes the original when it has finished.
        if (path.extension() == ".gz" && ::access((folder_path / path.stem()).c_str(), F_OK) == 0) continue;
        Status status = add_file(path, is_rotated ? ListedFile::Name::rotated : ListedFile::Name::other, files);
        if (!status.ok()) return status;
    }
    return {ErrorCode::storage_failed, live.string() + " has more than " + std::to_string(kMaxRotatedFiles) +
                                           " rotated files; move the oldest to another directory"};
}

}  // namespace

bool is_rotated_name(std::string_view live, std::string_view name) {
    if (name.ends_with(".gz")) name.remove_suffix(3);
    for (const std::string_view ending : {".old", ".bak"}) {
        if (name.ends_with(ending) && is_rotated_name(live, name.substr(0, name.size() - ending.size()))) return true;
    }
    if (name.size() <= live.size()) return false;
    const std::size_t dot =
        live.find('.', live.rfind('/') + 1) == std::string_view::npos ? live.size() : live.rfind('.');
    const std::size_t at = name.starts_with(live) ? live.size() : dot;
    if (!name.starts_with(live.substr(0, at)) || !name.ends_with(live.substr(at))) return false;
    const std::string_view added = name.substr(at, name.size() - live.size());
    // worker-1.log is more likely the log of another worker.
    return added == ".old" || (is_number_or_date(added) && (added.front() == '.' || added.size() > kShortestDate));
}

std::string unreadable_archive_of(const std::string& path) {
    constexpr std::array<std::string_view, 5> kEndings{".xz", ".zst", ".bz2", ".lz4", ".zip"};
    const std::filesystem::path live(path);
    std::error_code error;
    for (std::filesystem::directory_iterator next(live.parent_path(), error); !error && next != end(next);
         next.increment(error)) {
        const std::filesystem::path& each = next->path();
        if (std::ranges::count(kEndings, each.extension().string()) != 0 &&
            is_rotated_name(live.filename().string(), each.stem().string()))
            return each;
    }
    return {};
}

Result<std::vector<ListedFile>> list_files(const Track& track) {
    std::set<std::uint64_t> inodes;
    for (const Generation& each : track.generations) inodes.insert(each.inode);
    std::vector<ListedFile> files;
    Status status = add_file(track.path, ListedFile::Name::live, files);
    const auto live_files = std::ssize(files);
    if (status.ok()) status = add_neighbours(track.path, inodes, files);
    std::error_code error;
    const auto target = std::filesystem::read_symlink(track.path, error);
    if (status.ok() && !error)
        status = add_neighbours(std::filesystem::path(track.path).parent_path() / target, inodes, files);
    if (!status.ok()) return status;
    std::sort(files.begin(), std::rotate(files.begin(), files.begin() + live_files, files.end()), is_older);
    return files;
}

}  // namespace sedge::cli::ship
