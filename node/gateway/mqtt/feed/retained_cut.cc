#include "node/gateway/mqtt/feed/retained_cut.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kCutStepMs = 5'000;

}  // namespace

RetainedCut::RetainedCut(EngineContext& context, RetainedStore& retained, CopiedRetained& copies,
                         std::vector<TopicFeed*> feeds, std::vector<TopicOffsets> start)
    : context_(context), retained_(retained), copies_(copies), feeds_(std::move(feeds)), ends_(std::move(start)) {}

bool RetainedCut::has_synced(EngineTask& task) {
    advance_to(Step::settling, task);
    return step_ >= Step::settling;
}

bool RetainedCut::is_done(EngineTask& task) {
    advance_to(Step::done, task);
    return step_ == Step::done;
}

void RetainedCut::give_up() {
    retained_end_ = UINT64_MAX;
    ends_.clear();
    step_ = Step::done;
}

// A subscription that has just asked for its start has a deadline of its own for the first sync.
void RetainedCut::advance_to(Step goal, EngineTask& task) {
    while (step_ < goal) {
        if (step_ != Step::first_sync || ends_.empty())
            deadline_ms_ = std::min(deadline_ms_, context_.now_ms() + kCutStepMs);
        const bool is_late = context_.now_ms() >= deadline_ms_;
        if (!take_step(task) && !is_late) return task.wait();
        if (step_ != Step::done) step_ = static_cast<Step>(static_cast<std::uint8_t>(step_) + 1);
        deadline_ms_ = kNeverMs;
        copies_sync_.reset();
        sync_.reset();
    }
}

// A link stores a record before its retained copy exists, so the cut waits for the copies too.
bool RetainedCut::is_synced() {
    if (!copies_sync_) copies_sync_ = copies_.request_sync();
    if (!copies_.is_synced(*copies_sync_)) return false;
    if (!sync_) sync_ = retained_.tail().request_sync();
    return retained_.need() && retained_.tail().is_synced(*sync_);
}

// After the second sync the store has replaced each message that a record before the ends has outdated.
bool RetainedCut::take_step(EngineTask& task) {
    if (step_ == Step::settling) return retained_.has_settled_below(retained_end_);
    if (step_ != Step::finding_ends) {
        if (!is_synced()) return false;
        if (step_ == Step::first_sync) retained_end_ = retained_.tail().position();
        return true;
    }
    if (!query_) query_.emplace(feeds_, task.number(), Isolation::uncommitted);
    if (!query_->is_done()) return false;
    if (std::exchange(ends_, query_->offsets()) == ends_) step_ = Step::done;
    query_.reset();
    return true;
}

}  // namespace sedge::gateway::mqtt
