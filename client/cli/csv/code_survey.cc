#include "client/cli/csv/code_survey.h"

#include <algorithm>

#include "client/cli/csv/spelled_number.h"

namespace sedge::cli::csv {

void CodeSurvey::add(std::uint64_t line, std::string_view cell, bool is_number) {
    narrowest_bytes_ = std::min(narrowest_bytes_, cell.size());
    widest_bytes_ = std::max(widest_bytes_, cell.size());
    if (exceeds_double(cell)) keep_first(too_long_, line, cell);
    if (is_plain_integer(cell)) return;
    keep_first(no_plain_integer_, line, cell);
    if (!is_number) {
        has_hexadecimal_ =
            has_hexadecimal_ || cell.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
    } else if (has_bare_exponent(cell)) {
        keep_first(bare_exponent_, line, cell);
        has_hexadecimal_ = has_hexadecimal_ || cell.front() == '0' || cell.find_first_of("eE") > 1;
    } else {
        has_measurements_ = true;
    }
}

std::optional<Witness> CodeSurvey::code(bool identifies) const {
    constexpr std::size_t kShortestFixedCode = 4;
    if (identifies) return no_plain_integer_ ? no_plain_integer_ : too_long_;
    const bool has_fixed_width = narrowest_bytes_ == widest_bytes_ && widest_bytes_ >= kShortestFixedCode;
    return !has_measurements_ && (has_hexadecimal_ || has_fixed_width) ? bare_exponent_ : std::nullopt;
}

std::optional<Witness> CodeSurvey::possible_code() const {
    if (has_measurements_ && !has_hexadecimal_) return std::nullopt;
    return bare_exponent_ ? bare_exponent_ : too_long_;
}

bool names_codes(std::string_view column_name) {
    const std::vector<std::string> words = words_of(column_name);
    if (words.empty()) return false;
    // Alone, "Id" may be a drain current, and "NO" is a gas.
    if (words.size() > 1 && is_among(words.back(), {"no", "nr", "number"}))
        return is_among(words[words.size() - 2],
                        {"serial", "part", "article", "item", "order", "lot", "batch", "account", "phone", "version"});
    return column_name != "Id" &&
           is_among(words.back(), {"id", "uid", "code", "barcode", "serial", "version", "firmware", "revision", "phone",
                                   "zip", "postcode", "sku", "ean", "imei", "iccid", "eui", "deveui", "mac"});
}

}  // namespace sedge::cli::csv
