// Finds the encoding, the separator and the header row of a CSV file. Pure.
#pragma once

#include <optional>

#include "client/cli/csv/csv_rows.h"

namespace sedge::cli::csv {

// The file as UTF-8. It may be UTF-8, UTF-16, UTF-32 or Windows-1252; a workbook or an archive is an error.
Result<std::string> text_of_file(std::string bytes, Notes& notes);

inline constexpr char kNoSeparator = '\0';  // the file has one column

struct Layout {
    char separator = ',';
    std::uint64_t header_line = 0;  // 0: the file has no rows
};

// Judges by the first 200 lines, unless the user has named `separator` or `header_line`.
Result<Layout> find_layout(std::string_view text, std::optional<char> separator,
                           std::optional<std::uint64_t> header_line, Notes& notes);

}  // namespace sedge::cli::csv
