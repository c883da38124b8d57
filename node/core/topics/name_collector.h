// Begins a round of forgetting (consensus/forgetting.h) when enough registers belong to deleted topics, removed users
// or old keys. A round rewrites every living register, so it waits until as many are dead: its cost per deletion is
// then constant. Of all nodes only the living one with the lowest id begins rounds.
#pragma once

#include <array>
#include <cstdint>

#include "node/core/access/user_forgetting.h"
#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/log/catalogue.h"

namespace sedge::node {

class NameCollector final : public Part {
  public:
    NameCollector(const CoreContext& context, Cluster& cluster)
        : options_(context.options), lifecycle_(context.lifecycle), catalogue_(context.catalogue), cluster_(cluster) {}

    // Call it after VoterManager::review(), because a change of the voters is more urgent.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return has_work() ? next_review_ms_ : UINT64_MAX; }

  private:
    // Differs whenever the number of dead registers may.
    using Stamp = std::array<std::uint64_t, 5>;

    Stamp stamp() const;
    bool has_work() const { return reviewed_ != stamp() || cluster_.registers().voters().is_forgetting(); }
    bool is_responsible() const;
    bool is_round_worthwhile(const DeadUserRegisters& of_users) const;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    Stamp reviewed_{};
    std::uint64_t next_review_ms_ = 0;
};

}  // namespace sedge::node
