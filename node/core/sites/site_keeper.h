// Keeps a SiteTable current: counts the time in which the hub listens, asks the other nodes whom they have heard, and
// writes the registers. It rests while there are no sites.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "node/core/cluster/stored_register.h"
#include "node/core/journal/write_queue.h"
#include "node/core/requests/forwarding/forwarder.h"
#include "node/core/sites/site_table.h"

namespace sedge::node {

class SiteKeeper final : private QueryListener {
  public:
    SiteKeeper(const Lifecycle& lifecycle, Cluster& cluster, const WriteQueue& writes, Forwarder& forwarder,
               SiteTable& table)
        : lifecycle_(lifecycle), cluster_(cluster), writes_(writes), forwarder_(forwarder), table_(table) {}

    // At the start, and after a forced quorum.
    void load(Now now);
    void on_register(std::size_t shard, ByteView value);
    // False if there was nothing to store, or the node cannot.
    bool store(Now now, SiteTable::Unstored unstored);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const {
        return !table_.has_heard_any() && unconfirmed_.empty() ? UINT64_MAX : due_ms_;
    }

  private:
    struct Peer {
        std::uint64_t start_nonce = 0, version = 0;
        std::uint64_t query = 0, asked_ms = 0;  // of the request that is under way
    };

    void listen(Now now, std::size_t living_peers);
    void ask(Now now, const Member& peer);
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void store_when_due(Now now, bool is_first_node);

    const Lifecycle& lifecycle_;
    Cluster& cluster_;
    const WriteQueue& writes_;
    Forwarder& forwarder_;
    SiteTable& table_;
    std::map<std::size_t, StoredRegister> unconfirmed_;  // by shard
    std::map<NodeId, Peer> peers_;
    std::set<std::size_t> storing_;
    std::size_t living_peers_ = 0;
    std::uint64_t due_ms_ = 0, ticked_ms_ = 0, next_states_ms_ = 0, next_reports_ms_ = 0, next_all_ms_ = 0;
};

}  // namespace sedge::node
