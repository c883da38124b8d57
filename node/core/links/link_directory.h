// The links as this node knows them. Every node stores the value that it applies, so that after a restart it runs the
// links and holds their records without reaching a peer.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/cluster/stored_register.h"
#include "node/core/links/link_register.h"

namespace sedge::node {

class LinkDirectory {
  public:
    // A node that reaches no majority never finishes its startup. After this time it goes by the links that it has.
    static constexpr std::uint64_t kLearnLinksMs = 30'000;

    LinkDirectory(const Lifecycle& lifecycle, Cluster& cluster)
        : lifecycle_(lifecycle), stored_(cluster, kLinksKey, encode_link_register({.revision = 1})) {}

    // Restores the links from the acceptor's state. Call it after Cluster::start(), and after a forced quorum.
    void start(Now now);
    void on_register(ByteView value);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const { return stored_.next_tick_ms(); }

    const LinkRegister& value() const { return value_; }
    const std::vector<StoredLink>& all() const { return value_.links; }
    // Changes whenever value() may have.
    std::uint64_t version() const { return version_; }
    // False while this node may have yet to learn of a link that was created in its absence.
    bool is_current() const { return lifecycle_.knows_all_topics() || has_waited_; }

  private:
    void apply(ByteView value);

    const Lifecycle& lifecycle_;
    StoredRegister stored_;
    LinkRegister value_;
    std::uint64_t version_ = 0;
    bool has_waited_ = false;
};

}  // namespace sedge::node
