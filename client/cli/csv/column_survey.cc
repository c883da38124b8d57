#include "client/cli/csv/column_survey.h"

#include <algorithm>

#include "schema/text/ascii.h"

namespace sedge::cli::csv {
namespace {

void keep_first(std::optional<Witness>& witness, std::uint64_t line, std::string_view cell) {
    if (!witness) witness = Witness{line, std::string(cell)};
}

// Only with dashes do people write a year of two digits first.
bool is_customary(DateOrder order, std::string_view cell) {
    return order != DateOrder::ymd || cell.find('/') == std::string_view::npos || cell.find('/') == 4;
}

}  // namespace

void ColumnSurvey::add(std::uint64_t line, std::string_view cell) {
    ++cells_;
    has_codes_ = has_codes_ || has_leading_zero(cell);
    if (json_boolean(cell)) ++booleans_;
    const bool is_number = add_number(line, cell);
    if (!is_number) keep_first(first_no_number_, line, cell);
    if (is_number || !add_date(line, cell)) keep_first(first_no_date_, line, cell);
}

bool ColumnSurvey::add_number(std::uint64_t line, std::string_view cell) {
    const auto with_point = json_number(cell, DecimalMark::point), with_comma = json_number(cell, DecimalMark::comma);
    if (!with_point && !with_comma) return false;
    ++numbers_;
    marks_.point = marks_.point || !with_comma;
    marks_.comma = marks_.comma || !with_point;
    if (with_point && with_comma && with_point != with_comma) keep_first(doubtful_number_, line, cell);
    return true;
}

bool ColumnSurvey::add_date(std::uint64_t line, std::string_view cell) {
    std::optional<IsoTime> first;
    std::bitset<kDateOrders.size()> excluded;
    for (const DateOrder order : kDateOrders) {
        const auto time = iso_time_of(cell, order);
        const bool fits = time && (time == first || is_customary(order, cell));
        excluded[static_cast<std::size_t>(order)] = !fits;
        if (fits && first && time != first) keep_first(doubtful_date_, line, cell);
        if (fits && !first) first = time;
    }
    if (!first) return false;
    ++dates_;
    if ((excluded_orders_ |= excluded).all()) keep_first(stray_date_, line, cell);
    return true;
}

ColumnKind ColumnSurvey::kind() const {
    if (cells_ == 0) return ColumnKind::text;
    if (booleans_ == cells_) return ColumnKind::boolean;
    if (2 * dates_ >= cells_) return ColumnKind::date;
    return 2 * numbers_ >= cells_ && !has_codes_ ? ColumnKind::number : ColumnKind::text;
}

std::optional<Witness> ColumnSurvey::misfit() const {
    return kind() == ColumnKind::number ? first_no_number_ : kind() == ColumnKind::date ? first_no_date_ : std::nullopt;
}

Result<DateOrder> ColumnSurvey::date_order() const {
    if (stray_date_)
        return error_at(stray_date_->line, quoted_cell(stray_date_->cell) +
                                               " has its day and month in another order than the dates above");
    if (doubtful_date_ && excluded_orders_.count() + 1 < kDateOrders.size())
        return error_at(doubtful_date_->line, "no date shows whether " + quoted_cell(doubtful_date_->cell) +
                                                  " begins with the day or the month; give --date-order dmy or mdy");
    return *std::ranges::find_if(
        kDateOrders, [this](DateOrder order) { return !excluded_orders_[static_cast<std::size_t>(order)]; });
}

std::optional<std::string> json_boolean(std::string_view cell) {
    if (cell.size() != 4 && cell.size() != 5) return std::nullopt;
    std::string word = lower_case(cell);
    return word == "true" || word == "false" ? std::optional(std::move(word)) : std::nullopt;
}

}  // namespace sedge::cli::csv
