#include "client/cli/csv/csv_table.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "client/cli/csv/csv_footer.h"
#include "client/cli/csv/time_columns.h"
#include "schema/support/format.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/iso_time.h"

namespace sedge::cli::csv {
namespace {

constexpr std::size_t kMostListedColumns = 20, kUsualMemberBytes = 40;

Status in_column(const std::string& name, Status failure) {
    failure.message = "column " + quoted_cell(name) + ", " + failure.message;
    return failure;
}

Status with_skip_advice(std::uint64_t line, Status failure) {
    failure.message += skip_advice(line);
    return failure;
}

void add_column_notes(const std::string& name, const Notes& own, Notes& notes) {
    for (const std::string& note : own) notes.push_back("column " + quoted_cell(name) + ", " + note);
}

std::string name_by_place(std::size_t index) { return "column_" + std::to_string(index + 1); }

// "Date Time, GMT+01:00"
bool names_offset(const std::string& name) {
    const std::string lower = lower_case(name);
    return std::ranges::any_of(std::array{"gmt+", "gmt-", "utc+", "utc-"},
                               [&](const char* each) { return lower.find(each) != std::string::npos; });
}

}  // namespace

Table::Table(std::string text, const Layout& layout, std::uint64_t footer_lines)
    : text_(std::make_unique<const std::string>(std::move(text))),
      layout_(layout),
      footer_lines_(footer_lines),
      reader_(*text_, layout.separator) {}

Result<Table> Table::open(std::string bytes, const TableOptions& options, Notes& notes, const RecordCheck& check) {
    empty_lines(bytes, options.skipped_lines, notes);
    auto text = text_of_file(std::move(bytes));
    if (!text.ok()) return text.status();
    remove_footer(*text, options.footer_lines, notes);
    const bool has_header = options.header_line != 0U;
    Notes unheeded;
    const auto layout = has_header ? find_layout(*text, options.separator, options.header_line, notes)
                                   : find_layout(*text, options.separator, options.data_line.value_or(0), unheeded);
    if (!layout.ok()) return layout.status();
    if (layout->header_line == 0)
        return Status{ErrorCode::bad_request, has_header ? "it has no header row" : "it has no rows"};
    Table table(std::move(*text), *layout, options.footer_lines);
    Status status = has_header ? table.read_header(options.data_line, notes) : table.make_up_header();
    if (!status.ok()) return status;
    if (options.has_uneven_rows) table.widen_header();
    const auto surveys = table.survey_rows();
    if (!surveys.ok()) return surveys.status();
    table.name_columns(*surveys, notes);
    status = table.find_named_columns(options);
    if (!status.ok()) return status;
    table.pair_time_columns(*surveys, notes);
    table.choose_kinds(*surveys, notes);
    status = table.check_rows_are_records(options.data_line.has_value(), notes);
    if (status.ok()) status = table.choose_readings(*surveys, options, notes);
    if (status.ok()) table.set_up_clock(*surveys, options, notes);
    if (status.ok()) status = table.check_records(check, notes);
    if (!status.ok()) return status;
    return table;
}

Status Table::with_footer_advice(const Row& row, Status failure) const {
    if (row.line > first_line_) failure.message += footer_advice(row.rest, footer_lines_);
    return failure;
}

Status Table::read_header(std::optional<std::uint64_t> data_line, Notes& notes) {
    reader_.skip_to_line(layout_.header_line);
    const Result<bool> has_row = reader_.next(header_);
    if (!has_row.ok()) return has_row.status();
    if (data_line && *data_line <= header_.line) return error_at(header_.line, "--data-line must be below this header");
    // One number serves all files of a command, and not each may have the row that it was meant for.
    RowReader skipped = reader_;
    for (Row row; data_line;) {
        const auto is_read = skipped.next(row);
        if (!is_read.ok() || !*is_read || row.line >= *data_line) break;
        if (std::ranges::none_of(row.cells, is_number_or_date)) continue;
        notes.push_back(formatted("--data-line skips line {}, which looks like a record", row.line));
        break;
    }
    reader_.skip_to_line(data_line.value_or(0));
    return {};
}

// It has the width of the first row, which stays a record.
Status Table::make_up_header() {
    reader_.skip_to_line(layout_.header_line);
    const Result<bool> has_row = RowReader(reader_).next(header_);
    if (!has_row.ok()) return has_row.status();
    for (std::size_t i = header_.extent(); i > 0; --i) header_.cells[i - 1] = name_by_place(i - 1);
    return {};
}

void Table::widen_header() {
    has_uneven_rows_ = true;
    RowReader reader = reader_;
    for (Row row;;) {
        const Result<bool> has_row = reader.next(row);
        if (!has_row.ok() || !*has_row) return;
        header_.cells.resize(std::max(header_.cells.size(), row.extent()));
    }
}

// Skips blank rows, and the header where files were joined.
Result<bool> Table::next_row(RowReader& reader, Row& row) const {
    const std::size_t width = header_.extent();
    for (;;) {
        Result<bool> has_row = reader.next(row);
        if (!has_row.ok()) return with_skip_advice(row.line, has_row.status());
        if (!*has_row) return false;
        if (row.extent() == 0) continue;
        // The header's last columns may lack names.
        if (!has_uneven_rows_ && row.cells.size() != header_.cells.size() &&
            (row.cells.size() < width || row.extent() > width)) {
            const std::size_t cells = std::max(row.extent(), std::min(row.cells.size(), width));
            return error_at(row.line, formatted("the row has {}{}, but the header on line {} has {}; give "
                                                "--separator or --header-line if that is wrong, or --uneven-rows{}",
                                                cells, cells == 1 ? " cell" : " cells", header_.line, width,
                                                skip_advice(row.line)));
        }
        row.cells.resize(header_.cells.size());
        if (!std::ranges::contains(header_.cells, row.cells.front())) return true;
        if (row.cells == header_.cells) continue;
        if (!std::ranges::is_permutation(row.cells, header_.cells)) return true;
        return error_at(row.line, formatted("the header is repeated in another order; send the part above it with "
                                            "--footer-lines, and the rest with --header-line {}",
                                            row.line));
    }
}

Result<std::vector<ColumnSurvey>> Table::survey_rows() {
    std::vector<ColumnSurvey> surveys(header_.cells.size());
    RowReader reader = reader_;
    for (Row row;; last_line_ = row.line) {
        const Result<bool> has_row = next_row(reader, row);
        if (!has_row.ok()) return with_footer_advice(row, has_row.status());
        if (!*has_row) return surveys;
        first_line_ = std::min(first_line_, row.line);
        for (std::size_t i = 0; i < surveys.size(); ++i)
            if (const std::string_view cell = without_spaces(row.cells[i]); !cell.empty())
                surveys[i].add(row.line, cell);
    }
}

// A name that the header has is never given to another column.
void Table::name_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes) {
    std::set<std::string> given;
    for (std::size_t i = 0; i < surveys.size(); ++i) {
        std::string name(without_spaces(header_.cells[i]));
        if (i == 0 && name.starts_with("# ")) name = trimmed(name.substr(1));
        given.insert(name);
        columns_.push_back({std::move(name), {}});
    }
    std::map<std::string, std::size_t> uses;
    for (std::size_t i = 0; i < surveys.size(); ++i) {
        std::string& name = columns_[i].name;
        if (name.empty() ? surveys[i].is_empty() : ++uses[name] == 1) continue;
        const std::string stem = name.empty() ? name_by_place(i) : name;
        std::string unique = stem;
        for (std::size_t number = std::max<std::size_t>(uses[stem], 2); !given.insert(unique).second; ++number)
            unique = formatted("{}_{}", stem, number);
        notes.push_back((name.empty() ? "a column has no name" : "a further column is named " + quoted_cell(name)) +
                        ", and is called " + quoted_cell(unique));
        name = std::move(unique);
    }
}

