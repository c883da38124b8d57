// Numbers as spreadsheets of different countries write them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sedge::cli::csv {

enum class DecimalMark : char { point = '.', comma = ',' };

// The cell as a JSON number with the same digits; nullopt if it is no number with that mark. The other mark, a space or
// an apostrophe may separate thousands. Codes are not numbers: 007, +4712345678, 192.168.100.200.
std::optional<std::string> json_number(std::string_view cell, DecimalMark mark);

// 12E3 may be a number, or hexadecimal. A program that prints an exponent also prints a decimal mark or a sign.
bool has_bare_exponent(std::string_view cell);
// A whole number as JSON writes it.
bool is_plain_integer(std::string_view cell);
// A whole number above 2^53, which a reader that uses doubles rounds.
bool exceeds_double(std::string_view cell);
// True for digits with a zero in front, such as 007.
bool has_leading_zero(std::string_view cell);

}  // namespace sedge::cli::csv
