// Dates and times as spreadsheets of different countries write them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sedge::cli::csv {

enum class DateOrder : std::uint8_t { dmy, mdy, ymd };
inline constexpr std::array kDateOrders{DateOrder::dmy, DateOrder::mdy, DateOrder::ymd};

struct IsoTime {
    std::string date;  // 2025-03-01
    std::string time;  // T12:00:00.5, or empty
    std::string zone;  // Z, +01:00, or empty

    std::string text() const { return date + time + zone; }
    bool operator==(const IsoTime&) const = default;
};

// The cell in ISO 8601; nullopt if it is no valid date in that order. The order does not matter for 2025/3/1, for
// 1.3.2025, or with the English name of a month. A year of two digits lies in 1969 to 2068.
std::optional<IsoTime> iso_time_of(std::string_view cell, DateOrder order);

}  // namespace sedge::cli::csv
