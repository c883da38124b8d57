#include "node/gateway/session/group/group_session.h"

#include <algorithm>
#include <set>
#include <utility>

namespace sedge::gateway {
namespace {

// Each commit is a synced write, and a crash repeats the records since the last one.
constexpr std::uint64_t kCommitIntervalMs = 200;
// How long a handover waits for acknowledgements and their commit.
constexpr std::uint64_t kHandoverMs = 2'000;

}  // namespace

GroupSession::GroupSession(RequestChannel& channel, GroupMembership::Options options, StartAt start,
                           MemoryShare* memory)
    : consumer_(channel, {.topic = options.topic, .start = start, .filter = options.filter, .memory = memory},
                [this](const TopicLayout& layout) { on_topic(layout); }),
      membership_(channel, std::move(options)),
      describe_call_(channel),
      commit_call_(channel) {}

// Deleting a topic also deletes its committed offsets.
void GroupSession::on_topic(const TopicLayout& layout) {
    has_topic_ = true;
    has_committed_start_ = false;
    commit_call_.cancel();
    committed_.clear();
    // The pending assignment may have the offsets of a deleted topic, so only the repeated one is adopted.
    if (handover_ && !handover_->is_leave) release_partitions();
    membership_.repeat_assignment();
    describe_call_.cancel();
    unchecked_partitions_ = layout.partitions;
}

std::uint64_t GroupSession::describe_if_due(std::uint64_t now_ms) {
    if (unchecked_partitions_ == 0 || describe_call_.is_pending()) return kNeverMs;
    if (now_ms < describe_retry_.due_ms()) return describe_retry_.due_ms();
    describe_call_.start(DescribeGroupRequest{membership_.options().group},
                         [this](const Reply& reply) { on_group(reply); });
    return kNeverMs;
}

void GroupSession::on_group(const Reply& reply) {
    const GroupMembership::Options& options = membership_.options();
    if (is_retriable(reply.status().code))
        return describe_retry_.on_failure(reply.now_ms, "group '" + options.group + "': " + reply.status().message);
    describe_retry_.on_success();
    const std::uint32_t partitions = std::exchange(unchecked_partitions_, 0);
    const auto* group = std::get_if<DescribeGroupResponse>(&reply.body);
    if (group == nullptr) return;
    const auto committed = std::ranges::count(group->offsets, options.topic, &CommittedOffset::topic);
    if (std::cmp_greater_equal(committed, partitions)) has_committed_start_ = true;
}

void GroupSession::acknowledge(const RecordTicket& ticket) {
    consumer_.acknowledge(ticket);
    has_progressed_ = true;
}

std::uint64_t GroupSession::poll(std::uint64_t now_ms) {
    if (!handover_) {
        if (wants_membership()) {
            if (!membership_.is_joined()) consumer_.refresh_topic();
            membership_.join();
            if (membership_.new_assignment() != nullptr && !consumer_.is_refreshing_topic()) {
                begin_handover(now_ms, false);
            }
        } else if (membership_.is_joined()) {
            begin_handover(now_ms, true);
        }
    }
    std::uint64_t handover_ms = handover_ ? handover_->deadline_ms : kNeverMs;
    if (handover_ && is_handover_done(now_ms)) {
        finish_handover();
        handover_ms = now_ms;  // another one may be due
    }
    return std::min({handover_ms, describe_if_due(now_ms), commit_if_due(now_ms), membership_.poll(now_ms),
                     consumer_.poll(now_ms)});
}

// --- Gaining and losing partitions ---

bool GroupSession::wants_membership() {
    if (is_stopping_ || !has_topic_) return false;
    if (!has_committed_start_) {
        const auto assigned = consumer_.assignment();
        const auto has_offset = [this](PartitionIndex each) { return committed_.contains(each); };
        has_committed_start_ = !assigned.empty() && std::ranges::all_of(assigned, has_offset);
    }
    return is_active_ || (!has_committed_start_ && unchecked_partitions_ == 0);
}

void GroupSession::begin_handover(std::uint64_t now_ms, bool is_leave) {
    std::set<PartitionIndex> kept;
    if (!is_leave) {
        for (const OwnedPartition& each : *membership_.new_assignment()) kept.insert(each.partition);
    }
    std::vector<PartitionIndex> lost = consumer_.assignment();
    std::erase_if(lost, [&](PartitionIndex each) { return kept.contains(each); });
    for (const PartitionIndex each : lost) consumer_.pause(each);
    if (!lost.empty() && commit_call_.is_pending()) {  // it may linger
        commit_call_.cancel();
        has_progressed_ = true;
    }
    handover_ = Handover{std::move(lost), now_ms + kHandoverMs, is_leave};
}

bool GroupSession::is_handing_over(PartitionIndex partition) const {
    return handover_ && std::ranges::binary_search(handover_->partitions, partition);
}

void GroupSession::prolong_handover(std::uint64_t now_ms) {
    if (handover_) handover_->deadline_ms = now_ms + kHandoverMs;
}

bool GroupSession::is_handover_done(std::uint64_t now_ms) const {
    if (now_ms >= handover_->deadline_ms || membership_.epoch() == 0) return true;
    return std::ranges::all_of(handover_->partitions, [this](PartitionIndex each) {
        const auto progress = consumer_.progress(each);
        return !progress || (progress->unacknowledged_records == 0 && is_committed(each));
    });
}

// Ends the handover.
void GroupSession::release_partitions() {
    const Handover handover = *std::exchange(handover_, std::nullopt);
    if (!handover.partitions.empty()) {
        commit_call_.cancel();
        commit_retry_.on_success();
        has_progressed_ = true;
    }
    for (const PartitionIndex each : handover.partitions) {
        consumer_.unassign(each);
        committed_.erase(each);
    }
}

void GroupSession::finish_handover() {
    const bool is_leave = handover_->is_leave;
    release_partitions();
    if (is_leave) return membership_.leave();
    for (const OwnedPartition& each : *membership_.new_assignment()) {
        consumer_.assign(each.partition, each.committed);
        if (each.committed) committed_.try_emplace(each.partition, *each.committed);
    }
    membership_.confirm();
}

// --- Commits ---

bool GroupSession::is_committed(PartitionIndex partition) const {
    const auto progress = consumer_.progress(partition);
    const auto committed = committed_.find(partition);
    return !progress || (committed != committed_.end() && committed->second.next == progress->acknowledged.next);
}

std::uint64_t GroupSession::commit_if_due(std::uint64_t now_ms) {
    if (std::exchange(seen_generation_, consumer_.generation()) != consumer_.generation()) has_progressed_ = true;
    if (!has_progressed_ || commit_call_.is_pending() || membership_.epoch() == 0) return kNeverMs;
    // The records of a burst share their commit.
    if (has_committed_start_ && now_ms >= next_commit_ms_ + 2 * kCommitIntervalMs)
        next_commit_ms_ = now_ms + kCommitIntervalMs / 2;
    const std::uint64_t due_ms = std::max(commit_retry_.due_ms(), handover_ ? 0 : next_commit_ms_);
    if (now_ms < due_ms) return due_ms;
    has_progressed_ = false;
    const GroupMembership::Options& options = membership_.options();
    CommitOffsetsRequest request{options.group, options.member, membership_.epoch(), {}};
    for (const PartitionIndex each : consumer_.assignment()) {
        if (is_committed(each)) continue;
        const ReadPosition position = consumer_.progress(each)->acknowledged;
        request.offsets.push_back({options.topic, each, position.next, position.last_epoch});
        const auto committed = committed_.find(each);
        if (committed != committed_.end() && position.next < committed->second.next) request.rewind = true;
    }
    if (request.offsets.empty()) {
        commit_retry_.on_success();
        return kNeverMs;
    }
    next_commit_ms_ = now_ms + kCommitIntervalMs;
    RequestStamp stamp;
    if (handover_ || !has_committed_start_) stamp.linger_ms = 0;
    commit_call_.start(
        request, [this, offsets = request.offsets](const Reply& reply) { on_commit(reply, offsets); }, {}, stamp);
    return kNeverMs;
}

// A heartbeat reports what to do after `unknown_member` and `not_assigned`.
void GroupSession::on_commit(const Reply& reply, const std::vector<GroupOffset>& offsets) {
    if (const ErrorResponse* error = reply.error()) {
        has_progressed_ = true;
        return commit_retry_.on_failure(
            reply.now_ms, "group '" + membership_.options().group + "' cannot commit: " + error->status.message);
    }
    commit_retry_.on_success();
    for (const GroupOffset& each : offsets) committed_[each.partition] = {each.offset, each.last_epoch};
}

std::optional<Stall> GroupSession::stall() const {
    std::optional<Stall> oldest = consumer_.stall();
    keep_oldest(oldest, membership_.stall());
    keep_oldest(oldest, describe_retry_.stall());
    keep_oldest(oldest, commit_retry_.stall());
    return oldest;
}

}  // namespace sedge::gateway
