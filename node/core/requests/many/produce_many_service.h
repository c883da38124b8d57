// Serves produce_many. Each part becomes a produce request of the same client, which ProduceService stores or Forwarder
// sends to the leader, and the response leaves when the last part has its own.
//
// All parts are handed on in their order before on_request() returns. Pipelined requests therefore reach each partition
// in order, and share journal writes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "node/core/access/authorizer.h"
#include "node/core/peer/responder.h"
#include "node/core/requests/client_facts.h"
#include "node/core/requests/forwarding/forwarder.h"
#include "node/core/requests/forwarding/request_router.h"
#include "node/core/requests/many/part_batches.h"
#include "node/core/requests/produce/produce_service.h"

namespace sedge::node {

class ProduceManyService final : public PartListener {
  public:
    ProduceManyService(Responder& responder, Authorizer& authorizer, const ClientFacts& facts, Forwarder& forwarder,
                       const RequestRouter& router, ProduceService& produce)
        : responder_(responder),
          authorizer_(authorizer),
          facts_(facts),
          forwarder_(forwarder),
          router_(router),
          produce_(produce) {}

    // Requires that the request is a ProduceManyRequest.
    void on_request(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);

    void on_part(std::uint64_t correlation_id, const ResponseBody& response) override;
    void on_encoded_part(Send response) override;

  private:
    struct Gathering {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        ProduceManyResponse response{};
        std::size_t missing_parts = 0;
        std::size_t messages = 0;
        std::size_t charged_bytes = 0;  // on the client's account, for the memory of `response`
    };

    // True if ProduceService has got the part.
    bool hand_on(Now now, const ConnectionId& from, const Request& part, PartMessage& batch,
                 std::string_view direct_label);
    void reject(const ConnectionId& from, std::uint64_t correlation_id, Acks acks, Status status);

    Responder& responder_;
    Authorizer& authorizer_;
    const ClientFacts& facts_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    ProduceService& produce_;

    std::map<std::uint64_t, Gathering> gatherings_;  // by PartId::request
    std::uint64_t next_number_ = 1;
    SharingCredit sharing_;
};

}  // namespace sedge::node
