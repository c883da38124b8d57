#include "client/cli/output/record_printer.h"

#include <algorithm>

#include "client/cli/output/complaint.h"
#include "client/cli/output/json_output.h"
#include "schema/support/format.h"

namespace sedge::cli {
namespace {

constexpr std::size_t kLargeWriteBytes = 256u << 10;

}  // namespace

RecordPrinter::RecordPrinter(RecordOutput& output, OutputFormat format, std::optional<std::uint64_t> most)
    : output_(output), format_(std::move(format)), most_(most.value_or(UINT64_MAX)) {
    if (const auto* table = std::get_if<csv::CsvFormat>(&format_)) {
        output_.text() += table->header();
        output_.end_record({});  // of no partition, so it is neither committed nor discarded
    }
}

void RecordPrinter::append(const ConsumerRecord& record) {
    if (const auto* text = std::get_if<RecordFormat>(&format_)) return text->append(record, output_.text());
    if (const auto* frames = std::get_if<FramesFormat>(&format_)) return frames->append(record, output_.text());
    const auto* table = std::get_if<csv::CsvFormat>(&format_);
    if (table == nullptr) return append_json(record, output_.text());
    if (!table->append(record, output_.text()) && !std::exchange(has_noted_no_fields_, true))
        complain(formatted(
            "note: the fields stay empty for values that cannot be read as JSON or msgpack, first at {} partition "
            "{} offset {}",
            place_.first, place_.second, record.offset.value));
}

void RecordPrinter::hold(Records records, Place place, Offset limit) {
    records_ = std::move(records);
    place_ = std::move(place);
    limit_ = limit;
    next_ = 0;
    output_.select(place_);
}

bool RecordPrinter::has_records() const {
    return next_ < records_.size() && records_[next_].offset < limit_ && !has_printed_enough();
}

bool RecordPrinter::wants_write() const { return output_.unwritten_bytes() >= kLargeWriteBytes; }

void RecordPrinter::format_some() {
    for (; has_records() && !wants_write(); ++next_, ++count_) {
        const ConsumerRecord& record = records_[next_];
        append(record);
        output_.end_record(record.offset + 1);
    }
}

std::vector<ConsumerProblem> RecordPrinter::take_problems() {
    std::vector<ConsumerProblem> problems = records_.problems();
    const bool has_printed_all = next_ == records_.size();
    const Offset printed_end = records_.empty() ? Offset{} : records_[records_.size() - 1].offset + 1;
    for (const ConsumerProblem& problem : problems) {
        const Offset gap_end = std::min(problem.to, limit_);
        const bool is_gap = !problem.stopped && gap_end > problem.from;
        if (has_printed_all && is_gap && gap_end > printed_end) output_.end_record(gap_end);
    }
    records_ = {};
    next_ = 0;
    return problems;
}

void RecordPrinter::discard(const std::set<Place>& places) {
    count_ -= output_.discard_unwritten(places);
    if (places.contains(place_)) limit_ = Offset{};
}

}  // namespace sedge::cli
