#include "node/gateway/mqtt/client/owed_messages.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kBytesPerName = 64;

}  // namespace

void OwedMessages::add(std::string_view name, Record record) {
    if (names_.emplace(name).second) bytes_ += kBytesPerName + name.size();
    due_ms_ = std::min(due_ms_, core_.context().now_ms() + (record == Record::expected ? kOtherWriteMs : 0));
}

void OwedMessages::settle(std::string_view name) {
    const auto found = names_.find(name);
    if (found == names_.end()) return;
    bytes_ -= kBytesPerName + name.size();
    names_.erase(found);
}

bool OwedMessages::is_full() const { return bytes_ >= kMaxOwedNameBytes; }

void OwedMessages::suspend() {
    round_.clear();
    start_.reset();
    cut_.reset();
    due_ms_ = 0;
}

bool OwedMessages::has_passed_cut(FeedReader& reader) {
    if (!cut_) {
        if (!start_) start_ = std::make_unique<SubscriptionStart>(core_);
        const std::vector<std::string_view> filters(round_.begin(), round_.end());
        if (start_->advance(filters, filters) != SubscriptionStart::Outcome::found) return false;
        cut_ = std::exchange(start_, nullptr)->cut();
    }
    return cut_->is_done(core_.task) && reader.is_fitted() && reader.has_reached(cut_->ends());
}

std::optional<MqttMessage> OwedMessages::next(FeedReader& reader) {
    if (round_.empty() && core_.context().is_due(due_ms_)) {
        round_ = names();
        due_ms_ = UINT64_MAX;
    }
    if (!round_.empty() && has_passed_cut(reader)) {
        for (; !round_.empty(); round_.pop_back()) {
            const std::string& name = round_.back();
            if (!names_.contains(name)) continue;
            const std::optional<RetainedStore::Found> found = core_.services.retained.find(name, cut_->horizon());
            if (found && !found->is_late) return found->message;
            found ? add(name, Record::expected) : settle(name);
        }
        cut_.reset();
        core_.task.wake();
    }
    core_.task.wait();
    return std::nullopt;
}

}  // namespace sedge::gateway::mqtt
