#include "client/consume/tail_search.h"

#include <algorithm>

namespace sedge {

TailSearch::TailSearch(Offset start, Offset end, std::uint64_t records)
    : start_(start), high_(std::max(start, end)), missing_(records) {
    open_window(records);
}

Offset TailSearch::result() const { return Offset{high_.value - std::min(high_ - start_, missing_)}; }

void TailSearch::open_window(std::uint64_t offsets) {
    is_done_ = missing_ == 0 || high_ - start_ <= missing_;
    low_ = asks_ = Offset{high_.value - std::min(high_ - start_, offsets)};
    runs_.clear();
    found_ = 0;
}

void TailSearch::on_answer(const FetchAnswer& answer) {
    const Offset before = asks_;
    for (const FetchedBatch& batch : answer.batches) {
        if (asks_ >= high_ || batch.header.base_offset > asks_ || !count(batch)) break;
        asks_ = std::max(asks_, batch.header.end_offset());
    }
    is_done_ = asks_ == before;
    if (asks_ >= high_) close_window();
}

void TailSearch::close_window() {
    if (found_ >= missing_) {
        high_ = runs_.front().from + (found_ - missing_);
        missing_ = 0;
        is_done_ = true;
        return;
    }
    constexpr std::uint64_t kGrowth = 4;
    const std::uint64_t offsets = std::min(high_ - low_, UINT64_MAX / kGrowth) * kGrowth;
    missing_ -= found_;
    high_ = low_;
    open_window(offsets);
}

// Only a sparse batch has to be unpacked.
bool TailSearch::count(const FetchedBatch& batch) {
    const BatchHeader& header = batch.header;
    if (header.records == header.count) add(header.base_offset, header.end_offset());
    if (header.records == header.count || header.records == 0) return true;
    const auto add_record = [this](Offset offset, const RecordView&) {
        add(offset, offset + 1);
        return true;
    };
    return for_each_record(batch.bytes.view(), add_record).ok();
}

void TailSearch::add(Offset from, Offset to) {
    const Run run{std::max(from, asks_), std::min(to, high_)};
    if (run.from >= run.to) return;
    found_ += run.to - run.from;
    if (!runs_.empty() && runs_.back().to == run.from)
        runs_.back().to = run.to;
    else
        runs_.push_back(run);
    while (found_ - (runs_.front().to - runs_.front().from) >= missing_) {
        found_ -= runs_.front().to - runs_.front().from;
        runs_.pop_front();
    }
}

}  // namespace sedge
