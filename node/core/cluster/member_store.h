// Keeps the members' names and addresses in the journal, so that a restarted node finds its mesh.
#pragma once

#include <vector>

#include "node/core/cluster/cluster.h"
#include "node/core/journal/write_queue.h"

namespace sedge::node {

class MemberStore {
  public:
    MemberStore(const BrokerOptions& options, const Cluster& cluster, WriteQueue& writes)
        : options_(options), cluster_(cluster), writes_(writes) {}

    // --- Before start ---
    void reset() { stored_.clear(); }
    // False if the payload does not decode.
    bool restore(ByteView payload);
    // The stored members, followed by BrokerOptions::known_members. This node may be among them.
    std::vector<Member> remembered() const;

    // The members as the journal has them.
    const std::vector<Member>& stored() const { return stored_; }
    // Stores the members if an id, a name or an address has changed and the disk has capacity.
    void on_members_changed(Now now);
    void append_checkpoint();

  private:
    const BrokerOptions& options_;
    const Cluster& cluster_;
    WriteQueue& writes_;
    std::vector<Member> stored_;
};

}  // namespace sedge::node
