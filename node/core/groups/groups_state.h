// What a node keeps while it leads the topic of the consumer groups, and so coordinates them. Part of Broker::State.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "node/core/groups/group_coordinator.h"
#include "schema/ids.h"

namespace sedge::node {

// An answer that counts once the log is committed up to `end`, and this node is known to have led it when round `round` began.
struct HeldGroupReply {
    GroupCoordinator::Asker to;
    Status refusal;  // or, if it is ok:
    Buffer answer;
    Offset end;
    std::uint64_t round = 0;
    std::uint64_t since_ms = 0;

    std::size_t bytes() const { return sizeof *this + refusal.message.size() + answer.size(); }
};

struct GroupsState {
    std::unique_ptr<GroupCoordinator> coordinator;
    PartitionId log;                  // that it was made from,
    Epoch epoch;                      // and in which epoch of this node
    bool is_ready = false;            // it has read all of it
    Offset read_to;
    std::uint64_t read_id = 0;        // of the read under way; 0: none
    std::uint64_t read_again_ms = 0;
    std::deque<HeldGroupReply> held;
    std::size_t held_bytes = 0;

    // The log is kept short: a snapshot of everything takes the place of what was before it, once it is committed.
    struct Snapshot {
        Offset begin;
        GroupCoordinator::SnapshotCursor cursor = {};
        std::optional<Offset> end = {};  // once it is whole
    };
    std::optional<Snapshot> snapshot;
    std::size_t snapshot_bytes = 0;   // of the last one
    std::size_t bytes_since = 0;      // of the records behind it
};

namespace group_limits {
inline constexpr std::uint32_t kReplicas = 3;                   // of the topic, if there are so many nodes
inline constexpr std::size_t kRecordBytesIfFull = 15u << 10;    // when the disk is full: enough for a hundred members
inline constexpr std::size_t kEnvelopeBytes = 1u << 10;         // what a record takes at most beside itself
inline constexpr std::size_t kRecordBytes = 512u << 10;         // or an eighth of a segment
inline constexpr std::size_t kHeldBytes = 8u << 20;             // of answers that wait for the disk or for replicas
inline constexpr std::size_t kReadBytes = 1u << 20;
inline constexpr std::uint64_t kReadAgainMs = 100;
inline constexpr std::uint64_t kMakeTopicAgainMs = 1'000;
}  // namespace group_limits

}  // namespace sedge::node