// An exact name comes before one that differs in case.
Result<std::size_t> Table::column_named(const std::string& name) const {
    auto found = std::ranges::find(columns_, name, &Column::name);
    if (found == columns_.end())
        found = std::ranges::find(columns_, lower_case(name), [](const Column& each) { return lower_case(each.name); });
    if (found != columns_.end() && !name.empty()) return static_cast<std::size_t>(found - columns_.begin());
    return error_at(header_.line, "the header has no column " + quoted_cell(name) + ", but " + header_in_words() +
                                      "; if another line is the header, give --header-line");
}

std::string Table::header_in_words() const {
    std::string listed;
    for (std::size_t i = 0; i < std::min(columns_.size(), kMostListedColumns); ++i)
        if (!columns_[i].name.empty()) listed += (listed.empty() ? "" : ", ") + quoted_cell(columns_[i].name);
    return listed;
}

Status Table::find_named_columns(const TableOptions& options) {
    for (const auto& [name, index] : {std::pair{&options.key_column, &key_column_},
                                      {&options.time_column, &time_column_},
                                      {&options.clock_column, &clock_column_}}) {
        if (!*name) continue;
        const auto found = column_named(**name);
        if (!found.ok()) return found.status();
        *index = *found;
    }
    for (const std::string& name : options.text_columns) {
        const auto found = column_named(name);
        if (!found.ok()) return found.status();
        columns_[*found].is_kept_as_text = true;
    }
    return {};
}

