// The lines below a table that are no records. Only the user can leave them out, because a last row that was cut short
// looks the same. Pure.
#pragma once

#include "client/cli/csv/csv_rows.h"

namespace sedge::cli::csv {

// Removes the last lines. Those that have only spaces, quotes and separators do not count.
void remove_footer(std::string& text, std::uint64_t lines, Notes& notes);

// "; if a footer begins there, ..." for a row near the end, and otherwise empty. `rest` is the text from that row on.
std::string footer_advice(std::string_view rest, std::uint64_t removed_lines);

// The first word of the row is "Total", or the like.
bool looks_like_total(const Row& row);
// "End of report,,", "Rows:,2", or a comment.
bool looks_like_closing_remark(const Row& row);

}  // namespace sedge::cli::csv
