// Watches the sessions that this node has let go while their publishes were still queued. Pure.
//
// If such a client turns up at another node, the queues must treat its records as they treat those of a takeover.
#pragma once

#include <deque>
#include <string>

#include "node/gateway/mqtt/store/publish_queue.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class OrphanWatch {
  public:
    OrphanWatch(EngineContext& context, SessionTable& table, PublishQueues& queues)
        : context_(context), table_(table), queues_(queues) {}

    void add(TaskNumber task, std::string id, SessionBallot ballot);
    // Before the queues' poll.
    void poll();

  private:
    struct Orphan {
        TaskNumber task = 0;  // 0 once the queues know
        std::string id;
        SessionBallot ballot;
        std::uint64_t since_ms = 0;
    };

    bool has_moved(const Orphan& orphan) const;

    EngineContext& context_;
    SessionTable& table_;
    PublishQueues& queues_;
    std::deque<Orphan> orphans_;  // the oldest first
    std::uint64_t checked_position_ = 0;
};

}  // namespace sedge::gateway::mqtt