void Table::pair_time_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes) {
    if (time_column_ && !clock_column_) {
        std::vector<std::string> names(columns_.size());
        std::ranges::transform(columns_, names.begin(),
                               [](const Column& each) { return each.is_kept_as_text ? "" : each.name; });
        const TimeColumns found = find_time_columns(*time_column_, names, surveys, notes);
        time_column_ = found.time;
        clock_column_ = found.clock;
    }
}

void Table::choose_kinds(const std::vector<ColumnSurvey>& surveys, Notes& notes) {
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        Column& column = columns_[i];
        Notes own;
        if (i == time_column_) {
            column.reading.kind = surveys[i].kind() == ColumnKind::number && !column.is_kept_as_text
                                      ? ColumnKind::number
                                      : ColumnKind::date;
        } else if (!column.is_kept_as_text && i != clock_column_) {
            column.reading.kind = choose_kind(surveys[i], column.name, i == key_column_, own);
            column.has_codes = column.reading.kind != surveys[i].kind();
        }
        add_column_notes(column.name, own, notes);
    }
}

// Words stand where the other rows have numbers or dates, and nothing suggests a record whose readings are missing.
bool Table::looks_like_heading(const Row& row) const {
    std::set<std::string_view> words;
    bool has_own_text = false;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        const std::string_view cell = without_spaces(row.cells[i]);
        const ColumnKind kind = columns_[i].reading.kind;
        if (cell.empty() || marks_missing_value(cell)) continue;
        if (is_number_or_date(cell)) return false;
        if (columns_[i].has_codes && cell.find_first_of("0123456789") != std::string_view::npos) return false;
        if (kind == ColumnKind::number || kind == ColumnKind::date || columns_[i].has_codes)
            words.insert(cell);
        else
            has_own_text = true;
    }
    return header_.extent() > 1 && words.size() > (has_own_text ? 1U : 0U);
}

Status Table::check_rows_are_records(bool has_data_line, Notes& notes) const {
    RowReader reader = reader_;
    std::optional<Row> footer;  // the first of the last rows that look like one
    for (Row row; *next_row(reader, row);) {
        if (!has_data_line && looks_like_heading(row))
            return with_footer_advice(
                row,
                error_at(row.line, formatted("the row has words where the others have numbers or dates; line {} was "
                                             "taken as the header ({}); if that is wrong, give --header-line with the "
                                             "header's line, and otherwise --data-line with the first record's line{}",
                                             header_.line, header_in_words(), skip_advice(row.line))));
        if (!looks_like_total(row) && !looks_like_closing_remark(row))
            footer.reset();
        else if (!footer)
            footer = row;
    }
    if (footer && footer->line > first_line_)
        notes.push_back(formatted("line {} looks like a {}, and is a record all the same{}", footer->line,
                                  looks_like_total(*footer) ? "total" : "remark",
                                  footer_advice(footer->rest, footer_lines_)));
    return {};
}

