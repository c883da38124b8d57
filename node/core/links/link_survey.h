// Serves list_links and export_links, and keeps the statuses fresh on the nodes that do not run the links.
//
// Such a node asks the runner for each client, and at a fixed interval for its own health, metrics and retention. It
// responds with its own definitions, so a client sees its change at once even if the runner has yet to learn of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/core/links/link_assignment.h"
#include "node/core/requests/forwarding/forwarder.h"

namespace sedge::node {

class LinkSurvey final : private QueryListener {
  public:
    static constexpr std::uint64_t kIntervalMs = 2'000;
    static constexpr std::uint64_t kPatienceMs = 4'000;  // at least; more on slow networks
    static constexpr std::size_t kMaxQueries = 128;

    LinkSurvey(const BrokerOptions& options, const Lifecycle& lifecycle, Responder& responder, const Cluster& cluster,
               Forwarder& forwarder, const LinkKeyring& keyring, const LinkDirectory& directory, LinkStatuses& statuses,
               const LinkAssignment& assignment);

    void on_list(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ListLinksRequest& request);
    void on_export(Now now, const ConnectionId& from, std::uint64_t correlation_id);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;

  private:
    struct Query {
        std::string link;  // empty: all
        std::optional<ConnectionId> client{};
        std::uint64_t correlation_id = 0;
        // Once it is over:
        NodeId node{};
        std::optional<ListLinksResponse> response{};
    };

    bool must_ask() const { return !directory_.all().empty() && !assignment_.is_runner() && lifecycle_.may_gossip(); }
    Status check_informed(Now now) const;
    void ask(Now now, Query query);
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void conclude(Now now, Query query);
    void respond(const ConnectionId& to, std::uint64_t correlation_id, std::string_view name);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Responder& responder_;
    const Cluster& cluster_;
    Forwarder& forwarder_;
    const LinkKeyring& keyring_;
    const LinkDirectory& directory_;
    LinkStatuses& statuses_;
    const LinkAssignment& assignment_;

    std::map<std::uint64_t, Query> queries_;
    std::vector<Query> finished_;
    std::size_t own_queries_ = 0;  // those without a client
    std::uint64_t next_round_ms_ = 0;
};

}  // namespace sedge::node
