#include "node/gateway/mqtt/share/share_slot.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/codec/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kHandOverMs = 2'000;
constexpr std::size_t kMaxUnsettled = 1'024;

// Multiples of the golden ratio spread evenly, also when only every second or third offset holds a message.
std::size_t slot_of_offset(std::uint64_t offset) {
    return static_cast<std::size_t>(((offset * 0x9E3779B97F4A7C15ULL) >> 32) * kShareSlots >> 32);
}

}  // namespace

std::string slot_id(std::string_view share, std::size_t slot) {
    return std::string(kSlotIdPrefix) + std::to_string(slot) + "/" + std::string(share);
}

std::string_view share_of_slot_id(std::string_view id) { return id.substr(id.find('/', kSlotIdPrefix.size()) + 1); }

ShareSlot::ShareSlot(EngineContext& context, SessionWriter& writer, MqttFeeds& feeds, ShareDirectory& directory,
                     std::string share, std::size_t slot, std::vector<TopicOffsets> since)
    : LeaseHolder(context.tasks),
      context_(context),
      writer_(writer),
      feeds_(feeds),
      directory_(directory),
      share_(std::move(share)),
      filter_(parse_subscription(share_).value_or(SubscriptionFilter()).filter),
      slot_(slot),
      since_(std::move(since)),
      lease_(writer.acquire(*this, slot_id(share_, slot), {}, false)),
      reader_(feeds, *this, *this) {
    directory_.add_slot(number(), *this);
    lease_->write(SessionLease::Content::claim);
}

ShareSlot::~ShareSlot() {
    directory_.remove_slot(number());
    writer_.release(lease_);
}

void ShareSlot::hand_over() {
    if (phase_ >= Phase::draining) return;
    if (phase_ != Phase::delivering) {
        lease_->write(SessionLease::Content::withdrawal);
        phase_ = Phase::storing;
        return;
    }
    phase_ = Phase::draining;
    due_ms_ = context_.now_ms() + kHandOverMs;
    wake();
}

void ShareSlot::on_tick() {
    if (phase_ == Phase::draining) wake();
    if (phase_ != Phase::delivering || context_.now_ms() < due_ms_) return;
    if (!has_changed_ && reader_.progress() < stored_progress_ + kCheckpointRecords) return;
    due_ms_ = context_.now_ms() + kCheckpointMs;
    lease_->write(SessionLease::Content::state);
}

void ShareSlot::advance() {
    if (lease_->is_fenced()) phase_ = Phase::retired;
    if (phase_ == Phase::claiming && lease_->is_settled()) {
        inherited_ = writer_.table().state(lease_->id()).value_or(StoredSession()).delivery.cursors;
        phase_ = Phase::positioning;
    }
    if (phase_ == Phase::positioning) start_delivering();
    if (phase_ == Phase::delivering && deliver_returned()) reader_.catch_up();
    if (phase_ == Phase::draining && (unsettled_.size() == returned_ || context_.now_ms() >= due_ms_)) {
        phase_ = Phase::storing;
        lease_->write(SessionLease::Content::state);
    }
    if (phase_ == Phase::storing && lease_->is_settled()) phase_ = Phase::retired;
}

// Stored cursors may be left over from an earlier share of the same name, so `since_` bounds them.
void ShareSlot::start_delivering() {
    std::vector<TopicFeed*> needed;
    feeds_.add_feeds_of(filter_, needed);
    for (TopicFeed* feed : needed) {
        if (!feed->need()) return wait();
    }
    if (!ends_) ends_.emplace(needed, number());
    if (!ends_->is_done()) return;
    for (const auto& [feed, ends] : ends_->ends()) {
        const TopicOffsets* stored = find_offsets(inherited_, feed->name());
        const TopicOffsets* birth = find_offsets(since_, feed->name());
        TopicOffsets from{feed->name(), feed->tag(), std::vector<std::uint64_t>(feed->partitions())};
        for (const TopicOffsets* bound : {stored, birth}) {
            if (bound == nullptr || bound->tag != from.tag) continue;
            for (std::size_t i = 0; i < std::min(bound->offsets.size(), from.offsets.size()); ++i) {
                from.offsets[i] = std::max(from.offsets[i], bound->offsets[i]);
            }
        }
        reader_.attach(*feed, *ends, stored != nullptr || birth != nullptr ? &from : nullptr);
    }
    reader_.add_filter(filter_);
    ends_.reset();
    phase_ = Phase::delivering;
    lease_->write(SessionLease::Content::state);
}

StoredSession ShareSlot::snapshot() {
    StoredSession state;
    state.terms.is_connected = phase_ < Phase::storing;
    state.delivery.cursors = reader_.positions();
    for (TopicOffsets& topic : state.delivery.cursors) {
        for (const auto& [place, is_returned] : unsettled_) {
            if (place.tag != topic.tag || place.partition >= topic.offsets.size()) continue;
            topic.offsets[place.partition] = std::min(topic.offsets[place.partition], place.offset);
        }
    }
    has_changed_ = false;
    stored_progress_ = reader_.progress();
    return state;
}

bool ShareSlot::offer(const MqttMessage& message, const RecordPlace& place, bool /*is_backlog*/) {
    if (slot_of_offset(place.offset) != slot_ || !matches(filter_, message.topic)) return true;
    if (message.is_expired(context_.wall_ms())) return true;
    if (phase_ != Phase::delivering || returned_ > 0 || unsettled_.size() >= kMaxUnsettled) return false;
    const auto outcome = directory_.offer(share_, message, {number(), place});
    if (outcome == ShareMember::Outcome::refused) {
        wait();
        return false;
    }
    if (outcome == ShareMember::Outcome::unacknowledged) unsettled_.push_back({place, false});
    has_changed_ = true;
    return true;
}

void ShareSlot::on_settled(const RecordPlace& place, bool is_acknowledged) {
    const auto found = std::ranges::find(unsettled_, place, &Unsettled::place);
    if (found == unsettled_.end()) return;
    if (is_acknowledged) {
        unsettled_.erase(found);
    } else {
        found->is_returned = true;
        ++returned_;
    }
    has_changed_ = true;
    wake();
}

// Returns true if none is left.
bool ShareSlot::deliver_returned() {
    while (returned_ > 0) {
        const auto first = std::ranges::find(unsettled_, true, &Unsettled::is_returned);
        const RecordPlace place = first->place;
        auto outcome = ShareMember::Outcome::done;
        if (place.tag == place.feed->tag() && !place.feed->has_lost(place.partition, place.offset)) {
            const RecordChunk* chunk = place.feed->chunk_at(place.partition, place.offset, number());
            if (chunk == nullptr) return false;
            const auto records = chunk->records_from(place.offset);
            if (!records.empty() && records.front().offset == place.offset) {
                outcome = directory_.offer(share_, records.front().message, {number(), place});
            }
        }
        if (outcome == ShareMember::Outcome::refused) {
            wait();
            return false;
        }
        first->is_returned = false;
        --returned_;
        if (outcome == ShareMember::Outcome::done) unsettled_.erase(first);
    }
    return true;
}

}  // namespace sedge::gateway::mqtt
