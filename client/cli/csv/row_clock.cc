#include "client/cli/csv/row_clock.h"

#include <cstdlib>
#include <utility>

#include "client/cli/csv/cell_scanner.h"
#include "client/cli/csv/csv_rows.h"
#include "schema/support/text/iso_time.h"
#include "schema/support/text/parse_time.h"

namespace sedge::cli::csv {
namespace {

constexpr std::int64_t kMinuteMs = 60'000, kWholeDayMs = 86'400'000;

Status wrong_time(std::string_view cell, const std::string& why) {
    return {ErrorCode::bad_request, quoted_cell(cell) + " " + why};
}

std::string zone_text(int minutes) {
    if (minutes == 0) return "Z";
    const auto digit = [](int number) { return static_cast<char>('0' + number % 10); };
    const int hours = std::abs(minutes) / 60, rest = std::abs(minutes) % 60;
    return {minutes < 0 ? '-' : '+', digit(hours / 10), digit(hours), ':', digit(rest / 10), digit(rest)};
}

Result<RowTime> read_unix_time(std::string_view cell, const std::string& number) {
    constexpr std::uint64_t kEarliestUnixMs = 100'000'000'000;  // in 1973
    if (number.find('e') != std::string::npos)
        return wrong_time(cell, "has lost digits; format the column as a whole number, and save again");
    const auto time = number.starts_with('-') ? Result<std::uint64_t>(0) : parse_time(number, 0);
    if (time.ok() && *time >= kEarliestUnixMs) return RowTime{*time, {}};
    return wrong_time(cell,
                      "is no Unix time after 1973; if it counts a spreadsheet's days, format the column as dates");
}

}  // namespace

bool may_be_unix_seconds(std::string_view cell) { return CellScanner(cell).digits().size() == 10; }

Result<RowTime> RowClock::read(const TimeCells& cells) {
    const auto half = half_day_of(cells.half_day.value_or(""));
    if (cells.half_day && !half) return wrong_time(*cells.half_day, "stands where the other rows have AM or PM");
    return cells.clock ? read_two(cells.time, *cells.clock, half) : read_one(cells.time, half);
}

Result<RowTime> RowClock::read_one(std::string_view cell, std::optional<HalfDay> half) {
    if (cell.empty()) return Status{ErrorCode::bad_request, "the time is missing"};
    if (auto spelled = iso_time_of(cell, spelling_.order)) return read_spelled(std::move(*spelled), half);
    const auto number = json_number(cell, spelling_.mark);
    auto packed = iso_time_of_digits(cell, spelling_.digits.value_or(DigitLayout{}));
    if (packed && (spelling_.digits || !may_be_unix_seconds(cell))) {
        Result<RowTime> time = read_spelled(std::move(*packed), half);
        if (time.ok()) time->iso_text = number ? "" : cell;  // the value keeps the cell as it is
        return time;
    }
    if (number && spelling_.digits) return wrong_time(cell, "is no valid date, as the column's other numbers are");
    if (number) return read_unix_time(cell, *number);
    if (iso_clock_of(cell))
        return wrong_time(cell,
                          "has no valid date; name the dates with --time-column, and this column with --clock-column");
    // A rare spelling, such as a week date. One that has a zone cannot take a second one.
    const bool has_zone = !parse_iso_time(std::string(cell) + "+01:00");
    const bool is_day = cell.find_first_of("Tt ") == std::string_view::npos;
    if (const auto rare = parse_iso_time(cell); rare && (has_zone || (is_day && !zone_)))
        return RowTime{*rare, std::string(cell)};
    return wrong_time(cell, "is no valid date and time; write it as 2025-03-01 12:00:00, and a zone as +01:00");
}

Result<RowTime> RowClock::read_two(std::string_view date_cell, std::string_view clock_cell,
                                   std::optional<HalfDay> half) {
    if (date_cell.empty()) return Status{ErrorCode::bad_request, "the date is missing"};
    auto day = iso_time_of(date_cell, spelling_.order);
    if (!day && spelling_.digits) day = iso_time_of_digits(date_cell, *spelling_.digits);
    if (!day) day = iso_day_of_digits(date_cell);
    if (!day) return wrong_time(date_cell, "is no valid date; write it as 2025-03-01");
    if (!day->is_whole_day()) return wrong_time(date_cell, "has a time of day already; leave out --clock-column");
    if (clock_cell.empty())
        return Status{ErrorCode::bad_request,
                      "the time of day is missing; --text-column keeps such a column apart from the date"};
    auto clock = iso_clock_of(clock_cell);
    if (!clock) clock = iso_clock_of_number(clock_cell, spelling_.widest_clock_bytes);
    if (!clock)
        return wrong_time(
            clock_cell,
            "is no valid time of day; write it as 13:05:00, or keep its column apart from the date with --text-column");
    auto time = on_day(std::move(day->date), std::move(*clock));
    return time ? read_spelled(std::move(*time), half) : wrong_time(date_cell, "is before 1970");
}

Result<RowTime> RowClock::read_spelled(IsoTime time, std::optional<HalfDay> half) {
    if (half && !time.time.empty()) {
        const int hour = std::stoi(time.time.substr(1, 2)) % 12 + (half == HalfDay::pm ? 12 : 0);
        time.time.replace(1, 2, std::to_string(100 + hour).substr(1));
    }
    const auto as_written = parse_iso_time(time.text());
    if (!as_written) return wrong_time(time.text(), "is before 1970");
    if (!time.zone.empty()) return RowTime{*as_written, time.text()};
    const auto local_ms = static_cast<std::int64_t>(*as_written);
    const std::optional<int> offset = zone_ ? offset_at(local_ms) : 0;
    if (!offset)
        return wrong_time(time.text(),
                          "is skipped in this zone, as summer time begins; correct it, or give --time-zone " +
                              zone_text(zone_(local_ms - kWholeDayMs)) + " if the clock stays on winter time");
    const std::int64_t unix_ms = local_ms - *offset * kMinuteMs;
    if (unix_ms < 0) return wrong_time(time.text(), "is before 1970");
    if (unix_ms != last_ms_) {
        step_ms_ = unix_ms - std::exchange(last_ms_, unix_ms);
        rows_before_ = std::exchange(rows_at_last_, 0);
    }
    ++rows_at_last_;
    lacks_zone_ = lacks_zone_ || (!zone_ && !time.time.empty());
    if (!time.time.empty()) time.zone = zone_text(*offset);
    return RowTime{static_cast<std::uint64_t>(unix_ms), time.text()};
}

std::optional<int> RowClock::offset_at(std::int64_t local_ms) {
    const int before = zone_(local_ms - kWholeDayMs), after = zone_(local_ms + kWholeDayMs);
    const auto fits = [&](int minutes) { return zone_(local_ms - minutes * kMinuteMs) == minutes; };
    if (!fits(before)) return fits(after) ? std::optional(after) : std::nullopt;
    if (before == after || !fits(after)) return before;
    // The time occurs twice. Take the one that goes on in the rows' direction.
    const std::int64_t early_ms = local_ms - before * kMinuteMs, late_ms = local_ms - after * kMinuteMs;
    const bool is_falling = step_ms_ < 0 || (rows_before_ == 0 && last_ms_ > late_ms);
    const std::int64_t near_ms = is_falling ? late_ms : early_ms;
    // In an hourly table the clock does not go back: it shows one time for twice the usual rows.
    const bool is_hour_full = std::abs(step_ms_) == late_ms - early_ms && rows_at_last_ >= rows_before_;
    const bool is_passed = near_ms == last_ms_ ? is_hour_full : (near_ms < last_ms_) != is_falling;
    return is_passed == is_falling ? before : after;
}

}  // namespace sedge::cli::csv
