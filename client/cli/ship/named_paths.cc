#include "client/cli/ship/named_paths.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <random>

#include "client/cli/output/complaint.h"
#include "client/cli/ship/disk.h"
#include "client/cli/ship/files/listing.h"
#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

bool is_file_of(const std::string& path, const std::string& other) {
    return is_pattern(path) ? matches_pattern(path, other) || unrotated_name(path, other)
                            : rotation_suffix(path, other).has_value();
}

bool matches_rotations_of(const std::string& pattern, const std::filesystem::path& path) {
    const std::string stem = path.parent_path() / path.stem();
    for (const char* suffix : {".1", "-20250301", "-2025-03-01", ".2025-03-01", "_2025-03-01"}) {
        if (matches_pattern(pattern, path.string() + suffix) ||
            matches_pattern(pattern, stem + suffix + path.extension().string()))
            return true;
    }
    return false;
}

// Links and overlapping patterns show only in the files.
void note_shared_files(const std::set<std::string>& paths) {
    Disk disk;
    Folders folders(disk);
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> owners;
    for (const std::string& path : paths) {
        const auto listing = list_files(folders, path, is_pattern(path), {});
        if (!listing.ok()) continue;
        for (const ListedFile& each : listing->files) {
            const auto [owner, is_first] = owners.emplace(std::pair(each.facts.inode, each.facts.created_ns), path);
            if (is_first || each.facts.inode == 0) continue;
            complain("warning: " + path + " and " + owner->second +
                     " share a file, whose lines are stored for each; name only one");
            break;
        }
    }
}

}  // namespace

std::string full_path(const std::string& path) {
    std::error_code error;
    const std::filesystem::path full = std::filesystem::absolute(path, error), normal = full.lexically_normal();
    // Behind a linked directory, ".." leads elsewhere than its text says.
    const std::filesystem::path folder = std::filesystem::canonical(full.parent_path(), error);
    return error || std::filesystem::equivalent(folder, normal.parent_path(), error) ? normal
                                                                                     : folder / full.filename();
}

bool is_pattern(const std::string& path) { return has_wildcards(path) && ::access(path.c_str(), F_OK) != 0; }

std::string check_paths(const std::set<std::string>& paths, const std::string& state) {
    for (const std::string& path : paths) {
        if (path == state || path == state + ".spare" || is_file_of(path, state) || is_file_of(path, state + ".spare"))
            return "the state file would be shipped as " + path;
        for (const std::string& other : paths) {
            if (is_pattern(other) && !is_pattern(path) && !matches_pattern(other, path) &&
                matches_rotations_of(other, path))
                return other + " matches the rotated files of " + path + "; name only the latter";
            if (other != path && is_file_of(path, other))
                return other + (is_pattern(path) ? " matches " : " is a rotated file of ") + path +
                       "; name only the latter";
        }
    }
    return {};
}

// A path that reaches a known file through a linked directory is the same path. Two arguments may then become one.
std::set<std::string> as_known(const State& state, const std::set<std::string>& paths) {
    std::set<std::string> known;
    for (const std::filesystem::path path : paths) {
        const auto is_alias = [&](const std::filesystem::path& other) {
            std::error_code error;
            return other.filename() == path.filename() &&
                   std::filesystem::equivalent(other.parent_path(), path.parent_path(), error);
        };
        const auto track = std::ranges::find_if(state.tracks, is_alias, &Track::path);
        if (std::ranges::none_of(known, is_alias))
            known.insert(track != state.tracks.end() ? track->path : path.string());
        else
            complain("warning: " + path.string() + " is the same file as another path, and is not followed by itself");
    }
    note_shared_files(known);
    return known;
}

// The files of a pattern share one key and one order. A pattern that the state knows goes on, whatever has joined it.
std::string check_new_pattern(const State& state, const std::string& pattern, const std::string& from) {
    if (!is_pattern(pattern) || std::ranges::count(state.tracks, pattern, &Track::path) != 0) return {};
    for (const Track& each : state.tracks) {
        if (from != "end" && !each.runs.empty() && matches_pattern(pattern, each.path))
            return "'" + pattern + "' would ship " + each.path +
                   " again; ship the present files by name with -e, and then give the pattern with --from end";
    }
    std::string plain = pattern;
    std::erase(plain, '*');
    if (std::error_code error; std::filesystem::is_regular_file(plain, error))
        return "'" + pattern + "' is a pattern; name only " + plain + ", whose rotated files are found beside it";
    Disk disk;
    Folders folders(disk);
    const auto listing = list_files(folders, pattern, true, {});
    if (!listing.ok()) return {};
    std::vector<ListedFile> files = listing->files;
    std::erase_if(files, [](const ListedFile& each) { return each.facts.inode == 0; });
    if (files.empty()) complain("note: no file matches " + pattern + " yet");
    for (const ListedFile& each : files) {
        if (const std::string& first = files.front().match; !are_of_one_series(first, each.match)) {
            return "'" + pattern + "' is a pattern for the dated files of one log, but matches " + first + " and " +
                   each.match + "; name each log, or leave out the quotes so that the shell does";
        }
    }
    return {};
}

Track& track_of(State& state, const std::string& path, const std::string& from) {
    if (!is_pattern(path) && ::access(path.c_str(), F_OK) != 0 && errno == ENOENT)
        complain("note: " + path + " does not exist yet");
    const auto known = std::ranges::find(state.tracks, path, &Track::path);
    if (known != state.tracks.end()) return *known;
    complain("note: " + path + " is new to the state file, and is shipped from its " + from);
    if (!is_pattern(path) && matches_pattern("*20[0-9][0-9]*[01][0-9]*[0-3][0-9]*", name_of(path)))
        complain("note: " + path + " has a date in its name; to follow later files too, give a pattern in quotes");
    Track& track = state.tracks.emplace_back(Track{path});
    track.is_pattern = is_pattern(path);
    std::random_device random;
    for (std::uint8_t& byte : track.id.bytes) byte = static_cast<std::uint8_t>(random());
    return track;
}

}  // namespace sedge::cli::ship
