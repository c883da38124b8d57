// One CSV file as records: each row becomes a JSON object whose names are those of the header row. Pure.
#pragma once

#include <memory>

#include "client/cli/csv/column_reading.h"
#include "client/cli/csv/csv_layout.h"
#include "client/cli/csv/row_clock.h"
#include "schema/text/json_record.h"

namespace sedge::cli::csv {

// What is absent is found out from the file.
struct TableOptions {
    std::optional<std::string> key_column{};
    std::optional<std::string> time_column{};
    std::vector<std::string> text_columns{};
    std::optional<char> separator{};
    std::optional<std::uint64_t> header_line{};
    std::optional<std::uint64_t> data_line{};
    std::optional<DecimalMark> decimal_mark{};
    std::optional<DateOrder> date_order{};
    ZoneRule zone{};  // of times that name none
};

class Table {
  public:
    // Checks every row, so that next() cannot fail. An error names the line, the cell and the remedy.
    static Result<Table> open(std::string bytes, const TableOptions& options, Notes& notes);

    struct Entry {
        std::uint64_t line = 0;
        JsonRecord record;
    };
    std::optional<Entry> next();
    // On which the last row begins.
    std::uint64_t last_line() const { return last_line_; }

  private:
    struct Column {
        std::string name;  // empty: the column has no cells, and is left out
        ColumnReading reading;
    };

    Table(std::string text, const Layout& layout);
    Status read_header(std::optional<std::uint64_t> data_line);
    Result<bool> next_row(RowReader& reader, Row& row) const;
    Result<std::vector<ColumnSurvey>> survey_rows();
    Status name_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes);
    Result<std::size_t> column_named(const std::string& name) const;
    Status find_named_columns(const TableOptions& options);
    bool looks_like_heading(const Row& row) const;
    Status check_rows_are_records(Notes& notes) const;
    Status choose_readings(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes);
    Status check_times(const TableOptions& options, Notes& notes);

    std::unique_ptr<const std::string> text_;  // stays in its place when the table moves
    Layout layout_;
    RowReader reader_;
    Row header_;
    std::vector<Column> columns_;
    std::optional<std::size_t> key_column_;
    std::optional<std::size_t> time_column_;
    std::optional<RowClock> clock_;
    std::uint64_t last_line_ = 0;
};

}  // namespace sedge::cli::csv
