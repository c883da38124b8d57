// Answers the repair requests of other replicas from this node's disk, see log_repair.h. Any replica answers, in the
// ISR or not, and also one whose log is damaged elsewhere.
//
// A request gets no reply while this node cannot tell what it has. The requester takes that for "try again", and only
// an explicit reply for "this replica does not have the records".
#pragma once

#include <cstdint>
#include <map>

#include "node/core/log/partition_register.h"
#include "node/core/replication/node_context.h"
#include "node/core/replication/repair/repair_messages.h"

namespace sedge::node {

class RepairSource {
  public:
    static constexpr std::size_t kMaxReads = 8;
    static constexpr std::size_t kReadBytes = 512u << 10;

    RepairSource(Catalogue& catalogue, NodeContext& node) : catalogue_(catalogue), node_(node) {}

    void on_request(NodeId from, const RepairRequest& request);
    // False if the read is not for a repair request.
    bool on_read(Now now, std::uint64_t read_id, ReadResult& result);

  private:
    struct Read {
        NodeId requester;
        RepairRequest request;  // narrowed to what is read
        LogId log;
        Epoch role_epoch;
    };

    void copy(NodeId from, RepairRequest request, const Partition& partition);
    void digest(NodeId from, RepairRequest request, const Partition& partition);
    void verify(NodeId from, RepairRequest request, Partition& partition);
    void read(NodeId from, const RepairRequest& request, const Partition& partition);
    void reply(NodeId to, const RepairReply& reply, std::vector<SharedBytes> batches = {});

    Catalogue& catalogue_;
    NodeContext& node_;
    std::map<std::uint64_t, Read> reads_;  // by read id
};

}  // namespace sedge::node
