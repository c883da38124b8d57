#include "client/cli/csv/csv_table.h"

#include <algorithm>
#include <set>

#include "schema/text/ascii.h"

namespace sedge::cli::csv {
namespace {

constexpr std::size_t kMostListedColumns = 20;

Status in_column(const std::string& name, Status failure) {
    failure.message = "column " + quoted_cell(name) + ", " + failure.message;
    return failure;
}

std::optional<DecimalMark> only_mark(SeenMarks marks) {
    if (marks.point == marks.comma) return std::nullopt;
    return marks.point ? DecimalMark::point : DecimalMark::comma;
}

// For 1,234 the column's other numbers decide. Otherwise the file's do, and the custom of its separator, if they agree.
Result<DecimalMark> choose_mark(const ColumnSurvey& column, SeenMarks of_file, char separator) {
    if (const auto own = only_mark(column.marks())) return *own;
    const auto& doubtful = column.doubtful_number();
    if (!doubtful) return DecimalMark::point;
    const bool has_comma = doubtful->cell.find(',') != std::string::npos;
    if (has_comma && separator == ';') of_file.comma = true;
    if (!has_comma && separator != ';') of_file.point = true;
    if (const auto common = only_mark(of_file)) return *common;
    return error_at(doubtful->line, "no number shows whether " + quoted_cell(doubtful->cell) +
                                        " has decimals or thousands; give --decimal point or --decimal comma");
}

// A cell that can be read in only one way is read so, whatever the column's mark.
std::optional<std::string> number_in_column(std::string_view cell, DecimalMark mark) {
    if (auto number = json_number(cell, mark)) return number;
    return json_number(cell, mark == DecimalMark::point ? DecimalMark::comma : DecimalMark::point);
}

JsonNode node_of_cell(const std::string& cell, ColumnKind kind, DecimalMark mark, DateOrder order) {
    using Kind = JsonNode::Kind;
    const std::string_view bare = without_spaces(cell);
    if (bare.empty()) return {Kind::null, {}, "null", {}};
    if (auto number = kind == ColumnKind::number ? number_in_column(bare, mark) : std::nullopt)
        return {Kind::number, {}, std::move(*number), {}};
    if (auto word = kind == ColumnKind::boolean ? json_boolean(bare) : std::nullopt)
        return {Kind::boolean, {}, std::move(*word), {}};
    if (const auto time = kind == ColumnKind::date ? iso_time_of(bare, order) : std::nullopt)
        return {Kind::string, {}, time->text(), {}};
    return {Kind::string, {}, cell, {}};
}

}  // namespace

Table::Table(std::string text, const Layout& layout)
    : text_(std::make_unique<const std::string>(std::move(text))), layout_(layout), reader_(*text_, layout.separator) {}

Result<Table> Table::open(std::string bytes, const TableOptions& options, Notes& notes) {
    auto text = text_of_file(std::move(bytes), notes);
    if (!text.ok()) return text.status();
    const auto layout = find_layout(*text, options.separator, options.header_line, notes);
    if (!layout.ok()) return layout.status();
    if (layout->header_line == 0) return Status{ErrorCode::bad_request, "it has no header row"};
    Table table(std::move(*text), *layout);
    if (Status status = table.read_header(); !status.ok()) return status;
    const auto surveys = table.survey_rows();
    if (!surveys.ok()) return surveys.status();
    Status status = table.name_columns(*surveys, notes);
    if (status.ok()) status = table.choose_spellings(*surveys, options, notes);
    if (status.ok()) status = table.check_times(options, notes);
    if (!status.ok()) return status;
    return table;
}

Status Table::read_header() {
    reader_.skip_to_line(layout_.header_line);
    const Result<bool> has_row = reader_.next(header_);
    if (!has_row.ok()) return has_row.status();
    header_.cells.resize(header_.extent());
    return {};
}

// Skips blank rows, and the header where files were joined.
Result<bool> Table::next_row(RowReader& reader, Row& row) const {
    const std::size_t width = header_.cells.size();
    for (;;) {
        Result<bool> has_row = reader.next(row);
        if (!has_row.ok() || !*has_row) return has_row;
        if (row.extent() == 0) continue;
        if (row.cells.size() < width || row.extent() > width) {
            const std::size_t cells = std::max(row.extent(), std::min(row.cells.size(), width));
            return error_at(row.line, "the row has " + std::to_string(cells) + (cells == 1 ? " cell" : " cells") +
                                          ", but the header on line " + std::to_string(header_.line) + " has " +
                                          std::to_string(width) +
                                          "; correct the row, or give --separator or --header-line");
        }
        row.cells.resize(width);
        if (row.cells != header_.cells) return true;
    }
}

Result<std::vector<ColumnSurvey>> Table::survey_rows() {
    std::vector<ColumnSurvey> surveys(header_.cells.size());
    RowReader reader = reader_;
    for (Row row;; last_line_ = row.line) {
        const Result<bool> has_row = next_row(reader, row);
        if (!has_row.ok()) return has_row.status();
        if (!*has_row) return surveys;
        for (std::size_t i = 0; i < surveys.size(); ++i)
            if (const std::string_view cell = without_spaces(row.cells[i]); !cell.empty())
                surveys[i].add(row.line, cell);
    }
}

Status Table::name_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes) {
    std::set<std::string> names;
    for (std::size_t i = 0; i < surveys.size(); ++i) {
        std::string name(without_spaces(header_.cells[i]));
        if (i == 0 && name.starts_with("# ")) name = trimmed(name.substr(1));
        if (name.empty() && !surveys[i].is_empty()) {
            name = "column_" + std::to_string(i + 1);
            notes.push_back("a column has no name, and is called '" + name + "'");
        }
        if (!name.empty() && !names.insert(name).second)
            return error_at(header_.line, "two columns are named " + quoted_cell(name) + "; rename one");
        columns_.push_back({std::move(name), surveys[i].kind()});
    }
    return {};
}

