// Serves digest_keys. It reads the topic as a client would, and uses neither the indexes nor the winners, whose faults
// a comparison of two meshes shall find.
#pragma once

#include <memory>

#include "node/core/access/authorizer.h"
#include "node/core/peer/own_requests.h"

namespace sedge::node {

class KeyDigests {
  public:
    KeyDigests(const BrokerOptions& options, Responder& responder, Authorizer& authorizer, OwnRequests& requests)
        : options_(options), responder_(responder), authorizer_(authorizer), requests_(requests) {}

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const DigestKeysRequest& request);

  private:
    struct Scan;
    using Handle = std::shared_ptr<Scan>;

    void on_topic(const Handle& scan, const ResponseBody& response);
    void fetch(const Handle& scan);
    void on_fetched(Now now, const Handle& scan, const ResponseBody& response, const std::vector<SharedBytes>& batches);
    void finish(const Scan& scan, Status status);

    const BrokerOptions& options_;
    Responder& responder_;
    Authorizer& authorizer_;
    OwnRequests& requests_;
    std::size_t scans_ = 0;
};

}  // namespace sedge::node
