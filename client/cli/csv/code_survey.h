// Tells codes from the numbers that they resemble: 12E3, version 1.10, the 20 digits of a SIM card. Pure.
#pragma once

#include "client/cli/csv/csv_rows.h"

namespace sedge::cli::csv {

// Of one column.
class CodeSurvey {
  public:
    // `cell` is neither blank nor the mark of a missing value.
    void add(std::uint64_t line, std::string_view cell, bool is_number);

    // The cell for whose sake the column stays text. A column that `identifies` things consists of numbers only if
    // every reader of JSON gets the cells' exact text back.
    std::optional<Witness> code(bool identifies) const;
    // A number that would be damaged if it were a code after all.
    std::optional<Witness> possible_code() const;
    std::size_t widest_bytes() const { return widest_bytes_; }

  private:
    std::size_t narrowest_bytes_ = SIZE_MAX;
    std::size_t widest_bytes_ = 0;
    bool has_measurements_ = false;  // numbers with a sign or a mark
    bool has_hexadecimal_ = false;   // as nobody writes a number: 7B2F or 12E3, but not 1e6
    std::optional<Witness> bare_exponent_;
    std::optional<Witness> too_long_;
    std::optional<Witness> no_plain_integer_;
};

// "Sensor ID", "firmware", "part_no".
bool names_codes(std::string_view column_name);

}  // namespace sedge::cli::csv