// An exact name comes before one that differs in case.
Result<std::size_t> Table::column_named(const std::string& name) const {
    auto found = std::ranges::find(columns_, name, &Column::name);
    if (found == columns_.end())
        found = std::ranges::find(columns_, lower_case(name), [](const Column& each) { return lower_case(each.name); });
    if (found != columns_.end() && !name.empty()) return static_cast<std::size_t>(found - columns_.begin());
    std::string listed;
    for (std::size_t i = 0; i < std::min(columns_.size(), kMostListedColumns); ++i)
        listed += (i == 0 ? "" : ", ") + quoted_cell(columns_[i].name);
    return error_at(header_.line, "the header has no column " + quoted_cell(name) + ", but " + listed);
}

Status Table::choose_spellings(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes) {
    for (const auto& [name, index] :
         {std::pair{&options.key_column, &key_column_}, {&options.time_column, &time_column_}}) {
        if (!*name) continue;
        const auto found = column_named(**name);
        if (!found.ok()) return found.status();
        *index = *found;
    }
    for (const std::string& name : options.text_columns) {
        const auto found = column_named(name);
        if (!found.ok()) return found.status();
        columns_[*found].kind = ColumnKind::text;
    }
    SeenMarks marks;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        if (columns_[i].kind != ColumnKind::number) continue;
        marks = {marks.point || surveys[i].marks().point, marks.comma || surveys[i].marks().comma};
    }
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        Column& column = columns_[i];
        if (column.kind == ColumnKind::number) {
            const auto mark =
                options.decimal_mark ? *options.decimal_mark : choose_mark(surveys[i], marks, layout_.separator);
            if (!mark.ok()) return in_column(column.name, mark.status());
            column.mark = *mark;
        }
        if (column.kind == ColumnKind::date || i == time_column_) {
            const auto order = options.date_order ? *options.date_order : surveys[i].date_order();
            if (!order.ok()) return in_column(column.name, order.status());
            column.order = *order;
        }
        if (const auto misfit = surveys[i].misfit(); misfit && column.kind != ColumnKind::text && i != time_column_)
            notes.push_back("column " + quoted_cell(column.name) + " has " +
                            (column.kind == ColumnKind::number ? "numbers" : "dates") + ", but " +
                            quoted_cell(misfit->cell) + " on line " + std::to_string(misfit->line) + " stays text");
    }
    return {};
}

Status Table::check_times(const TableOptions& options, Notes& notes) {
    if (!time_column_) return {};
    const Column& column = columns_[*time_column_];
    RowClock clock = clock_.emplace(options.zone, column.order, column.mark);
    RowReader reader = reader_;
    for (Row row; *next_row(reader, row);) {
        const auto time = clock.read(without_spaces(row.cells[*time_column_]));
        if (!time.ok()) return in_column(column.name, error_at(row.line, time.status().message));
    }
    if (clock.has_assumed_utc()) notes.emplace_back("its times have no zone, and are read as UTC; see --time-zone");
    return {};
}

std::optional<Table::Entry> Table::next() {
    Row row;
    if (!*next_row(reader_, row)) return std::nullopt;
    Entry entry{row.line, {}};
    JsonNode object{JsonNode::Kind::object, {}, {}, {}};
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        const Column& column = columns_[i];
        if (column.name.empty()) continue;
        JsonNode node = node_of_cell(row.cells[i], column.kind, column.mark, column.order);
        const std::string_view cell = without_spaces(row.cells[i]);
        if (i == key_column_ && !cell.empty()) entry.record.key = cell;
        if (i == time_column_) {
            RowTime time = *clock_->read(cell);
            entry.record.timestamp_ms = time.unix_ms;
            if (!time.iso_text.empty()) node = {JsonNode::Kind::string, {}, std::move(time.iso_text), {}};
        }
        node.name = column.name;
        object.children.push_back(std::move(node));
    }
    entry.record.value = compact_json(object);
    return entry;
}

}  // namespace sedge::cli::csv
