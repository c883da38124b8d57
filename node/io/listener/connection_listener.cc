#include "node/io/listener/connection_listener.h"

#include <algorithm>
#include <utility>

#include "node/io/listener/stream_connection.h"

namespace sedge::node {

ConnectionListener::ConnectionListener(const char* thread_name, const ListenerSurroundings& surroundings,
                                       std::size_t max_connections, LimitLog connection_limit)
    : StreamListener(thread_name, surroundings),
      max_connections_(max_connections),
      connection_limit_(connection_limit) {}

void ConnectionListener::on_accepted(StreamSocket socket, std::string_view /*socket_name*/) {
    if (connections_.size() >= max_connections_ && !evict_one()) return;
    const auto connection = make_connection(++last_client_, std::move(socket));
    connections_.emplace(last_client_, connection);
    connection_count_.store(connections_.size(), std::memory_order_relaxed);
    connection->start();
}

bool ConnectionListener::evict_one() {
    connection_limit_.reached(now().monotonic_ms);
    const auto rank = [](const auto& each) { return each.second->eviction_rank(); };
    const auto victim = std::ranges::min_element(connections_, {}, rank);
    if (victim == connections_.end() || rank(*victim) == StreamConnection::kNeverEvicted) return false;
    find(victim->first)->close();
    return true;
}

std::shared_ptr<StreamConnection> ConnectionListener::find(std::uint64_t client) const {
    const auto found = connections_.find(client);
    return found == connections_.end() ? nullptr : found->second;
}

void ConnectionListener::on_closed(std::uint64_t client) {
    connections_.erase(client);
    connection_count_.store(connections_.size(), std::memory_order_relaxed);
    on_connection_gone();
    check_drained();
}

void ConnectionListener::close_hoarding(const StreamConnection& asking) {
    const std::uint64_t now_ms = now().monotonic_ms;
    for (const auto& [client, connection] : Connections(connections_)) {
        if (connection.get() == &asking) continue;
        connection->close_if_hoarding(now_ms);
        if (!connections_.contains(client)) memory().count_disconnect();
    }
}

// --- The event loop's news ---

void ConnectionListener::on_response(std::uint64_t client, Send& response) {
    if (const auto connection = find(client)) connection->on_native_response(response);
}

void ConnectionListener::on_revoked(std::uint64_t client) {
    if (const auto connection = find(client)) connection->on_revoked();
}

void ConnectionListener::on_over_quota(std::uint64_t client) {
    if (const auto connection = find(client)) connection->close();
}

// --- Stopping ---

void ConnectionListener::on_drain() {
    is_draining_ = true;
    for (const auto& [client, connection] : Connections(connections_)) connection->on_stopping();
    check_drained();
}

void ConnectionListener::check_drained() {
    const auto holds_up = [](const auto& each) { return each.second->holds_up_stop(); };
    if (is_draining_ && std::ranges::none_of(connections_, holds_up)) port().report_drained();
}

void ConnectionListener::on_stop() {
    while (!connections_.empty()) find(connections_.begin()->first)->close();
}

}  // namespace sedge::node
