#include "schema/support/text/iso_time.h"

#include <algorithm>
#include <chrono>

#include "schema/support/text/ascii.h"

namespace sedge {
namespace {

constexpr std::size_t kSecondsEnd = 19;  // in a formatted time

// Takes a number of exactly `digits` digits from the front.
bool take_digits(std::string_view& text, std::size_t digits, int& value) {
    if (text.size() < digits) return false;
    value = 0;
    for (const char digit : text.substr(0, digits)) {
        if (digit < '0' || digit > '9') return false;
        value = value * 10 + (digit - '0');
    }
    text.remove_prefix(digits);
    return true;
}

bool take(std::string_view& text, char wanted) {
    if (text.empty() || text.front() != wanted) return false;
    text.remove_prefix(1);
    return true;
}

// The fraction of a second behind its point, as milliseconds; further digits are dropped.
bool take_fraction(std::string_view& text, int& milliseconds) {
    int scale = 100;
    if (text.empty() || text.front() < '0' || text.front() > '9') return false;
    while (!text.empty() && text.front() >= '0' && text.front() <= '9') {
        milliseconds += (text.front() - '0') * scale;
        scale /= 10;
        text.remove_prefix(1);
    }
    return true;
}

std::size_t leading_digits(std::string_view text) {
    const auto is_digit = [](char each) { return each >= '0' && each <= '9'; };
    return static_cast<std::size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
}

// "z", "utc", "+01:00", "-0530", or nothing. Go prints the zone's name after the offset, Java in brackets.
bool take_zone(std::string_view& text, int& minutes) {
    minutes = 0;
    text = trimmed(text);
    if (text.empty() || text == "z" || text == "utc" || text == "gmt") return true;
    const bool behind = text.front() == '-';
    if (!take(text, '+') && !take(text, '-')) return false;
    int hours = 0;
    int rest = 0;
    if (!take_digits(text, 2, hours)) return false;
    if ((take(text, ':') || leading_digits(text) > 0) && !take_digits(text, 2, rest)) return false;
    minutes = (hours * 60 + rest) * (behind ? -1 : 1);
    const bool has_name =
        (text.starts_with('[') && text.ends_with(']')) ||
        (text.starts_with(' ') && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz", 1) == std::string_view::npos);
    return hours < 24 && rest < 60 && (text.empty() || has_name);
}

// "w09-6" or "w096", after the year. The first week is the one with January 4, and a week belongs to the year of its
// Thursday.
std::optional<std::chrono::sys_days> take_week_date(std::string_view& text, std::chrono::year year) {
    using namespace std::chrono;
    int week = 0, weekday_number = 1;
    if (!take_digits(text, 2, week)) return std::nullopt;
    if ((take(text, '-') || leading_digits(text) > 0) && !take_digits(text, 1, weekday_number)) return std::nullopt;
    const sys_days fourth{year / January / 4};
    const sys_days monday = fourth - (weekday{fourth} - Monday) + weeks{week - 1};
    if (weekday_number < 1 || weekday_number > 7 || year_month_day{monday + days{3}}.year() != year)
        return std::nullopt;
    return monday + days{weekday_number - 1};
}

// "2025-03-01", "2025/03/01", "20250301", "2025-03", "2025-060", "2025-w09-6".
std::optional<std::chrono::sys_days> take_date(std::string_view& text) {
    using namespace std::chrono;
    int year_number = 0, month_number = 0, day_number = 1;
    if (!take_digits(text, 4, year_number)) return std::nullopt;
    const year the_year{year_number};
    const char separator = take(text, '-') ? '-' : take(text, '/') ? '/' : '\0';
    if (take(text, 'w')) return take_week_date(text, the_year);
    if (separator == '-' && leading_digits(text) == 3) {
        take_digits(text, 3, day_number);
        const sys_days date = sys_days{the_year / January / 1} + days{day_number - 1};
        return year_month_day{date}.year() == the_year ? std::optional(date) : std::nullopt;
    }
    if (!take_digits(text, 2, month_number)) return std::nullopt;
    const bool is_month_alone = separator == '-' && text.empty();
    if (!is_month_alone && ((separator != '\0' && !take(text, separator)) || !take_digits(text, 2, day_number)))
        return std::nullopt;
    const year_month_day date{the_year, month{static_cast<unsigned>(month_number)},
                              day{static_cast<unsigned>(day_number)}};
    return date.ok() ? std::optional(sys_days{date}) : std::nullopt;
}

// "12:00", "12:00:00,5", "120000", as milliseconds since midnight.
bool take_time_of_day(std::string_view& text, std::int64_t& time_ms) {
    int hour = 0, minute = 0, second = 0, milliseconds = 0;
    if (!take_digits(text, 2, hour)) return false;
    const bool has_colons = take(text, ':');
    if (!take_digits(text, 2, minute)) return false;
    if (has_colons ? take(text, ':') : leading_digits(text) > 0) {
        if (!take_digits(text, 2, second)) return false;
        if ((take(text, '.') || take(text, ',')) && !take_fraction(text, milliseconds)) return false;
    }
    time_ms = ((std::int64_t{hour} * 60 + minute) * 60 + second) * 1000 + milliseconds;
    return minute <= 59 && second <= 60 && (hour <= 23 || time_ms == 24 * 3'600'000);
}

}  // namespace

std::optional<std::uint64_t> parse_iso_time(std::string_view text) {
    const std::string lower = lower_case(text);
    text = lower;
    const auto date = take_date(text);
    if (!date) return std::nullopt;
    std::int64_t time_ms = 0;
    const bool has_time = take(text, 't') || (take(text, ' ') && leading_digits(text) > 0);
    int zone_minutes = 0;
    if ((has_time && !take_time_of_day(text, time_ms)) || !take_zone(text, zone_minutes)) return std::nullopt;
    const std::int64_t unix_ms =
        (std::int64_t{date->time_since_epoch().count()} * 24 * 60 - zone_minutes) * 60'000 + time_ms;
    if (unix_ms < 0) return std::nullopt;
    return static_cast<std::uint64_t>(unix_ms);
}

std::string format_iso_time(std::uint64_t unix_ms) { return format_iso_time_ms(unix_ms).erase(kSecondsEnd, 4); }

// std::format takes ten times as long, and a table has a time in each row.
std::string format_iso_time_ms(std::uint64_t unix_ms) {
    using namespace std::chrono;
    constexpr std::uint64_t kLastSecond = 253'402'300'799, kDaySeconds = 86'400;  // of the year 9999
    const std::uint64_t second = std::min(unix_ms / 1000, kLastSecond);
    const year_month_day date{sys_days(days(second / kDaySeconds))};
    std::string text = "0000-00-00T00:00:00.000Z";
    const auto put = [&text](std::size_t end, std::uint64_t number) {
        for (; number != 0; number /= 10) text[--end] = static_cast<char>('0' + number % 10);
    };
    put(4, static_cast<std::uint64_t>(static_cast<int>(date.year())));
    put(7, static_cast<unsigned>(date.month()));
    put(10, static_cast<unsigned>(date.day()));
    put(13, second % kDaySeconds / 3'600);
    put(16, second % 3'600 / 60);
    put(kSecondsEnd, second % 60);
    put(kSecondsEnd + 4, unix_ms % 1000);
    return text;
}

}  // namespace sedge
