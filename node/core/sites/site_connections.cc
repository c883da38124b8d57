#include "node/core/sites/site_connections.h"

namespace sedge::node {
namespace {

constexpr std::size_t kConnectionsPerSite = 8;

}  // namespace

const SiteConnections::Caller& SiteConnections::caller_of(const ConnectionId& connection) const {
    const auto found = sites_.find(connection);
    return found == sites_.end() ? unknown_ : found->second;
}

void SiteConnections::add(const ConnectionId& connection, const Caller& caller) {
    if (!sites_.insert_or_assign(connection, caller).second) return;
    std::deque<ConnectionId>& own = by_site_[caller.site];
    own.push_back(connection);
    for (; own.size() > kConnectionsPerSite; own.pop_front()) sites_.erase(own.front());
}

void SiteConnections::forget(const std::string& site) {
    for (const ConnectionId& each : by_site_[site]) sites_.erase(each);
    by_site_.erase(site);
}

}  // namespace sedge::node
