#include "client/cli/csv/spelled_time.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "client/cli/csv/cell_scanner.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/iso_time.h"

namespace sedge::cli::csv {
namespace {

constexpr std::size_t kLongestDateCell = 64;
constexpr std::string_view kEndOfDay = "T24:00:00";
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
    unsigned value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
}

bool is_one_or_two(std::string_view digits) { return digits.size() == 1 || digits.size() == 2; }

std::string padded_to_two(std::string_view digits) { return (digits.size() == 1 ? "0" : "") + std::string(digits); }

// Writes the number into a pattern of zeros, so that it ends before `end`.
void put_number(std::string& pattern, std::size_t end, unsigned number) {
    for (; number != 0; number /= 10) pattern[--end] = static_cast<char>('0' + number % 10);
}

// The place from 1 of the name that the next word spells or abbreviates. 0, and nothing is taken, if there is none.
template <std::size_t Count>
std::size_t take_name(CellScanner& scanner, const std::array<std::string_view, Count>& names) {
    CellScanner after = scanner;
    const std::string_view word = after.lower_case_letters();
    if (word.size() < 3) return 0;
    const auto found = std::ranges::find_if(names, [&](auto name) { return name.starts_with(word); });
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
    std::string text = "0000-00-00";
    put_number(text, 4, year);
    put_number(text, 7, static_cast<unsigned>(date.month()));
    put_number(text, 10, static_cast<unsigned>(date.day()));
    return text;
}

// "9:05", "09:05:30,25", "9:05 pm", "09.05.30", "9h05", "09:05:30:250", "24:00".
std::optional<std::string> take_iso_clock(CellScanner& scanner) {
    const std::string_view hour_digits = scanner.digits();
    const std::string_view mark = scanner.any_of(":.h");
    if (mark.size() != 1) return std::nullopt;
    const std::string_view minute = scanner.digits();
    const bool has_second = scanner.take(mark);
    if (mark == "." && !has_second) return std::nullopt;  // it may count hours
    const std::string_view second = has_second ? scanner.digits() : "00";
    const bool has_ms = scanner.take(":");
    std::string_view fraction = has_ms || scanner.take(".") || scanner.take(",") ? scanner.digits() : "";
    // A spreadsheet shows only minutes and seconds as 05:30.2.
    if ((has_ms && fraction.size() != 3) || (!has_second && !fraction.empty())) return std::nullopt;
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
    if (hour == 24 && minute == "00" && second == "00" && fraction.empty()) return std::string(kEndOfDay);
    if (hour > 23 || minute > "59" || second > "60") return std::nullopt;
    std::string text = "T00:00:00";
    put_number(text, 3, hour);
    put_number(text, 6, value_of_digits(minute));
    put_number(text, 9, value_of_digits(second));
    if (!fraction.empty()) text.append(".").append(fraction);
    return text;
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

std::optional<IsoTime> read_clock_and_zone(CellScanner scanner) {
    auto time = take_iso_clock(scanner);
    auto zone = take_iso_zone(scanner);
    if (!time || !zone || !scanner.rest().empty()) return std::nullopt;
    return IsoTime{{}, std::move(*time), std::move(*zone)};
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
    auto clock = read_clock_and_zone(scanner);
    return clock ? on_day(std::move(*date), std::move(*clock)) : std::nullopt;
}

std::optional<IsoTime> iso_day_of_digits(std::string_view cell) {
    if (cell.size() != 8 || CellScanner(cell).digits() != cell) return std::nullopt;
    return iso_time_of(std::string(cell).insert(6, "-").insert(4, "-"), DateOrder::ymd);
}

std::optional<IsoTime> iso_time_of_digits(std::string_view cell, DigitLayout layout) {
    constexpr std::size_t kClockDigits = 6;
    const std::size_t date_digits = layout.year_digits + 4;
    if (CellScanner(cell).digits().size() < date_digits) return std::nullopt;
    const std::size_t first = layout.order == DateOrder::ymd ? layout.year_digits : 2;
    std::string text = std::string(cell.substr(0, date_digits)).insert(first + 2, "-").insert(first, "-");
    if (CellScanner scanner(cell.substr(date_digits)); !scanner.rest().empty()) {
        const bool is_set_apart = !scanner.any_of("Tt _-").empty();
        std::string clock(scanner.digits());
        if (!is_set_apart || !scanner.rest().starts_with(':')) {
            if (clock.empty() || clock.size() % 2 != 0 || clock.size() > kClockDigits) return std::nullopt;
            if (clock.size() < kClockDigits && !CellScanner(scanner).any_of(".,:").empty()) return std::nullopt;
            clock.resize(kClockDigits, '0');
            clock.insert(4, ":").insert(2, ":");
        }
        text.append(" ").append(clock).append(scanner.rest());
    }
    auto time = iso_time_of(text, layout.order);
    return time && time->date >= "1970" && time->date < "2100" ? time : std::nullopt;
}

std::optional<HalfDay> half_day_of(std::string_view cell) {
    if (cell.size() != 2 && cell.size() != 4) return std::nullopt;
    const std::string word = lower_case(cell);
    if (word == "am" || word == "a.m.") return HalfDay::am;
    return word == "pm" || word == "p.m." ? std::optional(HalfDay::pm) : std::nullopt;
}

std::optional<IsoTime> iso_clock_of(std::string_view cell) {
    if (cell.size() > kLongestDateCell) return std::nullopt;
    const std::string lower = lower_case(cell);
    CellScanner scanner(lower);
    // Spreadsheets and databases export a time of day with their day zero.
    for (const std::string_view day : {"1899-12-30", "1899-12-31", "12/30/1899", "30/12/1899", "30.12.1899"})
        if (scanner.take(day)) scanner.any_of("t ");
    return read_clock_and_zone(scanner);
}

std::optional<IsoTime> iso_clock_of_number(std::string_view cell, std::size_t widest_bytes) {
    constexpr std::size_t kClockDigits = 6;
    if (CellScanner(cell).digits() != cell)
        return cell.size() <= 5 ? iso_clock_of(std::string(cell) + ".00") : std::nullopt;
    if (cell.empty() || cell.size() > widest_bytes || widest_bytes > kClockDigits) return std::nullopt;
    std::string digits = std::string(widest_bytes + widest_bytes % 2 - cell.size(), '0').append(cell);
    digits.resize(kClockDigits, '0');
    return iso_clock_of(digits.insert(4, ":").insert(2, ":"));
}

std::optional<IsoTime> on_day(std::string date, IsoTime clock) {
    constexpr std::uint64_t kOneDayMs = 86'400'000;
    clock.date = std::move(date);
    if (clock.time != kEndOfDay) return clock;
    const auto start_ms = parse_iso_time(clock.date);
    if (!start_ms) return std::nullopt;
    return IsoTime{format_iso_time(*start_ms + kOneDayMs).substr(0, clock.date.size()), "T00:00:00", clock.zone};
}

}  // namespace sedge::cli::csv
