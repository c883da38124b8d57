#include "node/io/http/http_service.h"

#include <algorithm>
#include <utility>

#include "node/gateway/http_api/http_limits.h"
#include "node/io/http/http_connection.h"

namespace sedge::node {

namespace http_limits = gateway::http_limits;

HttpService::HttpService(NetworkThread& thread, gateway::HttpPolicy policy, const HttpSurroundings& surroundings)
    : thread_(thread),
      policy_(std::move(policy)),
      surroundings_(surroundings),
      port_(thread, surroundings.waker, surroundings.quotas, port_hooks()),
      passwords_(thread) {}

ThreadedPort::Hooks HttpService::port_hooks() {
    ThreadedPort::Hooks hooks;
    hooks.on_response = [this](std::uint64_t number, Send& response) {
        if (const auto connection = find(number)) connection->on_native_response(response);
    };
    hooks.on_revoked = [this](std::uint64_t number) {
        if (const auto connection = find(number)) connection->on_revoked();
    };
    hooks.on_over_quota = [this](std::uint64_t number) {
        if (const auto connection = find(number)) connection->close();
    };
    hooks.on_drain = [this] { begin_drain(); };
    return hooks;
}

// --- Connections ---

void HttpService::start(int listening_fd) {
    acceptor_ = std::make_shared<SocketAcceptor>(thread_.context(), listening_fd);
    acceptor_->start([this](StreamSocket socket) { on_accepted(std::move(socket)); });
}

void HttpService::stop() {
    std::exchange(acceptor_, nullptr)->close();
    while (!connections_.empty()) find(connections_.begin()->first)->close();
    passwords_.stop();
}

void HttpService::on_accepted(StreamSocket socket) {
    static_assert(http_limits::kMaxApiRequests < http_limits::kMaxConnections);
    if (connections_.size() >= http_limits::kMaxConnections) {
        connection_limit_.reached(now().monotonic_ms);
        const auto rank = [](const auto& each) {
            return std::pair(each.second->has_api_request(), each.second->active_ms());
        };
        find(std::ranges::min_element(connections_, {}, rank)->first)->close();
    }
    const auto connection = std::make_shared<HttpConnection>(*this, ++last_number_, std::move(socket));
    connections_.emplace(last_number_, connection);
    connection_count_.store(connections_.size(), std::memory_order_relaxed);
    connection->start();
}

std::shared_ptr<HttpConnection> HttpService::find(std::uint64_t number) const {
    const auto found = connections_.find(number);
    return found == connections_.end() ? nullptr : found->second;
}

void HttpService::on_closed(std::uint64_t number) {
    connections_.erase(number);
    connection_count_.store(connections_.size(), std::memory_order_relaxed);
    check_drained();
}

// --- Limits ---

Status HttpService::check_capacity() {
    if (is_draining_) return {ErrorCode::shutting_down, "the node is stopping; try another one"};
    const std::uint64_t now_ms = now().monotonic_ms;
    if (Status status = surroundings_.board.check_serving(now_ms); !status.ok()) return status;
    const auto requests =
        std::ranges::count_if(connections_, [](const auto& each) { return each.second->has_api_request(); });
    if (std::cmp_less(requests, http_limits::kMaxApiRequests)) return {};
    request_limit_.reached(now_ms);
    return {ErrorCode::busy, "the node serves " + std::to_string(requests) + " API requests already; try again"};
}

std::size_t HttpService::buffered_bytes() const {
    std::size_t bytes = 0;
    for (const auto& [number, connection] : connections_) bytes += connection->buffered_bytes();
    return bytes;
}

bool HttpService::has_memory(const HttpConnection& asking) {
    if (buffered_bytes() <= http_limits::kMaxBufferedBytes) return true;
    const std::uint64_t now_ms = now().monotonic_ms;
    memory_limit_.reached(now_ms);
    for (const auto& [number, connection] : std::map(connections_)) {
        if (connection.get() != &asking && connection->is_hoarding(now_ms)) connection->close();
    }
    return buffered_bytes() <= http_limits::kMaxBufferedBytes;
}

// --- Stopping ---

void HttpService::begin_drain() {
    is_draining_ = true;
    for (const auto& [number, connection] : std::map(connections_)) connection->on_stopping();
    check_drained();
}

void HttpService::check_drained() {
    if (!is_draining_) return;
    const auto is_waiting = [](const auto& each) { return each.second->is_waiting_for_node(); };
    if (std::ranges::none_of(connections_, is_waiting)) port_.report_drained();
}

// --- Metrics ---

void HttpService::count_response(int status) {
    responses_.at(static_cast<std::size_t>(status / 100 - 2)).fetch_add(1, std::memory_order_relaxed);
}

void HttpService::add_metrics(std::vector<Metric>& metrics) const {
    add_gauge(metrics, "sedge_http_connections", "Open HTTP connections.", connection_count_.load());
    for (std::size_t i = 0; i < responses_.size(); ++i) {
        metrics.push_back({"sedge_http_responses_total",
                           "HTTP responses, by the class of their status.",
                           true,
                           {{"status", std::to_string(i + 2) + "xx"}},
                           static_cast<double>(responses_[i].load())});
    }
    add_counter(metrics, "sedge_logins_refused_total", "Wrong users or passwords.", passwords_.refusals());
    add_counter(metrics, "sedge_tls_failed_handshakes_total", "TLS handshakes that failed.", failed_handshakes_.load());
}

}  // namespace sedge::node
