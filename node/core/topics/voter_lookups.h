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
#include "node/core/log/catalogue.h"

namespace sedge::node {

class VoterLookups final : public Part {
  public:
    // `newest` is nullptr if no majority has answered.
    using OnValue = std::function<void(Now, const RegisterValue* newest)>;
    using OnTopic = std::function<void(Now, Status)>;

    VoterLookups(const Catalogue& catalogue, Cluster& cluster) : catalogue_(catalogue), cluster_(cluster) {}

    // `then` may run within the call.
    void look_up(Now now, const RegisterKey& key, OnValue then);
    // Tells a topic that is gone from one that is only late. ok: the catalogue has the topic, with all its partitions.
    // unknown_topic: the mesh has no such topic. Any other error is retriable.
    void confirm_topic(Now now, std::string name, OnTopic then);

    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    struct Lookup {
        OnValue then;
        std::uint64_t deadline_ms = 0;
        bool is_over = false;
    };

    void finish(Now now, Lookup& lookup, const RegisterValue* newest);
    Status compare_topic(const std::string& name, const RegisterValue& newest) const;

    const Catalogue& catalogue_;
    Cluster& cluster_;
    std::deque<std::shared_ptr<Lookup>> lookups_;  // the oldest first
};

// `what` completes "cannot tell".
Status no_answer_from_voters(const std::string& what);

}  // namespace sedge::node
