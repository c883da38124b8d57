#include "client/cli/csv/column_survey.h"

#include <algorithm>
#include <array>

#include "client/cli/csv/cell_scanner.h"
#include "schema/support/text/ascii.h"

namespace sedge::cli::csv {
namespace {

constexpr auto kYearFirst = static_cast<std::size_t>(DateOrder::ymd);
constexpr std::size_t kShortestDateDigits = 6;

}  // namespace

void ColumnSurvey::add(std::uint64_t line, std::string_view cell) {
    ++cells_;
    has_leading_zeros_ = has_leading_zeros_ || has_leading_zero(cell);
    const std::size_t first_digits = CellScanner(cell).digits().size();
    has_long_digits_ = has_long_digits_ || first_digits >= kShortestDateDigits;
    if (json_boolean(cell)) ++booleans_;
    if (half_day_of(cell)) ++half_days_;
    const bool is_number = add_number(line, cell);
    if (marks_missing_value(cell))
        ++missing_;
    else
        codes_.add(line, cell, is_number);
    if (!is_number && first_digits != 0 && iso_clock_of(cell)) ++clocks_;
    if (is_number && iso_day_of_digits(cell)) add_day(cell);
    if (!is_number) keep_first(first_no_number_, line, cell);
    if (is_number || !add_date(line, cell)) keep_first(first_no_date_, line, cell);
}

bool ColumnSurvey::add_number(std::uint64_t line, std::string_view cell) {
    const auto with_point = json_number(cell, DecimalMark::point);
    const bool has_mark = cell.contains('.') || cell.contains(',');
    const auto with_comma = has_mark ? json_number(cell, DecimalMark::comma) : with_point;
    if (!with_point && !with_comma) return false;
    ++numbers_;
    marks_.point = marks_.point || !with_comma;
    marks_.comma = marks_.comma || !with_point;
    if (with_point && with_comma && with_point != with_comma) keep_first(doubtful_number_, line, cell);
    return true;
}

bool ColumnSurvey::add_date(std::uint64_t line, std::string_view cell) {
    const std::optional<IsoTime> first = iso_time_of(cell, DateOrder::dmy);
    const auto is_separator = [](char each) { return each == '.' || each == '/' || each == '-'; };
    const bool order_matters = CellScanner(cell).digits().size() != 4 && std::ranges::count_if(cell, is_separator) >= 2;
    const auto in = [&](DateOrder order) { return order_matters ? iso_time_of(cell, order) : first; };
    const std::array times{first, in(DateOrder::mdy), in(DateOrder::ymd)};
    const auto& [day_first, month_first, year_first] = times;
    if (!day_first && !month_first && !year_first) return false;
    ++dates_;
    if (std::ranges::any_of(times, [](const auto& each) { return each && each->is_whole_day(); }))
        add_day(cell);
    else
        has_moments_ = true;
    if (day_first && month_first && day_first != month_first) keep_first(doubtful_date_, line, cell);
    if (year_first && year_first != day_first) add_year_first(line, cell, *year_first);
    for (std::size_t order = 0; order < times.size(); ++order)
        if (!times[order]) excluded_orders_.set(order);
    if (excluded_orders_.all()) keep_first(stray_date_, line, cell);
    return true;
}

void ColumnSurvey::add_day(std::string_view cell) {
    ++days_;
    repeats_days_ = repeats_days_ || cell == last_day_;
    last_day_ = cell;
}

void ColumnSurvey::add_year_first(std::uint64_t line, std::string_view cell, IsoTime time) {
    keep_first(doubtful_year_, line, cell);
    if (last_year_first_) {
        day_less_year_changes_ += time.date.substr(8) != last_year_first_->date.substr(8) ? 1 : 0;
        day_less_year_changes_ -= time.date.substr(0, 4) != last_year_first_->date.substr(0, 4) ? 1 : 0;
    }
    last_year_first_ = std::move(time);
}

ColumnKind ColumnSurvey::kind() const {
    const std::uint64_t values = cells_ - missing_;
    if (values == 0) return ColumnKind::text;
    if (booleans_ == values) return ColumnKind::boolean;
    if (2 * dates_ >= values) return ColumnKind::date;
    return 2 * numbers_ >= values && !has_leading_zeros_ ? ColumnKind::number : ColumnKind::text;
}

std::optional<Witness> ColumnSurvey::misfit() const {
    return kind() == ColumnKind::number ? first_no_number_ : kind() == ColumnKind::date ? first_no_date_ : std::nullopt;
}

Result<DateOrder> ColumnSurvey::date_order() const {
    if (stray_date_)
        return error_at(stray_date_->line,
                        quoted_cell(stray_date_->cell) +
                            " has its day and month in another order than the dates above; give --text-column" +
                            skip_advice(stray_date_->line));
    const bool may_be_day_first = !excluded_orders_[static_cast<std::size_t>(DateOrder::dmy)];
    const bool may_be_month_first = !excluded_orders_[static_cast<std::size_t>(DateOrder::mdy)];
    if (!may_be_day_first && !may_be_month_first) return DateOrder::ymd;
    // A year changes less often than a day.
    if (doubtful_year_ && !excluded_orders_[kYearFirst] && day_less_year_changes_ > 0)
        return error_at(doubtful_year_->line, quoted_cell(doubtful_year_->cell) +
                                                  " may begin with its year; give --date-order ymd, dmy or mdy");
    if (doubtful_date_ && may_be_day_first && may_be_month_first)
        return error_at(doubtful_date_->line, "no date shows whether " + quoted_cell(doubtful_date_->cell) +
                                                  " begins with the day or the month; give --date-order dmy or mdy");
    return may_be_day_first ? DateOrder::dmy : DateOrder::mdy;
}

bool is_number_or_date(std::string_view cell) {
    return json_number(cell, DecimalMark::point) || json_number(cell, DecimalMark::comma) ||
           std::ranges::any_of(kDateOrders, [&](DateOrder order) { return iso_time_of(cell, order).has_value(); });
}

bool marks_missing_value(std::string_view cell) {
    constexpr std::array<std::string_view, 14> kWords{"na",  "n/a", "nan",   "inf", "-inf", "null", "none",
                                                      "\\n", "err", "error", "-",   "--",   "---",  "?"};
    const bool is_spreadsheet_error =
        cell.starts_with('#') && (cell.ends_with('!') || cell.ends_with('?') || cell == "#N/A");
    const bool may_be_word = cell.size() <= 5 && CellScanner(cell).digits().empty();
    return is_spreadsheet_error || (may_be_word && std::ranges::count(kWords, lower_case(cell)) != 0);
}

std::optional<std::string> json_boolean(std::string_view cell) {
    if (cell.size() != 4 && cell.size() != 5) return std::nullopt;
    std::string word = lower_case(cell);
    return word == "true" || word == "false" ? std::optional(std::move(word)) : std::nullopt;
}

}  // namespace sedge::cli::csv