Status Table::choose_readings(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes) {
    SpellingHints hints{options.decimal_mark, options.date_order, {}, layout_.separator};
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        if (columns_[i].reading.kind != ColumnKind::number) continue;
        hints.marks_of_file.point = hints.marks_of_file.point || surveys[i].marks().point;
        hints.marks_of_file.comma = hints.marks_of_file.comma || surveys[i].marks().comma;
    }
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        Column& column = columns_[i];
        Notes own;
        const auto reading = choose_reading(column.reading.kind, surveys[i], hints, own);
        if (!reading.ok()) return in_column(column.name, reading.status());
        column.reading = *reading;
        add_column_notes(column.name, own, notes);
    }
    return {};
}

// The whole column decides, because a Unix time may look like a date by chance.
std::optional<DigitLayout> Table::choose_digit_layout(std::optional<DateOrder> given) const {
    // The order may have been given for these.
    const bool has_other_dates = std::ranges::any_of(columns_, [&](const Column& each) {
        return each.reading.kind == ColumnKind::date && &each != &columns_[*time_column_];
    });
    const auto fits = [&](std::string_view cell, DigitLayout layout) {
        const bool is_usual = layout.order == DateOrder::ymd && layout.year_digits == 4;
        if (may_be_unix_seconds(cell) && (given != layout.order || (has_other_dates && !is_usual))) return false;
        const auto time = iso_time_of_digits(cell, layout);
        // Only the usual dates get their time of day from another column without --clock-column.
        return time && (is_usual || clock_column_ || !time->time.empty());
    };
    std::vector<DigitLayout> layouts{DigitLayout{}};
    if (given) layouts = {{*given, 4}, DigitLayout{}, {*given, 2}};
    std::vector<std::uint64_t> fitting(layouts.size());
    std::uint64_t rows = 0;
    RowReader reader = reader_;
    for (Row row; *next_row(reader, row); ++rows)
        for (std::size_t i = 0; i < layouts.size(); ++i)
            if (fits(without_spaces(row.cells[*time_column_]), layouts[i])) ++fitting[i];
    const auto best = std::ranges::max_element(fitting);
    if (2 * *best <= rows) return std::nullopt;
    return layouts[static_cast<std::size_t>(best - fitting.begin())];
}

// All times have an hour, and none is above 12.
bool Table::has_twelve_hours(RowClock clock) const {
    RowReader reader = reader_;
    for (Row row; *next_row(reader, row);) {
        const Result<RowTime> time = time_of(row, clock);
        if (!time.ok()) continue;
        const std::size_t mark = time->iso_text.find_first_of("T ");
        if (mark == std::string::npos || time->iso_text.substr(mark + 1, 2) > "12") return false;
    }
    return true;
}

void Table::find_half_day_column(const std::vector<ColumnSurvey>& surveys, const RowClock& clock, Notes& notes) {
    std::optional<std::size_t> doubtful;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        if (!surveys[i].has_half_days() || columns_[i].is_kept_as_text) continue;
        if (!doubtful && !has_twelve_hours(clock)) return;
        const std::string& name = columns_[i].name;
        if (i == clock_column_.value_or(*time_column_) + 1 ||
            is_among(lower_case(name), {"ampm", "am/pm", "am_pm", "am pm", "meridiem"})) {
            half_day_column_ = i;
            notes.push_back("column " + quoted_cell(name) +
                            " gives its times their AM or PM; --text-column excludes it");
            return;
        }
        doubtful = i;
    }
    if (doubtful)
        notes.push_back("column " + quoted_cell(columns_[*doubtful].name) +
                        " does not change its times; if it should, name it AM/PM");
}

void Table::set_up_clock(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes) {
    if (!time_column_) return;
    const ColumnReading& reading = columns_[*time_column_].reading;
    const TimeSpelling spelling{
        reading.order, reading.mark, clock_column_ ? surveys[*clock_column_].widest_bytes() : 0,
        surveys[*time_column_].has_long_digits() ? choose_digit_layout(options.date_order) : std::nullopt};
    find_half_day_column(surveys, RowClock({}, spelling), notes);
    clock_.emplace(options.zone, spelling);
}

