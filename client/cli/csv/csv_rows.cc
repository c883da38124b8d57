#include "client/cli/csv/csv_rows.h"

#include <algorithm>
#include <array>

#include "client/cli/csv/cell_scanner.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/line_splitter.h"

namespace sedge::cli::csv {

std::size_t Row::extent() const {
    std::size_t count = cells.size();
    while (count > 0 && without_spaces(cells[count - 1]).empty()) --count;
    return count;
}

Result<bool> RowReader::next(Row& row) {
    rest_ = without_byte_order_marks(rest_);
    if (rest_.empty()) return false;
    row.line = line_;
    row.rest = rest_;
    row.cells.clear();
    for (;; rest_.remove_prefix(1)) {
        Status status = read_cell(row.cells.emplace_back());
        if (status.ok() && row.cells.size() > kMaxColumns)
            status = error_at(row.line, formatted("a row has at most {} cells", kMaxColumns));
        if (!status.ok()) {
            skip_line();
            return status;
        }
        if (rest_.empty() || take_line_end()) return true;
    }
}

void RowReader::skip_to_line(std::uint64_t line) {
    while (line_ < line && !rest_.empty()) skip_line();
}

Status RowReader::read_cell(std::string& cell) {
    const std::array<char, 3> stops{separator_, '\r', '\n'};
    skip_spaces();
    if (!rest_.starts_with('"')) {
        const std::string_view text = CellScanner(rest_).take_while(
            [&stops](char each) { return each != stops[0] && each != stops[1] && each != stops[2]; });
        rest_.remove_prefix(text.size());
        cell = without_spaces(text);
        return {};
    }
    const std::uint64_t first_line = line_;
    if (Status status = read_quoted(cell); !status.ok()) return status;
    if (separator_ != ' ') skip_spaces();
    if (rest_.empty() || std::ranges::count(stops, rest_.front()) != 0) return {};
    return error_at(first_line, "text follows the closing quote of " + quoted_cell(cell) +
                                    "; a quote inside a quoted cell is written twice, as \"\"");
}

Status RowReader::read_quoted(std::string& cell) {
    const RowReader at_start = *this;
    rest_.remove_prefix(1);
    for (;;) {
        const std::size_t stop = rest_.find_first_of("\"\r\n");
        if (stop == std::string_view::npos) {
            *this = at_start;
            return error_at(line_, "a quote opens a cell and never closes");
        }
        cell.append(rest_.substr(0, stop));
        rest_.remove_prefix(stop);
        if (take_line_end()) {
            cell += '\n';
            continue;
        }
        rest_.remove_prefix(1);
        if (!rest_.starts_with('"')) return {};
        rest_.remove_prefix(1);
        cell += '"';
    }
}

void RowReader::skip_spaces() { rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size())); }

bool RowReader::take_line_end() {
    if (!rest_.starts_with('\r') && !rest_.starts_with('\n')) return false;
    rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
    ++line_;
    return true;
}

void RowReader::skip_line() {
    rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
    take_line_end();
}

std::string_view without_spaces(std::string_view cell) {
    constexpr std::string_view kNoBreakSpace = "\u00a0";
    const auto is_visible_ascii = [](char each) { return each > ' ' && each <= '~'; };
    if (cell.empty() || (is_visible_ascii(cell.front()) && is_visible_ascii(cell.back()))) return cell;
    for (cell = trimmed(cell); cell.starts_with(kNoBreakSpace);) cell = trimmed(cell.substr(kNoBreakSpace.size()));
    while (cell.ends_with(kNoBreakSpace)) cell = trimmed(cell.substr(0, cell.size() - kNoBreakSpace.size()));
    return cell;
}

std::vector<std::string> words_of(std::string_view name) {
    const auto is_small = [](char each) { return each >= 'a' && each <= 'z'; };
    const auto is_capital = [](char each) { return each >= 'A' && each <= 'Z'; };
    const auto is_letter = [&](char each) {
        return is_small(each) || is_capital(each) || static_cast<unsigned char>(each) >= 0x80;
    };
    std::vector<std::string> words;
    char before = ' ';
    for (const char each : name) {
        if (is_letter(each) && (!is_letter(before) || (is_small(before) && is_capital(each)))) words.emplace_back();
        if (is_letter(each)) words.back() += each;
        before = each;
    }
    for (std::string& word : words) word = lower_case(word);
    return words;
}

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
    return std::ranges::find(words, word) != words.end();
}

std::string skip_advice(std::uint64_t line) { return formatted("; --skip-line {} leaves the line out", line); }

void empty_lines(std::string& text, const std::set<std::uint64_t>& lines, Notes& notes) {
    RowReader reader(text, ',');
    for (const std::uint64_t line : lines) {
        reader.skip_to_line(line);
        const std::string_view rest = reader.rest(), skipped = rest.substr(0, rest.find_first_of("\r\n"));
        if (line == 0 || skipped.empty()) continue;
        notes.push_back(formatted("line {} is left out: {}", line, quoted_cell(printable(skipped))));
        std::fill_n(text.end() - std::ssize(rest), skipped.size(), ' ');
    }
}

Status error_at(std::uint64_t line, const std::string& cause) {
    return {ErrorCode::bad_request, formatted("line {}: {}", line, cause)};
}

std::string quoted_cell(std::string_view cell) {
    constexpr std::size_t kShownBytes = 60;
    if (cell.size() <= kShownBytes) return "'" + std::string(cell) + "'";
    std::size_t end = kShownBytes;
    while (end > 0 && (static_cast<unsigned char>(cell[end]) & 0xc0) == 0x80) --end;
    return "'" + std::string(cell.substr(0, end)) + "...'";
}

}  // namespace sedge::cli::csv
