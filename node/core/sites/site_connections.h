// Which site a connection without a user belongs to.
//
// A link of release 0.3 sends no report, and names only a tag of its source. The hub finds the mesh id in the cursor
// with that tag.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "node/core/peer/own_requests.h"

namespace sedge::node {

class SiteConnections {
  public:
    using OnFound = std::function<void(Now, const ConnectionId&, std::string_view mesh_id)>;

    SiteConnections(OwnRequests& requests, OnFound on_found) : requests_(requests), on_found_(std::move(on_found)) {}

    bool has_unnamed() const { return !unnamed_.empty(); }
    // Empty if it is not known.
    std::string_view site_of(const ConnectionId& connection) const;
    // A site's oldest connection gives way to a new one.
    void add(const ConnectionId& connection, const std::string& site);
    void forget(const std::string& site);

    // For the requests of connections whose site is not known.
    void on_request(Now now, const ConnectionId& from, const RequestBody& request);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const { return due_ms_; }

  private:
    struct Unnamed {
        std::string topic;
        PartitionIndex partition;
        std::uint64_t source = 0;
        bool is_due = false;
    };

    OwnRequests& requests_;
    const OnFound on_found_;
    std::map<ConnectionId, std::string> sites_;
    std::map<std::string, std::deque<ConnectionId>> by_site_;
    std::multimap<ConnectionId, Unnamed> unnamed_;
    std::uint64_t due_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
