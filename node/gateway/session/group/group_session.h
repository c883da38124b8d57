// Reads one topic as a member of a consumer group, with at-least-once delivery. Pure.
//
// Invariants:
//  - Only acknowledged positions are committed.
//  - Before the session gives up a partition, it waits for the acknowledgements and commits them: a moment, or for
//    as long as its owner prolongs that.
//  - A new group commits its start positions at once, so that it misses no record while it is inactive. An
//    inactive session joins only for that, since it would take partitions from the others.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/session/group/group_membership.h"
#include "node/gateway/session/read/consumer_session.h"

namespace sedge::gateway {

class GroupSession {
  public:
    GroupSession(RequestChannel& channel, GroupMembership::Options options, StartAt start,
                 MemoryShare* memory = nullptr);

    // An inactive session leaves the group, so that other members get its partitions. It starts inactive.
    void set_active(bool is_active) { is_active_ = is_active; }
    // Leaves the group for good.
    void stop() { is_stopping_ = true; }
    bool has_stopped() const { return is_stopping_ && membership_.has_left(); }

    // False while another member may own the partitions.
    bool may_read(std::uint64_t now_ms) const { return membership_.is_valid(now_ms); }
    bool is_handing_over() const { return handover_.has_value(); }
    bool is_handing_over(PartitionIndex partition) const;
    void prolong_handover(std::uint64_t now_ms);

    // See ConsumerSession.
    const ConsumedRecord* next(std::uint64_t now_ms) { return may_read(now_ms) ? consumer_.next() : nullptr; }
    std::uint64_t assignment_version() const { return consumer_.assignment_version(); }
    void give_back_from(const RecordTicket& ticket) { consumer_.give_back_from(ticket); }
    void acknowledge(const RecordTicket& ticket);
    bool awaits_acknowledgement(const RecordTicket& ticket) const { return consumer_.awaits_acknowledgement(ticket); }
    // Call it after the methods above and after responses; returns when to call it at the latest.
    std::uint64_t poll(std::uint64_t now_ms);

    const ConsumerSession::Counters& counters() const { return consumer_.counters(); }
    // The oldest request that is failing.
    std::optional<Stall> stall() const;

  private:
    // Partitions that the session is giving up.
    struct Handover {
        std::vector<PartitionIndex> partitions;  // in ascending order
        std::uint64_t deadline_ms = 0;
        bool is_leave = false;
    };

    void on_topic(const TopicLayout& layout);
    std::uint64_t describe_if_due(std::uint64_t now_ms);
    void on_group(const Reply& reply);
    bool wants_membership();
    void begin_handover(std::uint64_t now_ms, bool is_leave);
    bool is_handover_done(std::uint64_t now_ms) const;
    void finish_handover();
    void release_partitions();
    bool is_committed(PartitionIndex partition) const;
    std::uint64_t commit_if_due(std::uint64_t now_ms);
    void on_commit(const Reply& reply, const std::vector<GroupOffset>& offsets);

    ConsumerSession consumer_;
    GroupMembership membership_;
    RequestChannel::Call describe_call_;
    Retry describe_retry_;
    std::uint32_t unchecked_partitions_ =
        0;  // the topic's, until the session knows whether the group has their offsets
    RequestChannel::Call commit_call_;
    Retry commit_retry_;
    std::map<PartitionIndex, ReadPosition> committed_;
    std::uint64_t next_commit_ms_ = 0;
    std::uint64_t seen_generation_ = 0;
    std::optional<Handover> handover_;
    bool has_topic_ = false;
    bool has_committed_start_ = false;
    bool has_progressed_ = false;  // since the last commit was built
    bool is_active_ = false;
    bool is_stopping_ = false;
};

}  // namespace sedge::gateway
