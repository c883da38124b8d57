// Serves list_zmq_entries: asks the other nodes for their sockets, and joins those with this node's stored entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/core/plain_sockets/zmq_register.h"
#include "node/core/requests/forwarding/forwarder.h"

namespace sedge::node {

class ZmqSurvey final : private QueryListener {
  public:
    static constexpr std::size_t kMaxSurveys = 32;

    ZmqSurvey(const Lifecycle& lifecycle, Responder& responder, const Cluster& cluster, Forwarder& forwarder,
              const ZmqRegister& stored, const std::vector<ZmqEntryInfo>& sockets)
        : lifecycle_(lifecycle),
          responder_(responder),
          cluster_(cluster),
          forwarder_(forwarder),
          stored_(stored),
          sockets_(sockets) {}

    void on_list(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ListZmqEntriesRequest& request);

  private:
    struct Survey {
        ConnectionId client;
        std::uint64_t correlation_id = 0;
        std::size_t awaited = 0;
        std::map<std::string, std::vector<ZmqEntryInfo>> reports{};  // by node
    };

    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void conclude(Survey survey);
    ZmqEntryInfo describe(const StoredEntry& entry, const Survey& survey) const;

    const Lifecycle& lifecycle_;
    Responder& responder_;
    const Cluster& cluster_;
    Forwarder& forwarder_;
    const ZmqRegister& stored_;
    const std::vector<ZmqEntryInfo>& sockets_;
    std::map<std::uint64_t, Survey> surveys_;  // by query
};

}  // namespace sedge::node
