// Sends join requests. A starting node uses them to learn what its peers know of it, and an isolated node to find its
// mesh again.
#pragma once

#include <string>

#include "node/core/startup/check_in.h"
#include "node/core/startup/disk_history.h"

namespace sedge::node {

class JoinRequester {
  public:
    JoinRequester(const BrokerOptions& options, const Cluster& cluster, PeerSender& peers, const DiskHistory& disks)
        : options_(options), cluster_(cluster), peers_(peers), disks_(disks) {}

    // The address of another incarnation of this node. It gets requests too, in case that incarnation still runs.
    const std::string& other_address() const { return other_address_; }
    void set_other_address(std::string address) { other_address_ = std::move(address); }

    // Sends to all members and all configured addresses. `check_in` is null outside of the stage `checking`.
    // `only_new`: skip the addresses that this check-in has sent to before.
    void send_to_all(Now now, CheckIn* check_in, bool only_new);
    // If `node` is 0, any node at the address responds, and lists all members.
    void send(const std::string& address, NodeId node, const CheckIn* check_in);

  private:
    const BrokerOptions& options_;
    const Cluster& cluster_;
    PeerSender& peers_;
    const DiskHistory& disks_;
    std::string other_address_;
};

}  // namespace sedge::node
