#include "node/core/log/batch_walk.h"

#include <utility>

#include "node/core/base/frames.h"

namespace sedge::node {

Buffer lost_in_place_of(const BatchHeader& header) {
    Buffer batch = make_lost_batch(header.count);
    stamp_batch(batch, header.base_offset, header.append_time_ms, header.epoch);
    return batch;
}

void BatchFrames::add(const SharedBytes& batch) {
    bytes_ += batch.size();
    const ByteView run = run_.view();
    if (!run.empty() && run_.owner() == batch.owner() && run.data() + run.size() == batch.view().data()) {
        run_ = SharedBytes(batch.owner(), ByteView(run.data(), run.size() + batch.size()));
        return;
    }
    end_run();
    run_ = batch;
}

void BatchFrames::end_run() {
    if (run_.size() >= kFrameWorthBytes) {
        end_copies();
        frames_.push_back(run_);
    } else {
        copies_.insert(copies_.end(), run_.view().begin(), run_.view().end());
    }
    run_ = {};
}

void BatchFrames::end_copies() {
    if (!copies_.empty()) frames_.push_back(SharedBytes::take(std::exchange(copies_, {})));
}

std::vector<SharedBytes> BatchFrames::take() {
    end_run();
    end_copies();
    bytes_ = 0;
    return std::exchange(frames_, {});
}

}  // namespace sedge::node
