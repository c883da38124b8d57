// Applies and changes the register of retirements, and shuts removed nodes out.
//
// Every node stores the value that it applies, so that it rejects a removed node after a restart too.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "node/core/cluster/cluster.h"
#include "node/core/peer/peer_sender.h"

namespace sedge::node {

class RetirementKeeper {
  public:
    RetirementKeeper(const BrokerOptions& options, Cluster& cluster, PeerSender& peers, std::vector<Remark>& remarks)
        : options_(options), cluster_(cluster), peers_(peers), remarks_(remarks) {}

    // Call it after Cluster::start().
    void start(Now now);
    void on_register(Now now, ByteView value);
    // True if the sender is a removed node, whose message must be dropped. It is told so, if it has named its address.
    bool reject_if_removed(const PeerEnvelope& envelope);

    const Retirements& value() const { return cluster_.membership().retirements(); }
    // When this node learned value().
    std::uint64_t learned_ms() const { return learned_ms_; }
    // Sets the register to `wanted` if it holds `expected`; if the two are equal, it only reads. `then` gets true if
    // the register held `expected`, or holds `wanted` now. It does not run once `*is_over` is true.
    void compare_and_set(Now now, const Retirements& expected, Retirements wanted,
                         const std::shared_ptr<const bool>& is_over, std::function<void(Now, bool)> then);

  private:
    void apply(Now now, Retirements retirements);
    void send_register(NodeId to, const std::string& address);

    const BrokerOptions& options_;
    Cluster& cluster_;
    PeerSender& peers_;
    std::vector<Remark>& remarks_;
    std::uint64_t learned_ms_ = 0;
};

}  // namespace sedge::node
