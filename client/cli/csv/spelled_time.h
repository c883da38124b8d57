// Dates and times as spreadsheets of different countries write them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace sedge::cli::csv {

enum class DateOrder : std::uint8_t { dmy, mdy, ymd };
inline constexpr std::array kDateOrders{DateOrder::dmy, DateOrder::mdy, DateOrder::ymd};

struct IsoTime {
    std::string date;  // 2025-03-01
    std::string time;  // T12:00:00.5, or empty
    std::string zone;  // Z, +01:00, or empty

    std::string text() const {
        std::string all;
        all.reserve(date.size() + time.size() + zone.size());
        return std::move(all.append(date).append(time).append(zone));
    }
    // Databases export a date with the time 00:00:00.
    bool is_whole_day() const { return zone.empty() && (time.empty() || time == "T00:00:00"); }
    bool operator==(const IsoTime&) const = default;
};

// The cell in ISO 8601; nullopt if it is no valid date in that order. The order does not matter for 2025/3/1, for
// 1.3.2025, or with the English name of a month. A year of two digits lies in 1969 to 2068.
std::optional<IsoTime> iso_time_of(std::string_view cell, DateOrder order);
// The same for 20250301.
std::optional<IsoTime> iso_day_of_digits(std::string_view cell);

// How a date without separators is written.
struct DigitLayout {
    DateOrder order = DateOrder::ymd;
    std::size_t year_digits = 4;
};
// 20250301, 2025030113, 202503011300, 20250301130000 or 20250301T130000+01, in the years 1970 to 2099.
std::optional<IsoTime> iso_time_of_digits(std::string_view cell, DigitLayout layout);

enum class HalfDay : std::uint8_t { am, pm };
std::optional<HalfDay> half_day_of(std::string_view cell);

// A time of day, with an empty date: 9:05, 9:05:30 PM, 09.05.30, 9h05, 09:05+01:00, 24:00.
std::optional<IsoTime> iso_clock_of(std::string_view cell);
// One that looks like a number: 9, 905, 90530 or 9.05. Its column's widest cell shows how many zeros it lacks in front.
std::optional<IsoTime> iso_clock_of_number(std::string_view cell, std::size_t widest_bytes);
// A time of day on that date. 24:00 begins the next day, and gives nullopt before 1970.
std::optional<IsoTime> on_day(std::string date, IsoTime clock);

}  // namespace sedge::cli::csv
