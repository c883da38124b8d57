#include "node/core/log/filtering/batch_filter.h"

#include <algorithm>

#include "node/core/log/batch_walk.h"

namespace sedge::node {

void BatchFilter::add(std::span<const SharedBytes> frames) {
    for_each_batch(frames, [this](const BatchHeader& header, const SharedBytes& bytes) {
        if (is_full()) return false;
        is_closed_ = !add_batch(header, bytes);
        return true;
    });
}

bool BatchFilter::add_batch(const BatchHeader& header, const SharedBytes& bytes) {
    if (header.end_offset() <= next_) return true;
    // Nobody knows which records are lost, so every reader is told of them.
    if (header.is_lost) {
        if (next_ != from_) return false;
        rewriter_.add_unchanged(bytes.view());
        next_ = header.end_offset();
        return false;
    }
    SiftedBatch batch{bytes, header, {}, next_, header.end_offset()};
    if (header.records != 0 && matcher_.may_match(0, header.max_timestamp_ms)) {
        const Result<ByteView> body = batch_body(header, bytes.view(), scratch_);
        if (!body.ok()) return false;
        batch.body = *body;
        RecordCursor cursor(header, batch.body);
        for (RecordView record; next_match(cursor, matcher_, record);) {
            if (batch.covers(cursor.offset())) batch.add_survivor(cursor);
        }
        if (!cursor.status().ok()) return false;
    }
    work_bytes_ += std::max(bytes.size(), batch.body.size());
    keep(batch);
    return !rewriter_.has_failed();
}

void BatchFilter::pass_over(const BatchHeader& last, std::size_t work_bytes) {
    work_bytes_ += work_bytes;
    keep({{}, last, {}, next_, last.end_offset()});
}

// The count is an upper bound, except that a run of holes counts as one header. Headers of changing epochs are few.
void BatchFilter::keep(const SiftedBatch& batch) {
    if (batch.survivors != 0 || next_ == from_) kept_bytes_ += kVersion2HeaderBytes;
    if (batch.survivors != 0) kept_bytes_ += batch.header.extension_bytes + batch.survivor_bytes;
    rewriter_.add(batch);
    next_ = batch.to;
}

std::vector<SharedBytes> BatchFilter::take() {
    rewriter_.flush();
    BatchFrames frames;
    for (const SharedBytes& batch : rewriter_.take()) frames.add(batch);
    return rewriter_.has_failed() ? std::vector<SharedBytes>() : frames.take();
}

ReadResult filtered_result(BatchFilter& filter) {
    ReadResult result;
    result.batches = filter.take();
    result.outcome = result.batches.empty() ? ReadResult::Outcome::failed : ReadResult::Outcome::found;
    result.is_filtered = true;
    result.examined_bytes = filter.work_bytes();
    return result;
}

}  // namespace sedge::node
