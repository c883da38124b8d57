// What is known about the past of disks: how far this node's journal is synced, how far the peers' journals were seen
// to be (DiskMarks), and whether the machine has restarted since this node last ran. Stores all of it in the journal.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/cluster/voter_manager.h"
#include "node/core/journal/write_queue.h"
#include "node/core/startup/node_life.h"

namespace sedge::node {

class DiskHistory final : public AcceptorHistory {
  public:
    DiskHistory(const BrokerOptions& options, const Cluster& cluster, WriteQueue& writes)
        : options_(options), cluster_(cluster), writes_(writes) {}

    // --- Before start ---
    void reset() { marks_ = {}; }
    // False if the payload does not decode.
    bool restore_marks(ByteView payload) { return marks_.restore(payload); }
    bool restore_machine_boot(ByteView payload);
    void on_batch_restored() { ended_cleanly_ = false; }
    // Damage may have taken votes of this node.
    void on_votes_lost() { marks_.note_lost_votes(); }

    // --- This disk ---
    // See Broker::on_synced().
    void on_synced(std::uint64_t commit);
    DiskMark own_mark() const;
    bool has_lost_votes() const { return marks_.has_lost_votes(); }
    // True if the machine has restarted without a clean shutdown, so that writes without a sync may be gone.
    bool may_have_lost_unsynced_writes() const;
    // own_mark() stands still from begin_fencing() until the end of fencing is stored.
    void begin_fencing() { marks_.ask(synced_); }
    void end_fencing(Now now);
    // Milestone::fencing_stored was reached.
    void on_fencing_stored() { marks_.on_told_stored(); }

    // --- All disks ---
    void hear(NodeId node, const DiskMark& mark) { marks_.hear(node, mark); }
    // See DiskMarks::hear_admitted().
    void hear_admitted(NodeId node, std::uint64_t nonce, const DiskMark& mark) {
        marks_.hear_admitted(node, nonce, mark);
    }
    // The newest commit that was reported for the disk; 0 if none was.
    std::uint64_t most_heard(AcceptorId disk) const { return marks_.most(disk); }
    std::optional<NodeId> node_of(AcceptorId id) const override { return marks_.node_of(id); }

    // --- The journal ---
    // Stores changed marks now and then, but only in a write that happens anyway, so that an idle mesh stays idle.
    void store_marks(Now now);
    void store_clean_shutdown(Now now);
    void append_checkpoint();

  private:
    void append_marks(SharedBytes encoded);

    const BrokerOptions& options_;
    const Cluster& cluster_;
    WriteQueue& writes_;
    DiskMarks marks_;
    std::uint64_t synced_ = 0;  // the newest commit of this disk
    std::uint64_t next_store_ms_ = 0;
    // Of the previous incarnation, as the journal has it. A clean shutdown leaves everything synced.
    std::uint64_t machine_boot_ = 0;
    bool ended_cleanly_ = false;
};

}  // namespace sedge::node