Status Table::check_records(const RecordCheck& check, Notes& notes) const {
    std::optional<RowClock> clock = clock_;
    RowReader reader = reader_;
    for (Row row; *next_row(reader, row);) {
        const Result<RowTime> time = clock ? time_of(row, *clock) : RowTime{};
        if (!time.ok() && row.line == first_line_ && std::ranges::none_of(row.cells, is_number_or_date))
            return Status{
                time.status().code,
                time.status().message + "; if the row has units, give --data-line with the first record's line"};
        if (!time.ok()) return with_footer_advice(row, with_skip_advice(row.line, time.status()));
        if (clock && row.line == last_line_) note_last_time(row, *time, notes);
        if (const Status status = check ? check(record_of(row, *time)) : Status{}; !status.ok()) {
            const Status failure = with_skip_advice(row.line, error_at(row.line, status.message));
            return row.line == last_line_ ? with_footer_advice(row, failure) : failure;
        }
    }
    return clock && clock->lacks_zone() ? missing_zone() : Status{};
}

Result<RowTime> Table::time_of(const Row& row, RowClock& clock) const {
    const auto cell_in = [&](std::optional<std::size_t> column) {
        return column ? std::optional(without_spaces(row.cells[*column])) : std::nullopt;
    };
    auto time =
        clock.read({without_spaces(row.cells[*time_column_]), cell_in(clock_column_), cell_in(half_day_column_)});
    if (time.ok()) return time;
    return Status{ErrorCode::bad_request,
                  time_columns_in_words() + ", " + error_at(row.line, time.status().message).message};
}

std::string Table::time_columns_in_words() const {
    const std::string first = quoted_cell(columns_[*time_column_].name);
    return clock_column_ ? "columns " + first + " and " + quoted_cell(columns_[*clock_column_].name)
                         : "column " + first;
}

void Table::note_last_time(const Row& row, const RowTime& time, Notes& notes) const {
    if (clock_column_)
        notes.push_back("the " + time_columns_in_words() + " make its times; the last is " + time.iso_text);
    else if (time.iso_text.empty())
        notes.push_back("its last time, " + quoted_cell(without_spaces(row.cells[*time_column_])) + ", is read as " +
                        format_iso_time(time.unix_ms) + "; if that is wrong, see --date-order");
}

Status Table::missing_zone() const {
    for (const auto& column : {time_column_, clock_column_})
        if (column && names_offset(columns_[*column].name))
            return error_at(header_.line, "the name " + quoted_cell(columns_[*column].name) +
                                              " has a zone; give it with --time-zone");
    return {ErrorCode::bad_request, "a time in " + time_columns_in_words() +
                                        " has no zone; give --time-zone, such as Europe/Oslo, +01:00, UTC or local"};
}

JsonRecord Table::record_of(const Row& row, const RowTime& time) const {
    JsonRecord record;
    if (time_column_) record.timestamp_ms = time.unix_ms;
    std::string& value = record.value.emplace();
    value.reserve(kUsualMemberBytes * columns_.size());
    value += '{';
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        const Column& column = columns_[i];
        if (column.name.empty()) continue;
        if (value.size() > 1) value += ',';
        append_json_string(column.name, value);
        if (i == time_column_ && !clock_column_ && !time.iso_text.empty()) {
            append_json_string(time.iso_text, value += ':');
        } else {
            append_compact_json(column.reading.node_of(row.cells[i]), value += ':');
        }
        if (i == key_column_ && !without_spaces(row.cells[i]).empty()) record.key = without_spaces(row.cells[i]);
    }
    value += '}';
    return record;
}

std::optional<Table::Entry> Table::next() {
    if (!*next_row(reader_, row_)) return std::nullopt;
    return Entry{row_.line, record_of(row_, clock_ ? *time_of(row_, *clock_) : RowTime{})};
}

}  // namespace sedge::cli::csv
