// A hub's view of its sites: which site a request is from, the requests about sites, and their health and metrics.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "node/core/api/metric.h"
#include "node/core/base/core_context.h"
#include "node/core/cluster/register_editor.h"
#include "node/core/losses/losses.h"
#include "node/core/report/limit_listener.h"
#include "node/core/sites/site_connections.h"
#include "node/core/sites/site_keeper.h"
#include "schema/request.h"

namespace sedge::node {

class Sites final : public Part, public ProblemSource {
  public:
    Sites(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
          const VoterManager& voters, const UserDirectory& users, Forwarder& forwarder, LimitListener& limits,
          Losses& losses);

    void on_start(const Startup& startup) override { load(startup.now); }
    // Again after a forced quorum.
    void load(Now now) { keeper_.load(now); }
    void on_register(std::size_t shard, ByteView value) { keeper_.on_register(shard, value); }
    void begin_shutdown(Now now) { keeper_.store(now, SiteTable::Unstored::all); }
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return std::min(keeper_.next_tick_ms(), editor_.next_tick_ms()); }

    // For every request, whether or not it is permitted. False if it has rejected the request.
    bool admit(Now now, const ConnectionId& from, const Request& request) {
        const bool may_be_site = !table_.empty() || std::holds_alternative<HelloRequest>(request.body);
        return !from.is_client() || !may_be_site || hear(now, from, request);
    }
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ReportSiteRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ExpectSitesRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ForgetSiteRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ListSitesRequest& request);

    void add_problems(Now now, std::vector<HealthProblem>& all) const override;
    void add_metrics(std::vector<Metric>& out) const;
    LimitUse limit_use() const;

  private:
    bool hear(Now now, const ConnectionId& from, const Request& request);
    // The sender is a site. Returns its name.
    Result<std::string> introduce(Now now, const ConnectionId& from, std::string_view mesh_id);
    void note_losses(Now now, const std::string& site, const ReportSiteRequest& request);
    std::vector<std::string> warnings_for(Now now, const SiteExpectation& expectation) const;
    void edit(Now now, const ConnectionId& from, std::uint64_t correlation_id, const std::string& name,
              std::function<Status(SiteShard&)> change, std::function<void(Now, SitesResponse&)> complete);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Responder& responder_;
    WriteQueue& writes_;
    Cluster& cluster_;
    const UserDirectory& users_;
    LimitListener& limits_;
    Losses& losses_;
    SiteTable table_;
    SiteKeeper keeper_;
    RegisterEditor editor_;
    SiteConnections connections_;
    Now now_{};  // of the last event
};

}  // namespace sedge::node
