// The progress of long work, on standard error: a bar that is redrawn on a terminal, and occasional lines elsewhere.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace sedge::cli {

struct Progress {
    std::uint64_t done_bytes = 0;
    std::uint64_t total_bytes = 0;  // 0: unknown
    std::string detail{};           // such as "3 partitions left"; control characters are escaped
};

// "copying [#####---------------]  25%  1.0 MB of 4.0 MB, 500.0 kB/s, 6 s left, 3 partitions left". Without `columns`
// it has no bar; with them it is shorter than that.
std::string progress_text(std::string_view label, const Progress& progress, std::uint64_t bytes_per_second,
                          std::optional<std::size_t> columns);

class ProgressBar {
  public:
    // `label` names the work, such as "copying".
    ProgressBar(std::string label, bool is_terminal);
    ~ProgressBar() { clear(); }
    ProgressBar(const ProgressBar&) = delete;
    ProgressBar& operator=(const ProgressBar&) = delete;

    // Call it as often as you like. It draws at most ten times a second; without a terminal it prints a line after two
    // seconds, and then one every ten.
    void update(const Progress& progress);
    // Erases the bar, so that other output can follow. The next update() draws it again.
    void clear();

  private:
    struct Sample {
        std::uint64_t at_ms = 0;
        std::uint64_t done_bytes = 0;
    };
    std::uint64_t measure_rate(Sample now);

    const std::string label_;
    const bool is_terminal_;
    std::uint64_t next_output_ms_;
    std::deque<Sample> samples_;  // of the last seconds
    bool is_drawn_ = false;
};

}  // namespace sedge::cli
