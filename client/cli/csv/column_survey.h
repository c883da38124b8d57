// Decides from all the cells of a column whether they are numbers, dates, booleans or text, and how they are spelt.
// Pure.
#pragma once

#include <bitset>

#include "client/cli/csv/code_survey.h"
#include "client/cli/csv/spelled_number.h"
#include "client/cli/csv/spelled_time.h"

namespace sedge::cli::csv {

enum class ColumnKind : std::uint8_t { text, number, boolean, date };

// The decimal marks of the numbers that can be read in only one way.
struct SeenMarks {
    bool point = false;
    bool comma = false;
};

class ColumnSurvey {
  public:
    // `cell` is not blank.
    void add(std::uint64_t line, std::string_view cell);

    bool is_empty() const { return cells_ == 0; }
    // Numbers and dates need half of the cells that are not missing, so that "offline" does not turn the others into
    // text.
    ColumnKind kind() const;
    // The first cell that is not of the column's kind.
    std::optional<Witness> misfit() const;

    const CodeSurvey& codes() const { return codes_; }
    std::size_t widest_bytes() const { return codes_.widest_bytes(); }

    // Half of the cells are times of day without a date.
    bool has_clocks() const { return clocks_ > 0 && 2 * clocks_ >= cells_; }
    // Half of the cells are dates, and no cell tells the time of day.
    bool has_whole_days() const { return days_ > 0 && 2 * days_ >= cells_ && !has_moments_; }
    // Two rows in sequence have the same date.
    bool repeats_days() const { return repeats_days_; }

    // More than half of the cells are AM or PM.
    bool has_half_days() const { return 2 * half_days_ > cells_; }
    // Some cell begins with the digits of a date without separators.
    bool has_long_digits() const { return has_long_digits_; }

    SeenMarks marks() const { return marks_; }
    // The first number that the decimal mark changes, such as 1,234.
    const std::optional<Witness>& doubtful_number() const { return doubtful_number_; }

    // The first date that could also begin with its year, such as 25/03/01.
    const std::optional<Witness>& doubtful_year() const { return doubtful_year_; }
    // The order in which all the dates can be read. An error if several orders give different dates, or if none fits.
    Result<DateOrder> date_order() const;

  private:
    bool add_number(std::uint64_t line, std::string_view cell);
    void add_year_first(std::uint64_t line, std::string_view cell, IsoTime time);
    bool add_date(std::uint64_t line, std::string_view cell);
    void add_day(std::string_view cell);

    std::uint64_t cells_ = 0;
    std::uint64_t missing_ = 0;
    std::uint64_t numbers_ = 0;
    std::uint64_t dates_ = 0;
    std::uint64_t booleans_ = 0;
    std::uint64_t clocks_ = 0, half_days_ = 0;
    std::uint64_t days_ = 0;
    std::string last_day_;
    bool repeats_days_ = false;
    bool has_moments_ = false, has_long_digits_ = false;
    bool has_leading_zeros_ = false;
    CodeSurvey codes_;
    SeenMarks marks_;
    std::bitset<kDateOrders.size()> excluded_orders_;
    std::optional<Witness> doubtful_number_;
    std::optional<Witness> doubtful_date_;  // the first that the order changes
    std::optional<Witness> doubtful_year_;
    std::optional<IsoTime> last_year_first_;  // the last date, as read with its year first
    std::int64_t day_less_year_changes_ = 0;  // from row to row, in that reading
    std::optional<Witness> stray_date_;       // it has excluded the last order
    std::optional<Witness> first_no_number_;
    std::optional<Witness> first_no_date_;
};

// In any spelling.
bool is_number_or_date(std::string_view cell);
// "n/a", "NaN", "#DIV/0!" and their like.
bool marks_missing_value(std::string_view cell);
// "true" or "false" for these words in any case.
std::optional<std::string> json_boolean(std::string_view cell);

}  // namespace sedge::cli::csv
