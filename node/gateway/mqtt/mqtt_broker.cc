#include "node/gateway/mqtt/mqtt_broker.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/client/session_host.h"
#include "node/gateway/mqtt/store/deletion_watch.h"

namespace sedge::gateway::mqtt {

struct MqttParts {
    MqttParts(RequestChannel& channel, MqttEnvironment& environment, const MqttOptions& options, std::uint64_t seed)
        : services(channel, environment, options, seed, [this] { return counters(); }) {}

    MqttCounters counters();

    // The session of a connection, for an event that happens now; nullptr if it is closed.
    ClientSession* session_of(ConnectionNumber connection) {
        services.context.read_clock();
        return host.find(connection);
    }

    // Each part may make work for those behind it. Only tasks make work for those before.
    void poll_once() {
        services.mesh.follow_seams();
        mesh_version = services.mesh.version();
        services.table.tail().poll();
        services.placement.poll();
        services.queues.follow_layout();
        services.layout.poll();
        if (std::exchange(routes_version, services.mesh.routes().version()) != routes_version) host.wake_all();
        services.context.tasks.run();
        host.poll();
        services.shares.poll();
        services.figures.poll();
        if (services.context.tasks.has_ready()) return;  // their writes can join the same batches
        services.queues.poll();
        services.writer.poll();
        services.context.is_storing_down = services.queues.is_any_down();
        if (services.relay.has_notes() && !services.queues.holds_relayed()) services.relay.review_notes();
        services.retained.tail().poll();  // the keeper waits for its syncs
        services.retained_logs.poll();
        services.keeper.poll();
        services.sweep.poll();
        services.retained.poll();
        services.feeds.poll();
        services.names.poll();
        services.rights.poll();
        services.owners.poll();
        deletions.poll();
        services.mesh.poll();
        services.table.tail().poll();  // the parts above may have asked for a sync
    }
    bool has_work() const {
        return services.context.tasks.has_ready() || routes_version != services.mesh.routes().version() ||
               mesh_version != services.mesh.version();
    }

    std::uint64_t routes_version = 0, mesh_version = 0;
    SessionServices services;
    SessionHost host{services};
    DeletionWatch deletions{services.context, services.mesh, services.table};
};

MqttBroker::MqttBroker(RequestChannel& channel, MqttEnvironment& environment, MqttOptions options)
    : channel_(channel),
      environment_(environment),
      options_(std::move(options)),
      parts_(std::make_unique<MqttParts>(channel, environment, options_, options_.seed)) {}

MqttBroker::~MqttBroker() = default;

void MqttBroker::on_opened(ConnectionNumber connection) {
    parts_->services.context.read_clock();
    parts_->host.add(connection);
}

void MqttBroker::on_bytes(ConnectionNumber connection, ByteView bytes) {
    if (ClientSession* session = parts_->session_of(connection)) session->on_bytes(bytes);
    parts_->host.limit_input();
}

void MqttBroker::on_login(ConnectionNumber connection, const MqttLogin& login) {
    parts_->services.context.read_clock();
    if (ClientSession* session = parts_->host.find_even_if_closed(connection)) session->on_login(login);
}

void MqttBroker::on_sent(ConnectionNumber connection, std::size_t bytes) {
    if (ClientSession* session = parts_->session_of(connection)) session->on_sent(bytes);
}

void MqttBroker::on_closed(ConnectionNumber connection) {
    if (ClientSession* session = parts_->session_of(connection)) session->on_peer_gone();
}

void MqttBroker::disconnect(ConnectionNumber connection, Reason reason) {
    if (ClientSession* session = parts_->session_of(connection)) session->close(reason);
}

void MqttBroker::on_access_changed() {
    parts_->services.rights.on_access_changed();
    parts_->services.names.on_access_changed();
    parts_->services.retained.on_access_changed();
    parts_->services.layout.on_access_changed();
    parts_->services.owners.on_access_changed();
    parts_->services.shares.on_access_changed();
    parts_->host.on_access_changed();
}

void MqttBroker::on_mesh_changed() { parts_->services.mesh.on_mesh_changed(); }

std::uint64_t MqttBroker::poll() {
    if (parts_->services.context.restart_cause()) restart();
    EngineContext& context = parts_->services.context;
    context.read_clock();
    context.take_next_poll_ms();
    context.has_sent_batch = false;
    context.tasks.wake_yielded();
    if (options_.memory != nullptr) context.memory.limit_bytes = options_.memory->limit_bytes();
    do {
        parts_->poll_once();
    } while (parts_->has_work());
    parts_->host.set_timers();
    parts_->services.feeds.trim();
    if (options_.memory != nullptr)
        options_.memory->set_used(context.memory.buffered_bytes() + context.memory.cached_bytes);
    context.is_due(std::max(context.linger.due_ms(), context.now_ms() + 1));
    if (context.tasks.has_yielded()) context.is_due(context.now_ms() + 1);
    return context.take_next_poll_ms();
}

// As after a crash of the node: the clients reconnect, and the new incarnation finishes the old one's sessions.
void MqttBroker::restart() {
    EngineContext& old = parts_->services.context;
    environment_.on_problem(MqttProblem::unavailable, 0,
                            "all MQTT clients are disconnected, because " + old.restart_cause().value_or(""));
    parts_->host.close_all(Reason::server_unavailable);
    auto fresh = std::make_unique<MqttParts>(channel_, environment_, options_, old.random_number());
    fresh->services.context.counters = old.counters;
    fresh->services.context.losses = std::move(old.losses);
    fresh->services.context.is_stopping = old.is_stopping;
    parts_ = std::move(fresh);
}

void MqttBroker::stop() {
    parts_->services.context.is_stopping = true;
    parts_->host.wake_all();
}

bool MqttBroker::is_stopped() const {
    const SessionServices& services = parts_->services;
    return services.context.is_stopping && parts_->host.empty() && services.queues.empty() &&
           !services.shares.holds_slots();
}

bool MqttBroker::is_input_short() const { return parts_->services.context.memory.is_input_short(); }

std::uint64_t MqttBroker::unstored_bytes() const { return parts_->services.context.memory.queued_bytes; }

std::vector<LossReport> MqttBroker::take_losses() { return std::exchange(parts_->services.context.losses, {}); }

MqttCounters MqttBroker::counters() const { return parts_->counters(); }

MqttCounters MqttParts::counters() {
    const MemoryAccounts& memory = services.context.memory;
    MqttCounters result = services.context.counters;
    result.connections = host.connections();
    result.subscriptions = memory.subscriptions;
    result.sessions = services.table.client_sessions();
    result.retained_messages = services.retained.size();
    result.retained_bytes = services.retained.size_bytes();
    result.buffered_bytes = memory.buffered_bytes();
    result.awaiting_memory = memory.uploads.size() + memory.downloads.size();
    result.session_bytes = services.table.size_bytes();
    result.max_session_bytes = services.table.max_bytes();
    result.shares = services.shares.size();
    result.slow_client = host.slow_client();
    result.stalled_share = services.shares.stalled_share();
    result.departed_clients = services.table.departed().size();
    result.subscription_bytes = memory.subscription_bytes;
    result.will_bytes = memory.will_bytes;
    const std::uint64_t since_ms = std::min(services.layout.awaited_ms(), services.queues.oldest_batch_ms());
    result.waited_ms = services.context.now_ms() - std::min(since_ms, services.context.now_ms());
    return result;
}

}  // namespace sedge::gateway::mqtt
