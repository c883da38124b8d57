#include "node/io/http/http_listener.h"

#include <algorithm>
#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/gateway/http/http_limits.h"
#include "node/io/config/http_options.h"
#include "node/io/http/http_connection.h"
#include "schema/support/format.h"

namespace sedge::node {
namespace {

namespace http_limits = gateway::http_limits;

constexpr int kHttpBacklog = 128;
// With the reserve of FairShares.
static_assert(http_limits::kMaxApiRequests + 16 < http_limits::kMaxConnections);

const HttpConnection& http_connection_of(const auto& entry) {
    return static_cast<const HttpConnection&>(*entry.second);
}

}  // namespace

HttpListener::HttpListener(const ListenerSurroundings& surroundings, const SnapshotBoard& board)
    : ConnectionListener("sedge-http", surroundings, http_limits::kMaxConnections,
                         {"http_connections", "a new HTTP connection replaces the oldest idle one"}),
      policy_(http_policy_of(surroundings.config, surroundings.node_name)),
      board_(board) {}

Result<StreamListener::Handle> HttpListener::open(const ListenerSurroundings& surroundings,
                                                  const SnapshotBoard& board) {
    auto* const listener = new HttpListener(surroundings, board);
    Handle handle(listener);
    const Status status =
        listener->bind("http", surroundings.config.http_address(), kHttpBacklog, "for HTTP; see --http-listen");
    if (!status.ok()) return status;
    if (surroundings.config.loopback) listener->bind_loopback(kHttpBacklog);
    listener->thread().call([listener] { listener->start_accepting(); });
    return handle;
}

void HttpListener::on_attached(Broker& broker, const std::string& /*mesh_id*/) {
    if (policy_.api != gateway::HttpPolicy::Api::open || policy_.has_keys || policy_.has_client_ca || !is_exposed())
        return;
    broker.on_notes("http", {{HealthKind("http_open"), policy_.node_name,
                              "--http-api open, not secured: everybody who reaches the HTTP port can read, write and "
                              "delete everything"}});
}

std::shared_ptr<StreamConnection> HttpListener::make_connection(std::uint64_t client, StreamSocket socket) {
    return std::make_shared<HttpConnection>(*this, client, std::move(socket));
}

// --- Limits ---

Status HttpListener::check_capacity(const StreamConnection& asking, std::string_view user) {
    if (is_draining()) return {ErrorCode::shutting_down, "the node is stopping; try another one"};
    const std::uint64_t now_ms = now().monotonic_ms;
    if (Status status = board_.check_serving(now_ms); !status.ok()) return status;
    std::uint64_t requests = 0, own = 0;
    for (const auto& each : connections()) {
        const HttpConnection& other = http_connection_of(each);
        if (&other == &asking || !other.has_api_request()) continue;
        ++requests;
        if (other.is_of(user)) ++own;
    }
    const Demand demand{"http_connections", http_limits::kMaxApiRequests, requests};
    const std::uint64_t holder = user.empty() && policy_.has_keys ? FairShares::kExempt : FairShares::user_named(user);
    are_requests_full_ = requests >= demand.limit;
    if (shares_.admits(demand, holder, [own] { return own; })) return {};
    user_over_share_ = shares_.over_share(demand.name);
    ++rejected_requests_;
    request_limit_.reached(now_ms);
    return {ErrorCode::busy, formatted("the node serves {} API requests already; try again", requests)};
}

void HttpListener::count_memory() {
    std::size_t bytes = 0;
    for (const auto& each : connections()) bytes += http_connection_of(each).buffered_bytes();
    memory().set_used(bytes);
}

bool HttpListener::has_memory(const StreamConnection& asking) {
    // The response with a lone record may exceed the limit by itself. One such response passes at a time.
    const auto is_within_limit = [this] {
        count_memory();
        std::size_t largest = 0;
        for (const auto& each : connections()) largest = std::max(largest, http_connection_of(each).buffered_bytes());
        const std::size_t limit = std::min(http_limits::kMaxBufferedBytes, memory().limit_bytes());
        const std::size_t excused = largest - std::min(largest, limit / 2);
        return memory().used_bytes() - excused <= limit;
    };
    if (is_within_limit()) return true;
    memory_limit_.reached(now().monotonic_ms);
    close_hoarding(asking);
    return is_within_limit();
}

// --- Reports ---

void HttpListener::log_failed_handshake(const std::string& address, const std::string& cause) {
    const auto not_logged = handshake_lines_.admit(now().monotonic_ms);
    if (!not_logged) return;
    log_warning("http_refused",
                {{"reason", "tls_handshake"}, {"address", address}, {"detail", cause}, {"not_logged", *not_logged}});
}

void HttpListener::count_response(int status) {
    responses_.at(static_cast<std::size_t>(status / 100 - 2)).fetch_add(1, std::memory_order_relaxed);
}

void HttpListener::add_metrics(std::vector<Metric>& metrics) const {
    add_gauge(metrics, "sedge_http_connections", "Open HTTP connections.", connection_count());
    for (std::size_t i = 0; i < responses_.size(); ++i) {
        metrics.push_back({"sedge_http_responses_total",
                           "HTTP responses, by the class of their status.",
                           true,
                           {{"status", std::to_string(i + 2) + "xx"}},
                           static_cast<double>(responses_[i].load())});
    }
}

void HttpListener::add_limit_uses(std::vector<LimitUse>& uses) const {
    const std::uint64_t most = are_requests_full_ ? http_limits::kMaxApiRequests : max_connections();
    const std::uint64_t used = std::min<std::uint64_t>(connection_count(), most);
    uses.push_back({LimitId::http_connections, used, most, {}, true, rejected_requests_, user_over_share_});
}

}  // namespace sedge::node
