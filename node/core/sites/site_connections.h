// Which site a connection belongs to, where its user does not tell all.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "node/core/api/effects.h"

namespace sedge::node {

class SiteConnections {
  public:
    struct Caller {
        std::string site, mesh_id;
    };

    // Empty if it is not known.
    const Caller& caller_of(const ConnectionId& connection) const;
    // A site's oldest connection gives way to a new one.
    void add(const ConnectionId& connection, const Caller& caller);
    void forget(const std::string& site);

  private:
    std::map<ConnectionId, Caller> sites_;
    std::map<std::string, std::deque<ConnectionId>> by_site_;
    const Caller unknown_{};
};

}  // namespace sedge::node
