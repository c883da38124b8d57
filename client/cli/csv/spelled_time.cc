#include "client/cli/csv/spelled_time.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/cli/csv/cell_scanner.h"
#include "schema/text/ascii.h"
#include "schema/util/quantity.h"

namespace sedge::cli::csv {
namespace {

constexpr std::size_t kLongestDateCell = 64;
constexpr std::array<std::string_view, 12> kMonthNames{"january",   "february", "march",    "april",
                                                       "may",       "june",     "july",     "august",
                                                       "september", "october",  "november", "december"};
constexpr std::array<std::string_view, 7> kWeekdayNames{"monday", "tuesday",  "wednesday", "thursday",
                                                        "friday", "saturday", "sunday"};

struct DateDigits {
    std::string_view year;
    std::string month;
    std::string_view day;
};

unsigned value_of_digits(std::string_view digits) {
    return static_cast<unsigned>(parse_whole_number(digits).value_or(0));
}

bool is_one_or_two(std::string_view digits) { return digits.size() == 1 || digits.size() == 2; }

std::string padded_to_two(std::string_view digits) { return (digits.size() == 1 ? "0" : "") + std::string(digits); }

// The place from 1 of the name that the next word spells or abbreviates. 0, and nothing is taken, if there is none.
template <std::size_t Count>
std::size_t take_name(CellScanner& scanner, const std::array<std::string_view, Count>& names) {
    CellScanner after = scanner;
    const std::string_view word = after.lower_case_letters();
    const auto found =
        std::ranges::find_if(names, [&](auto name) { return word.size() >= 3 && name.starts_with(word); });
    if (found == names.end()) return 0;
    after.any_of(" ,.-/");
    scanner = after;
    return static_cast<std::size_t>(found - names.begin()) + 1;
}

std::string_view take_ordinal_day(CellScanner& scanner) {
    const std::string_view day = scanner.digits();
    for (const std::string_view ending : {"st", "nd", "rd", "th"})
        if (scanner.take(ending)) break;
    scanner.any_of(" ,.-/");
    return day;
}

// "mar 1, 2025", "1 march 2025", "01-mar-25", "2025-mar-01".
std::optional<DateDigits> take_date_with_name(CellScanner& scanner) {
    std::size_t month = take_name(scanner, kMonthNames);
    const std::string_view first = take_ordinal_day(scanner);
    if (month == 0) month = take_name(scanner, kMonthNames);
    if (month == 0) return std::nullopt;
    const std::string_view last = scanner.digits();
    if (first.size() == 4) return DateDigits{first, std::to_string(month), last};
    return DateDigits{last, std::to_string(month), first};
}

std::optional<DateDigits> take_date_of_numbers(CellScanner& scanner, DateOrder order) {
    const std::string_view first = scanner.digits(), separator = scanner.any_of("./-");
    const std::string_view second = scanner.digits();
    if (separator.size() != 1 || !scanner.take(separator)) return std::nullopt;
    const std::string_view third = scanner.digits();
    if (first.size() == 4) return DateDigits{first, std::string(second), third};
    if (separator == ".") {
        const bool may_be_version = third.size() == 2 && (first.size() != 2 || second.size() != 2);
        if (may_be_version) return std::nullopt;
        if (order == DateOrder::mdy || third.size() == 4) order = DateOrder::dmy;
    }
    switch (order) {
        case DateOrder::dmy: return DateDigits{third, std::string(second), first};
        case DateOrder::mdy: return DateDigits{third, std::string(first), second};
        case DateOrder::ymd: return DateDigits{first, std::string(second), third};
    }
    return std::nullopt;
}

std::optional<std::string> take_iso_date(CellScanner& scanner, DateOrder order) {
    constexpr unsigned kFirstYear = 1900, kLastYear = 2999, kLastShortYear = 68;
    take_name(scanner, kWeekdayNames);
    const CellScanner start = scanner;
    auto digits = take_date_with_name(scanner);
    if (!digits) digits = take_date_of_numbers(scanner = start, order);
    if (!digits || !is_one_or_two(digits->day) || !is_one_or_two(digits->month)) return std::nullopt;
    if (digits->year.size() != 2 && digits->year.size() != 4) return std::nullopt;
    unsigned year = value_of_digits(digits->year);
    if (digits->year.size() == 2) year += year <= kLastShortYear ? 2000 : 1900;
    const std::chrono::year_month_day date{std::chrono::year(static_cast<int>(year)),
                                           std::chrono::month(value_of_digits(digits->month)),
                                           std::chrono::day(value_of_digits(digits->day))};
    if (!date.ok() || year < kFirstYear || year > kLastYear) return std::nullopt;
    return std::to_string(year) + "-" + padded_to_two(digits->month) + "-" + padded_to_two(digits->day);
}

// "9:05", "09:05:30,25", "9:05 pm".
std::optional<std::string> take_iso_clock(CellScanner& scanner) {
    const std::string_view hour_digits = scanner.digits();
    const std::string_view minute = scanner.take(":") ? scanner.digits() : "";
    const std::string_view second = scanner.take(":") ? scanner.digits() : "00";
    std::string_view fraction = scanner.take(".") || scanner.take(",") ? scanner.digits() : "";
    fraction = fraction.substr(0, fraction.find_last_not_of('0') + 1);
    if (!is_one_or_two(hour_digits) || minute.size() != 2 || second.size() != 2) return std::nullopt;
    scanner.any_of(" ");
    scanner.take("\u202f");
    unsigned hour = value_of_digits(hour_digits);
    const bool is_afternoon = scanner.take("pm") || scanner.take("p.m.");
    if (is_afternoon || scanner.take("am") || scanner.take("a.m.")) {
        if (hour < 1 || hour > 12) return std::nullopt;
        hour = hour % 12 + (is_afternoon ? 12 : 0);
    }
    if (hour > 23 || minute > "59" || second > "60") return std::nullopt;
    return "T" + padded_to_two(std::to_string(hour)) + ":" + std::string(minute) + ":" + std::string(second) +
           (fraction.empty() ? "" : ".") + std::string(fraction);
}

// "z", "utc", "+01:00", "gmt+1", "-0530", or nothing.
std::optional<std::string> take_iso_zone(CellScanner& scanner) {
    scanner.any_of(" ");
    const bool is_named = scanner.take("z") || scanner.take("utc") || scanner.take("gmt");
    const std::string_view sign = scanner.any_of("+-");
    if (sign.empty()) return is_named ? "Z" : "";
    std::string_view hours = scanner.digits(), minutes = scanner.take(":") ? scanner.digits() : "00";
    if (hours.size() == 4) minutes = std::exchange(hours, hours.substr(0, 2)).substr(2);
    if (sign.size() != 1 || !is_one_or_two(hours) || minutes.size() != 2) return std::nullopt;
    if (value_of_digits(hours) > 23 || minutes > "59") return std::nullopt;
    const std::string offset = padded_to_two(hours) + ":" + std::string(minutes);
    return offset == "00:00" ? "Z" : std::string(sign) + offset;
}

}  // namespace

std::optional<IsoTime> iso_time_of(std::string_view cell, DateOrder order) {
    if (cell.size() > kLongestDateCell) return std::nullopt;
    const std::string lower = lower_case(cell);
    CellScanner scanner(lower);
    auto date = take_iso_date(scanner, order);
    if (!date) return std::nullopt;
    if (scanner.rest().empty()) return IsoTime{std::move(*date), {}, {}};
    if (scanner.any_of("t ,_").empty()) return std::nullopt;
    auto time = take_iso_clock(scanner);
    auto zone = take_iso_zone(scanner);
    if (!time || !zone || !scanner.rest().empty()) return std::nullopt;
    return IsoTime{std::move(*date), std::move(*time), std::move(*zone)};
}

}  // namespace sedge::cli::csv
