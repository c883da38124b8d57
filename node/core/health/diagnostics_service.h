// Serves `diagnostics`: forwards a request for another node, and holds one for this node until the I/O layer has
// supplied the texts. The core itself knows neither the configuration nor the log.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "node/core/requests/forwarding/forwarder.h"

namespace sedge::node {

class DiagnosticsService {
  public:
    static constexpr std::size_t kMaxWaiting = 8;

    DiagnosticsService(const BrokerOptions& options, Responder& responder, const Cluster& cluster, Forwarder& forwarder)
        : options_(options), responder_(responder), cluster_(cluster), forwarder_(forwarder) {}

    // Requires a DiagnosticsRequest that the Authorizer has admitted.
    void on_request(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    bool has_waiting() const { return !waiting_.empty(); }
    // Responds to all waiting requests.
    void on_texts(std::vector<std::pair<std::string, std::string>> files);

  private:
    Status forward(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);

    const BrokerOptions& options_;
    Responder& responder_;
    const Cluster& cluster_;
    Forwarder& forwarder_;

    std::vector<std::pair<ConnectionId, std::uint64_t>> waiting_;  // with the correlation id
};

}  // namespace sedge::node
