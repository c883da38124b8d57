#include "client/cli/csv/spelled_number.h"

#include <algorithm>
#include <array>

#include "client/cli/csv/cell_scanner.h"

namespace sedge::cli::csv {
namespace {

constexpr std::size_t kGroupDigits = 3;
constexpr std::size_t kShortestPhoneNumber = 7;

// The digits before the decimal mark, without their separators.
std::optional<std::string> take_whole_part(CellScanner& scanner, DecimalMark mark) {
    std::string digits(scanner.digits());
    if (digits.starts_with('0')) return digits.substr(std::min(digits.find_first_not_of('0'), digits.size() - 1));
    if (digits.empty() || digits.size() > kGroupDigits || scanner.rest().size() <= kGroupDigits) return digits;
    const std::array<std::string_view, 6> separators{
        mark == DecimalMark::point ? "," : ".", " ", "\u00a0", "\u202f", "'", "\u2019"};
    const auto separator =
        std::ranges::find_if(separators, [&](auto each) { return scanner.rest().starts_with(each); });
    while (separator != separators.end() && scanner.take(*separator)) {
        const std::string_view group = scanner.digits();
        if (group.size() != kGroupDigits) return std::nullopt;
        digits += group;
    }
    return digits;
}

bool looks_like_ip_address(std::string_view cell) {
    return std::ranges::count(cell, '.') == 3 && cell.find(',') == std::string_view::npos;
}

// Accounts write -3.25 as (3.25) or 3.25-. Without decimals that may be a footnote or a range.
std::optional<std::string> accounting_negative(std::string_view cell, DecimalMark mark) {
    const bool has_brackets = cell.starts_with('(') && cell.ends_with(')');
    if (!has_brackets && !cell.ends_with('-')) return std::nullopt;
    cell = cell.substr(has_brackets ? 1 : 0, cell.size() - (has_brackets ? 2 : 1));
    if (cell.find_first_of("()+-") != std::string_view::npos) return std::nullopt;
    const auto amount = json_number(cell, mark);
    if (!amount || amount->starts_with('-') || amount->find('.') == std::string::npos) return std::nullopt;
    return "-" + *amount;
}

}  // namespace

std::optional<std::string> json_number(std::string_view cell, DecimalMark mark) {
    if (has_leading_zero(cell)) return std::nullopt;
    if (auto negative = accounting_negative(cell, mark)) return negative;
    CellScanner scanner(cell);
    const bool has_plus = scanner.take("+");
    const bool is_negative = !has_plus && (scanner.take("-") || scanner.take("\u2212"));
    const auto whole = take_whole_part(scanner, mark);
    if (!whole || looks_like_ip_address(cell) || (has_plus && whole->size() >= kShortestPhoneNumber))
        return std::nullopt;
    std::string number = (is_negative ? "-" : "") + (whole->empty() ? "0" : *whole);
    if (scanner.take(mark == DecimalMark::point ? "." : ",")) {
        const std::string_view fraction = scanner.digits();
        if (fraction.empty()) return std::nullopt;
        number.append(".").append(fraction);
    } else if (whole->empty() || (cell.starts_with('0') && *whole != "0")) {
        return std::nullopt;
    }
    if (scanner.take("e") || scanner.take("E")) {
        const bool is_small = !scanner.take("+") && scanner.take("-");
        const std::string_view exponent = scanner.digits();
        if (exponent.empty() || exponent.size() > 2) return std::nullopt;  // 12e345 is a code
        number.append(is_small ? "e-" : "e").append(exponent);
    }
    return scanner.rest().empty() ? std::optional(number) : std::nullopt;
}

bool has_bare_exponent(std::string_view cell) {
    CellScanner scanner(cell);
    return !scanner.digits().empty() && scanner.any_of("eE").size() == 1 && !scanner.digits().empty() &&
           scanner.rest().empty();
}

bool is_plain_integer(std::string_view cell) {
    CellScanner scanner(cell);
    scanner.take("-");
    const std::string_view digits = scanner.digits();
    return !digits.empty() && scanner.rest().empty() && (digits.front() != '0' || cell == "0");
}

bool exceeds_double(std::string_view cell) {
    constexpr std::string_view kLargestExact = "9007199254740992";
    if (cell.starts_with('-')) cell.remove_prefix(1);
    return (cell.size() > kLargestExact.size() || (cell.size() == kLargestExact.size() && cell > kLargestExact)) &&
           is_plain_integer(cell);
}

bool has_leading_zero(std::string_view cell) {
    return cell.size() > 1 && cell.front() == '0' && CellScanner(cell).digits().size() == cell.size();
}

}  // namespace sedge::cli::csv
