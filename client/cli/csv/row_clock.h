// Turns the cells of the time column into timestamps. Pure, given a pure ZoneRule.
#pragma once

#include <functional>

#include "client/cli/csv/spelled_number.h"
#include "client/cli/csv/spelled_time.h"
#include "schema/status.h"

namespace sedge::cli::csv {

// The zone's offset from UTC in minutes, at a Unix time in milliseconds.
using ZoneRule = std::function<int(std::int64_t unix_ms)>;

struct RowTime {
    std::uint64_t unix_ms = 0;
    std::string iso_text;  // with its zone; empty if the cell is a number
};

// The cells of a row that make its time.
struct TimeCells {
    std::string_view time;  // or only the date
    std::optional<std::string_view> clock{};
    std::optional<std::string_view> half_day{};
};

// What the whole columns show about their cells.
struct TimeSpelling {
    DateOrder order = DateOrder::dmy;
    DecimalMark mark = DecimalMark::point;
    std::size_t widest_clock_bytes = 0;   // see iso_clock_of_number()
    std::optional<DigitLayout> digits{};  // if its numbers are dates
};

// Ten digits, as in 1741986300, but also in 2025030113.
bool may_be_unix_seconds(std::string_view cell);

// One for each pass over a file.
class RowClock {
  public:
    // An empty `zone` reads times as UTC; see lacks_zone().
    RowClock(ZoneRule zone, const TimeSpelling& spelling) : zone_(std::move(zone)), spelling_(spelling) {}

    // A time in the hour that repeats when summer time ends is the earlier one, until the rows' clock has gone back.
    Result<RowTime> read(const TimeCells& cells);
    // A time of day had no zone, and none was given.
    bool lacks_zone() const { return lacks_zone_; }

  private:
    Result<RowTime> read_one(std::string_view cell, std::optional<HalfDay> half);
    Result<RowTime> read_two(std::string_view date_cell, std::string_view clock_cell, std::optional<HalfDay> half);
    Result<RowTime> read_spelled(IsoTime time, std::optional<HalfDay> half);
    std::optional<int> offset_at(std::int64_t local_ms);

    ZoneRule zone_;
    TimeSpelling spelling_;
    std::int64_t last_ms_ = 0;
    std::int64_t step_ms_ = 0;        // between the last two different times
    std::uint64_t rows_at_last_ = 0;  // that have the last time
    std::uint64_t rows_before_ = 0;   // that have the time before it
    bool lacks_zone_ = false;
};

}  // namespace sedge::cli::csv
