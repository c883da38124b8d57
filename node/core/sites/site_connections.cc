#include "node/core/sites/site_connections.h"

#include <algorithm>

namespace sedge::node {
namespace {

constexpr std::size_t kConnectionsPerSite = 8, kSourcesPerConnection = 8;
constexpr std::uint64_t kFirstCopyMs = 2'000;  // then a new link has a cursor

}  // namespace

std::string_view SiteConnections::site_of(const ConnectionId& connection) const {
    const auto found = sites_.find(connection);
    return found == sites_.end() ? std::string_view() : found->second;
}

void SiteConnections::add(const ConnectionId& connection, const std::string& site) {
    unnamed_.erase(connection);
    if (!sites_.insert_or_assign(connection, site).second) return;
    std::deque<ConnectionId>& own = by_site_[site];
    own.push_back(connection);
    for (; own.size() > kConnectionsPerSite; own.pop_front()) sites_.erase(own.front());
}

void SiteConnections::forget(const std::string& site) {
    for (const ConnectionId& each : by_site_[site]) sites_.erase(each);
    by_site_.erase(site);
}

void SiteConnections::on_request(Now now, const ConnectionId& from, const RequestBody& request) {
    const auto* history = std::get_if<OriginHistoryRequest>(&request);
    if (history != nullptr && !history->sources.empty() && check_topic_name(history->topic).ok() &&
        unnamed_.count(from) < kSourcesPerConnection) {
        if (unnamed_.size() >= limits::kMaxSites) unnamed_.erase(unnamed_.begin());
        unnamed_.emplace(from, Unnamed{std::string(history->topic), history->partition, history->sources.front()});
    }
    for (auto [each, end] = unnamed_.equal_range(from); each != end; ++each) {
        each->second.is_due = true;
        due_ms_ = std::min(due_ms_, now.monotonic_ms + kFirstCopyMs);
    }
}

void SiteConnections::on_tick(Now now) {
    if (now.monotonic_ms < due_ms_) return;
    due_ms_ = UINT64_MAX;
    for (auto& entry : unnamed_) {
        Unnamed& each = entry.second;
        if (!each.is_due) continue;
        each.is_due = false;
        const auto on_response = [this, from = entry.first, source = each.source](
                                     Now later, const ResponseBody& response, const auto& /*batches*/) {
            const auto* cursors = std::get_if<OriginCursorsResponse>(&response);
            if (cursors == nullptr) return;
            for (const OriginInfo& origin : cursors->origins) {
                if (source_tag(origin.topic_id, origin.partition) == source && unnamed_.erase(from) != 0)
                    on_found_(later, from, origin.mesh_id);
            }
        };
        requests_.ask(OriginCursorsRequest{each.topic, each.partition}, on_response);
    }
}

}  // namespace sedge::node
