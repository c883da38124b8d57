// Routes the completion of a journal write to the parts that wait for it.
#pragma once

#include "node/core/cluster/acceptor_store.h"
#include "node/core/replication/replica_manager.h"

namespace sedge::node {

class WriteCompletion final : public WriteListener {
  public:
    WriteCompletion(Catalogue& catalogue, AcceptorStore& acceptor, DiskHistory& disks, ReplicaManager& replicas,
                    HighWatermarkListener& high_watermark);

    void on_log_durable(Now now, const WrittenEnd& written) override;
    void on_milestone(Milestone milestone) override;
    void on_acceptor_reply(Now now, const AcceptorMessage& reply) override { acceptor_.send(now, reply); }
    void on_log_acknowledged(Now now, const PartitionId& partition) override;
    void on_nearly_full(Now now) override { replicas_.on_nearly_full(now); }

  private:
    Catalogue& catalogue_;
    AcceptorStore& acceptor_;
    DiskHistory& disks_;
    ReplicaManager& replicas_;
    HighWatermarkListener& high_watermark_;
};

}  // namespace sedge::node
