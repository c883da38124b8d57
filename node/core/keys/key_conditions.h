// Checks the conditions of writes against the end of a log, uncommitted records included.
//
// A write that passes is appended in the same step, so no other comes between. A refusal names the key's present value,
// and leaves only once that is committed and this node has proved that it still leads. A write that cannot be decided
// at once is never applied later: its client is told to try again, as soon as that is worthwhile.
#pragma once

#include <cstdint>
#include <list>
#include <optional>

#include "node/core/keys/key_indexes.h"
#include "node/core/log/log_appender.h"
#include "schema/request.h"

namespace sedge::node {

class KeyConditions final : public Part {
  public:
    struct Write {
        const ConnectionId& from;
        std::uint64_t correlation_id;
        const ProduceRequest& request;
        std::optional<ByteView> key;  // absent unless the request is one ordinary record with a key
    };

    KeyConditions(const CoreContext& context, Responder& responder, LogAppender& appender, ReplicaManager& replicas,
                  KeyIndexes& indexes);

    // nullopt if the condition holds. Otherwise the request will be answered, unless this returns an error.
    std::optional<Status> check(Now now, const Write& write, Topic& topic, Partition& partition);
    // Sends the responses that no longer need to wait. Once in each loop iteration.
    void resume(Now now);
    std::uint64_t next_tick_ms() const override { return waiting_.empty() ? UINT64_MAX : waiting_.front().deadline_ms; }

  private:
    struct Waiting {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        PartitionId partition;
        Epoch epoch;
        Offset end;                              // the index must reach it
        std::optional<LastRecord> refused_by{};  // absent: the write is undecided
        std::uint64_t deadline_ms = 0;
    };

    // nullopt once the log ends at the offset or beyond it.
    std::optional<Status> skip_to(Now now, Topic& topic, Partition& partition, Offset offset);
    Status wait(Now now, const Write& write, const Partition& partition, Offset end,
                std::optional<LastRecord> refused_by);
    // False if it must wait longer.
    bool finish(Now now, const Waiting& waiting);
    void refuse(const ConnectionId& from, std::uint64_t correlation_id, Partition& partition,
                std::optional<LastRecord> last);

    const BrokerOptions& options_;
    Catalogue& catalogue_;
    Responder& responder_;
    LogAppender& appender_;
    ReplicaManager& replicas_;
    KeyIndexes& indexes_;

    std::list<Waiting> waiting_;  // by deadline
};

}  // namespace sedge::node
