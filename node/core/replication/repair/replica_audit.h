// Compares the checksums of committed batches with those of the other replicas, as the leader's scrub reads them.
//
// Replication never makes two replicas differ, but a difference would be silent: each copy verifies by itself. The
// audit repairs nothing, because it cannot tell which copy is right. Compacted and lost ranges are not compared.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/replication/node_context.h"
#include "node/core/replication/repair/repair_messages.h"

namespace sedge::node {

// The sum of the hashes of the batches' headers, which hold their offsets, epochs and checksums.
std::uint64_t digest_of_batches(std::span<const SharedBytes> frames);

class ReplicaAudit {
  public:
    struct Difference {
        PartitionId partition;
        NodeId node;
        Offset from, to;  // some batch in this range differs
    };

    ReplicaAudit(Catalogue& catalogue, NodeContext& node, std::uint64_t first_ticket)
        : catalogue_(catalogue), node_(node), next_ticket_(first_ticket) {}

    // The scrub has read these committed batches, the first of which holds `from`.
    void on_scrubbed(std::uint64_t now_ms, const Partition& partition, Offset from,
                     std::span<const SharedBytes> frames);
    // Ignores a reply to another part's request.
    void on_reply(std::uint64_t now_ms, NodeId from, const RepairReply& reply, ByteView digest);
    // Asks again about the differences, which end when the records are replaced or gone.
    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const;

    // At most one for each partition and node.
    std::vector<Difference> differences() const;

  private:
    struct Batch {
        Offset end;
        std::uint64_t digest = 0;
    };
    struct Question {
        PartitionId partition;
        LogId log;
        NodeId node;
        Offset from;
        std::vector<Batch> batches;  // those from `from` on that are not known to be equal
        std::uint64_t due_ms = 0;
        bool differs = false;
    };

    void ask(std::uint64_t now_ms, Question question);
    bool is_comparable(const Question& question) const;

    Catalogue& catalogue_;
    NodeContext& node_;
    std::uint64_t next_ticket_;
    std::map<std::uint64_t, Question> questions_;  // by ticket
};

}  // namespace sedge::node
