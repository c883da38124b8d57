// Tells the node that runs the links where the partitions of a pushed topic ended when it was deleted. The link may not
// have seen the last records, and could not report them as a gap. Each replica sends what it has, once.
#pragma once

#include "node/core/links/link_assignment.h"
#include "node/core/peer/peer_sender.h"
#include "node/core/topics/topic_listener.h"

namespace sedge::node {

class LastEnds final : public TopicListener {
  public:
    LastEnds(const Cluster& cluster, PeerSender& peers, const LinkDirectory& directory, LinkAssignment& assignment)
        : cluster_(cluster), peers_(peers), directory_(directory), assignment_(assignment) {}

    void on_topic_deleted(Topic& topic) override;
    // False if the payload cannot be decoded.
    bool on_message(ByteView payload);

  private:
    const Cluster& cluster_;
    PeerSender& peers_;
    const LinkDirectory& directory_;
    LinkAssignment& assignment_;
};

}  // namespace sedge::node
