// One CSV file as records: each row becomes a JSON object whose names are those of the header row. Pure.
#pragma once

#include <memory>
#include <set>

#include "client/cli/csv/column_reading.h"
#include "client/cli/csv/csv_layout.h"
#include "client/cli/csv/row_clock.h"
#include "schema/support/text/json_record.h"

namespace sedge::cli::csv {

// What is absent is found out from the file.
struct TableOptions {
    std::optional<std::string> key_column{};
    std::optional<std::string> time_column{};
    std::optional<std::string> clock_column{};
    std::vector<std::string> text_columns{};
    std::optional<char> separator{};
    std::optional<std::uint64_t> header_line{};  // 0: there is none
    std::optional<std::uint64_t> data_line{};
    std::uint64_t footer_lines = 0;
    std::set<std::uint64_t> skipped_lines{};
    bool has_uneven_rows = false;
    std::optional<DecimalMark> decimal_mark{};
    std::optional<DateOrder> date_order{};
    ZoneRule zone{};  // of times that name none
};

class Table {
  public:
    // Why the destination would reject a record.
    using RecordCheck = std::function<Status(JsonRecord)>;

    // Checks every row, so that next() cannot fail. An error names the line, the cell and the remedy.
    static Result<Table> open(std::string bytes, const TableOptions& options, Notes& notes,
                              const RecordCheck& check = {});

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
        bool is_kept_as_text = false;  // by the user
        bool has_codes = false;        // which look like numbers or dates
    };

    Table(std::string text, const Layout& layout, std::uint64_t footer_lines);
    Status with_footer_advice(const Row& row, Status failure) const;
    std::string header_in_words() const;
    Status read_header(std::optional<std::uint64_t> data_line, Notes& notes);
    Status make_up_header();
    void widen_header();
    Result<bool> next_row(RowReader& reader, Row& row) const;
    Result<std::vector<ColumnSurvey>> survey_rows();
    void name_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes);
    Result<std::size_t> column_named(const std::string& name) const;
    Status find_named_columns(const TableOptions& options);
    void pair_time_columns(const std::vector<ColumnSurvey>& surveys, Notes& notes);
    void choose_kinds(const std::vector<ColumnSurvey>& surveys, Notes& notes);
    bool looks_like_heading(const Row& row) const;
    Status check_rows_are_records(bool has_data_line, Notes& notes) const;
    Status choose_readings(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes);
    std::optional<DigitLayout> choose_digit_layout(std::optional<DateOrder> given) const;
    bool has_twelve_hours(RowClock clock) const;
    void find_half_day_column(const std::vector<ColumnSurvey>& surveys, const RowClock& clock, Notes& notes);
    void set_up_clock(const std::vector<ColumnSurvey>& surveys, const TableOptions& options, Notes& notes);
    Status check_records(const RecordCheck& check, Notes& notes) const;
    Result<RowTime> time_of(const Row& row, RowClock& clock) const;
    std::string time_columns_in_words() const;
    void note_last_time(const Row& row, const RowTime& time, Notes& notes) const;
    Status missing_zone() const;
    JsonRecord record_of(const Row& row, const RowTime& time) const;

    std::unique_ptr<const std::string> text_;  // stays in its place when the table moves
    Layout layout_;
    std::uint64_t footer_lines_;  // that are no longer in the text
    RowReader reader_;
    Row header_, row_;
    std::vector<Column> columns_;
    std::optional<std::size_t> key_column_;
    std::optional<std::size_t> time_column_;
    std::optional<std::size_t> clock_column_;
    std::optional<std::size_t> half_day_column_;  // AM or PM
    std::optional<RowClock> clock_;
    std::uint64_t first_line_ = UINT64_MAX;
    std::uint64_t last_line_ = 0;
    bool has_uneven_rows_ = false;
};

}  // namespace sedge::cli::csv
