// The coordinator's responses, delayed until they are safe to send.
//
// A response leaves only when the groups' log is committed up to where it ended when the response was made, and this
// node has proved that it still led the log afterwards. Responses leave in the order in which they were made.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "node/core/groups/group_coordinator.h"
#include "node/core/peer/responder.h"

namespace sedge::node {

class GroupResponses {
  public:
    explicit GroupResponses(Responder& responder) : responder_(responder) {}

    // `round`: see ReplicaManager::next_round().
    void add(Now now, GroupCoordinator::Reply reply, Offset log_end, std::uint64_t round);
    // Sends the responses that are safe now, and an error in place of those that are overdue.
    void release(Now now, Offset high_watermark, std::uint64_t confirmed_round);
    void reject_all(const Status& status);

    bool empty() const { return delayed_.empty(); }
    // True while no further request may be admitted.
    bool is_full() const;
    // When the oldest response was added, and when it becomes overdue.
    std::optional<std::uint64_t> oldest_ms() const;
    std::uint64_t next_deadline_ms() const;

  private:
    struct Delayed {
        GroupCoordinator::Asker to;
        Status error;
        Buffer encoded;  // the response, if `error` is ok
        Offset log_end;
        std::uint64_t round = 0;
        std::uint64_t since_ms = 0;

        std::size_t bytes() const { return sizeof *this + error.message.size() + encoded.size(); }
    };

    Responder& responder_;
    std::deque<Delayed> delayed_;
    std::size_t bytes_ = 0;
};

}  // namespace sedge::node
