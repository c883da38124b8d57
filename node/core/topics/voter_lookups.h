// Asks a majority of the voters for a register's newest value, on behalf of a request that must not act on late gossip.
// Owns the lookups under way. Each ends exactly once: with the value, or at its deadline.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/cluster/register_lookups.h"
#include "node/core/log/catalogue.h"
#include "node/core/peer/responder.h"
#include "node/core/startup/topic_listing.h"

namespace sedge::node {

class VoterLookups final : public Part, public RegisterLookups {
  public:
    using OnTopic = std::function<void(Now, Status)>;

    VoterLookups(const Catalogue& catalogue, Cluster& cluster, Responder& responder, TopicListing& listing)
        : catalogue_(catalogue), cluster_(cluster), responder_(responder), listing_(listing) {}

    void look_up(Now now, const RegisterKey& key, OnValue then) override;
    // Tells a topic that is gone from one that is only late. ok: the catalogue has the topic, with all its partitions.
    // unknown_topic: the mesh has no such topic. Any other error is retriable.
    void confirm_topic(Now now, std::string name, OnTopic then);
    // For a request that names a topic or a partition which the catalogue lacks. It gets `status` once the voters have
    // confirmed the catalogue, and otherwise an error that it may retry.
    void reject_as_missing(Now now, const ConnectionId& to, std::uint64_t correlation_id, Status status);
    TopicListing& listing() { return listing_; }

    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    struct Lookup {
        OnValue then;
        std::uint64_t deadline_ms = 0;
        bool is_over = false;
    };

    struct Rejection {
        ConnectionId to;
        std::uint64_t correlation_id = 0;
        Status status;
        TopicListing::Ticket listed = 0;
        std::uint64_t catalogue_changes = 0, deadline_ms = 0;
    };

    void release_rejections(Now now);
    void finish(Now now, Lookup& lookup, const RegisterValue* newest);
    Status compare_topic(const std::string& name, const RegisterValue& newest) const;

    const Catalogue& catalogue_;
    Cluster& cluster_;
    Responder& responder_;
    TopicListing& listing_;
    std::deque<Rejection> rejections_;
    std::deque<std::shared_ptr<Lookup>> lookups_;  // the oldest first
};

}  // namespace sedge::node
