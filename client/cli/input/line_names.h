// Names a line that is counted through all the files of an input by its own file and number.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace sedge::cli {

inline std::string shown_name(const std::string& file) { return file == "-" ? "standard input" : file; }

class LineNames {
  public:
    // No files, or "-": standard input.
    explicit LineNames(std::vector<std::string> files)
        : files_(files.empty() ? std::vector<std::string>{"-"} : std::move(files)) {}

    const std::vector<std::string>& files() const { return files_; }
    bool has_named_files() const { return files_ != std::vector<std::string>{"-"}; }

    std::size_t begun_files() const { return lines_before_.size(); }
    bool has_next_file() const { return begun_files() < files_.size(); }
    // Returns the next file, which follows so many lines. Requires has_next_file().
    const std::string& begin_file(std::uint64_t lines_before) {
        lines_before_.push_back(lines_before);
        return files_[begun_files() - 1];
    }

    // "line 7", or "line 7 of a.txt".
    std::string name_of(std::uint64_t line_number) const {
        const auto after = std::ranges::lower_bound(lines_before_, line_number);
        const auto file = static_cast<std::size_t>(std::max<std::ptrdiff_t>(after - lines_before_.begin(), 1) - 1);
        const std::string line = "line " + std::to_string(line_number - lines_before_[file]);
        return has_named_files() ? line + " of " + shown_name(files_[file]) : line;
    }

  private:
    std::vector<std::string> files_;
    std::vector<std::uint64_t> lines_before_;  // of each file that was begun
};

}  // namespace sedge::cli
