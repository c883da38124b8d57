// The requests that wait for other nodes. Part of Broker::State.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/core/base/effects.h"
#include "node/core/membership/peer_notes.h"
#include "schema/response.h"

namespace sedge::node {

// A client's request that another node answers.
struct ForwardedRequest {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    NodeId to;
    std::uint64_t deadline_ms = 0;
    std::uint64_t description = 0;  // its answer is for this one of MeshState::descriptions; 0: for the client
    bool waits = false;             // for new records, on its client's account
};

// How far a log reaches, as its leader says.
struct LedLog {
    PartitionIndex partition;
    Offset start, end, high_watermark;
    std::uint64_t bytes = 0;
};

// A client's question about a topic, until the leaders of its partitions have told of their logs.
struct TopicDescriptionWanted {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    TopicId topic;
    std::size_t missing = 0;  // leaders who have not answered
    std::vector<LedLog> logs;
};

// A client's change of a topic, until a majority of the voters has agreed to it.
struct TopicChange {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    std::uint64_t deadline_ms = 0;
    std::shared_ptr<bool> is_over;  // it was answered, one way or the other
    std::uint32_t partitions = 0;   // that it makes
};

// A topic that was made, whose maker waits for its partitions to be led and in sync.
struct MadeTopic {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    TopicId topic;
    std::uint64_t deadline_ms = 0;
    std::size_t ready = 0;  // so many of its first partitions were, and need no second look
};

struct MeshCounters {
    std::uint64_t refused_messages = 0, forwarded = 0;
};

struct MeshState {
    std::map<std::uint64_t, ForwardedRequest> forwarded;  // by ticket
    std::size_t forwarded_waits = 0;                      // how many of them wait for new records
    std::map<std::uint64_t, TopicDescriptionWanted> descriptions;
    std::deque<TopicChange> topic_changes;      // by deadline
    std::vector<MadeTopic> made;
    PeerNotes notes;
    MeshCounters counters;
};

}  // namespace sedge::node
