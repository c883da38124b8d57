// Serves watch_topics, by which an idle link learns that its receiver may have lost records, or that its source has
// other topics. While a client has a watch, its connection costs no other packet.
#pragma once

#include <list>
#include <map>

#include "node/core/access/authorizer.h"
#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/requests/many/fetch_many_service.h"
#include "node/core/topics/topic_describer.h"

namespace sedge::node {

class TopicWatches final : public Part {
  public:
    TopicWatches(const CoreContext& context, Responder& responder, const Cluster& cluster, const Authorizer& authorizer,
                 const TopicDescriber& describer, FetchManyService& fetches)
        : catalogue_(context.catalogue),
          responder_(responder),
          cluster_(cluster),
          authorizer_(authorizer),
          describer_(describer),
          fetches_(fetches) {}

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const WatchTopicsRequest& request);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return has_news() ? 0 : due_ms_; }

  private:
    struct Watch {
        ConnectionId from;
        std::uint64_t correlation_id = 0, deadline_ms = 0;
        WatchTopicsRequest request;
    };

    // A topic that came and went between two looks would leave the state as it was.
    bool has_news() const { return !watches_.empty() && seen_changes_ != catalogue_.changes(); }
    void respond(const Watch& watch);
    std::uint64_t state_of(const Watch& watch);
    std::uint64_t state_of(const Topic& topic);

    const Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    const Authorizer& authorizer_;
    const TopicDescriber& describer_;
    FetchManyService& fetches_;
    std::list<Watch> watches_;
    std::map<TopicId, std::uint64_t> states_;  // within one call, since many sites watch the same topics
    std::uint64_t look_ms_ = 0, due_ms_ = UINT64_MAX, seen_changes_ = 0;
};

}  // namespace sedge::node
