// What has happened to each line, and whether the topic and the reports of `ship` agree with that.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "client/cli/ship/engine/findings.h"
#include "tests/sim/random.h"

namespace sedge::sim {

inline constexpr std::string_view kLogHeading = "time,pump,litres\n";

struct StoredLine {
    std::string value;
    bool is_unfinished = false;
};

class LineLedger final : public cli::ship::Reporter {
  public:
    using Numbers = std::set<std::size_t>;
    // Whether `ship` can know of destroyed lines.
    enum class Trace : std::uint8_t { none, if_it_knew_one, always };

    // With its number at its end, so that a part of a line has none.
    std::string next_line(Random& random);
    static Numbers numbers_in(std::string_view text);
    // The line as it stands in its file, where a torn one may precede it.
    void on_written(std::string_view line);
    std::size_t written() const { return written_; }
    // A saved state knows the lines below that number.
    void on_known(std::size_t end) { known_end_ = std::max(known_end_, end); }
    // These lines are in the directory now.
    void on_present(const Numbers& present, Trace trace);
    // They have been put into a file in which `ship` need not recognise them.
    void on_disguised(const Numbers& numbers);
    // A copy with these lines stands in for its original. If it has all that `ship` knows, later lines leave no trace.
    void on_impersonated(const Numbers& numbers);
    // Until then the names give the order, whatever `ship` notes.
    void on_order_obscured() { is_order_obscured_ = true; }
    void on_torn() { ++torn_; }

    void report(const std::string& path, const cli::ship::Loss& loss) override;
    void note(const cli::ship::Note& note) override;

    // Throws a Violation.
    void check(const std::vector<StoredLine>& topic) const;

  private:
    struct Line {
        std::string text;
        std::set<std::string, std::less<>> forms{};
        bool is_present = false, was_absent = false, is_disguised = false;
        bool needs_report = false, is_covered_up = false;
    };

    std::vector<Line> lines_;
    std::size_t written_ = 0, known_end_ = 0, torn_ = 0;
    bool is_order_obscured_ = false;
    // A report excuses only lines that were written before it.
    std::size_t may_lack_end_ = 0, may_repeat_end_ = 0, may_swap_end_ = 0;
};

}  // namespace sedge::sim
