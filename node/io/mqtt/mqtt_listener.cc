#include "node/io/mqtt/mqtt_listener.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/io/config/http_options.h"
#include "node/io/os/log.h"
#include "node/io/os/process.h"
#include "schema/batch/crc32c.h"
#include "schema/support/format.h"
#include "schema/topics/mqtt_topics.h"
#include "schema/version.h"

namespace sedge::node {
namespace {

using gateway::mqtt::Reason;

constexpr int kMqttBacklog = 4'096;
// For clients that have not logged in or are closing, and so that a client above the limit gets a CONNACK.
constexpr std::size_t kSpareMqttSockets = 256;
constexpr const char* kWebSocketName = "mqtt_ws";
// How long a node that stops waits for its clients to read their last packets and close.
constexpr std::uint64_t kLastPacketsMs = 300;

gateway::mqtt::MqttOptions engine_options_of(const NodeConfig& config, const std::string& node_name) {
    gateway::mqtt::MqttOptions options = config.mqtt.engine;
    options.node_name = node_name;
    options.seed = random_bits();
    options.version = kSoftware;
    options.notes_visits = true;
    options.is_secured = static_cast<bool>(config.security.keys);
    options.partitions = config.kafka.default_partitions;
    return options;
}

}  // namespace

// --- Starting and stopping ---

std::size_t MqttListener::wanted_sockets(const NodeConfig& config) {
    return config.mqtt.is_on() ? config.mqtt.max_connections + kSpareMqttSockets : 0;
}

MqttListener::MqttListener(const ListenerSurroundings& surroundings, std::size_t max_sockets, const SharedFiles& files)
    : StreamListener("sedge-mqtt", surroundings),
      max_sockets_(max_sockets),
      files_(files),
      max_clients_(std::min<std::size_t>(surroundings.config.mqtt.max_connections,
                                         max_sockets - std::min(kSpareMqttSockets, max_sockets / 4))) {}

Result<StreamListener::Handle> MqttListener::open(const ListenerSurroundings& surroundings, std::size_t max_sockets,
                                                  const SharedFiles& files) {
    auto* const listener = new MqttListener(surroundings, max_sockets, files);
    Handle handle(listener);
    const MqttPortOptions& options = surroundings.config.mqtt;
    Status status;
    if (options.listen) status = listener->bind("mqtt", *options.listen, kMqttBacklog, "for MQTT; see --mqtt-listen");
    if (status.ok() && options.websocket_listen)
        status =
            listener->bind(kWebSocketName, *options.websocket_listen, kMqttBacklog, "for MQTT; see --mqtt-ws-listen");
    if (!status.ok()) return status;
    return handle;
}

void MqttListener::on_attached(Broker& broker, const std::string& /*mesh_id*/) {
    const NodeConfig& config = surroundings().config;
    if (is_exposed() && !config.security.keys && config.tls_files.client_ca.empty()) {
        broker.on_notes("mqtt", {{HealthKind("mqtt_open"), surroundings().node_name,
                                  "an open node's MQTT port: everybody who reaches it can publish and subscribe"}});
    } else if (is_exposed() && config.security.keys && config.mqtt.allows_plaintext) {
        broker.on_notes("mqtt", {{HealthKind("mqtt_plaintext"), surroundings().node_name,
                                  "--mqtt-plaintext: MQTT clients may send passwords and messages unencrypted"}});
    }
    if (config.mqtt.engine.drops_forbidden_publishes) {
        broker.on_notes("mqtt_refused", {{HealthKind("mqtt_drops_refused"), surroundings().node_name,
                                          "--mqtt-refused-publish drop: forbidden publishes are acknowledged and not "
                                          "stored; sedge_mqtt_dropped_publishes_total counts them"}});
    }
    if (max_clients_ < config.mqtt.max_connections) {
        log_info("fewer_mqtt_connections", {{"mqtt_max_connections", config.mqtt.max_connections},
                                            {"allowed", max_clients_},
                                            {"hint", "raise the limit of open files"}});
    }
    thread().call([this] { start(); });
}

void MqttListener::start() {
    const ListenerSurroundings& around = surroundings();
    const NodeConfig& config = around.config;
    WebSocketPolicy websocket{http_policy_of(config, around.node_name), config.mqtt.origins};
    if (config.mqtt.websocket_listen) websocket.http.own_names.push_back(config.mqtt.websocket_listen->host);
    MqttSockets::Owner& owner = *this;
    sockets_ =
        std::make_unique<MqttSockets>(owner, MqttSockets::Surroundings{thread(), around.network, around.tls, report_,
                                                                       std::move(websocket), max_sockets_, files_});
    timer_ = std::make_unique<asio::steady_timer>(thread().context());
    MqttEnvironment& environment = *this;
    gateway::mqtt::MqttOptions options = engine_options_of(config, around.node_name);
    options.memory = &memory();
    engine_ = std::make_unique<gateway::mqtt::MqttBroker>(channel_, environment, std::move(options));
    schedule_turn();
    start_accepting();
}

void MqttListener::on_accepted(StreamSocket socket, std::string_view socket_name) {
    sockets_->accept(std::move(socket), socket_name == kWebSocketName);
}

void MqttListener::on_drain() {
    is_draining_ = true;
    stop_accepting();
    engine_->stop();
    schedule_turn();
}

// Returns when to call it again.
std::uint64_t MqttListener::finish_drain(std::uint64_t now_ms) {
    if (!is_draining_ || !engine_->is_stopped()) return gateway::kNeverMs;
    drain_ends_ms_ = std::min(drain_ends_ms_, now_ms + kLastPacketsMs);
    if (sockets_->size() != 0 && now_ms < drain_ends_ms_) return drain_ends_ms_;
    is_draining_ = false;
    port().report_drained();
    return gateway::kNeverMs;
}

void MqttListener::on_stop() {
    if (engine_ && engine_->unstored_bytes() != 0)
        log_error("mqtt_not_stored", {{"bytes", engine_->unstored_bytes()},
                                      {"reason", "the node stops during an outage; messages of QoS 0 may be lost"}});
    engine_.reset();
    if (sockets_) sockets_->stop();
    timer_.reset();
}

void MqttListener::add_limit_uses(std::vector<LimitUse>& uses) const {
    report_.add_limit_uses(surroundings().config.mqtt.engine, max_clients_, uses);
}

void MqttListener::add_labels(std::vector<std::pair<std::string, std::string>>& labels) const {
    std::string rules;
    for (const MqttRule& rule : surroundings().config.mqtt.engine.rules)
        rules += rule.filter + '\n' + rule.topic + '\n';
    labels.emplace_back(kMqttLabel, std::to_string(crc32c(as_bytes(rules))));
}

// --- The event loop's news ---

void MqttListener::on_response(std::uint64_t /*client*/, Send& response) {
    channel_.on_response(now().monotonic_ms, response.header, std::move(response.body));
    schedule_turn();
}

void MqttListener::on_access_changed() {
    engine_->on_access_changed();
    schedule_turn();
}

void MqttListener::on_mesh_changed() {
    engine_->on_mesh_changed();
    schedule_turn();
}

void MqttListener::disconnect(Number number, Reason reason) {
    engine_->disconnect(number, reason);
    schedule_turn();
}

// --- Turns ---

void MqttListener::schedule_turn() {
    if (!std::exchange(is_turn_scheduled_, true)) thread().post([this] { turn(); });
}

void MqttListener::turn() {
    if (is_stopped()) return;
    const std::uint64_t engine_due_ms = engine_->poll();
    is_turn_scheduled_ = false;
    const ThreadedPort::Client engine_client{0, "mqtt", {Principal::Kind::admin}};
    port().submit_all(engine_client, channel_);
    const std::uint64_t pause_ms = sockets_->flush();
    report_.on_losses(engine_->take_losses());
    report_.set_counters(engine_->counters(), sockets_->size(), sockets_->logged_in());
    const std::uint64_t now_ms = now().monotonic_ms;
    const std::uint64_t sockets_due_ms = pause_ms == gateway::kNeverMs ? pause_ms : now_ms + pause_ms;
    wake_at(std::min({engine_due_ms, sockets_due_ms, finish_drain(now_ms)}));
}

// A timer that fires early costs less than setting it in each turn.
void MqttListener::wake_at(std::uint64_t time_ms) {
    if (time_ms >= timer_due_ms_) return;
    timer_due_ms_ = time_ms;
    timer_->expires_after(std::chrono::milliseconds(time_ms - std::min(time_ms, now().monotonic_ms)));
    timer_->async_wait([this, time_ms](asio::error_code error) {
        if (error || time_ms != timer_due_ms_) return;
        timer_due_ms_ = gateway::kNeverMs;
        schedule_turn();
    });
}

// --- Between the engine and the sockets ---

gateway::mqtt::MqttTime MqttListener::now() {
    const Now time = StreamListener::now();
    const AgeClock ages = port().age_clock();
    return {time.monotonic_ms, time.wall_ms, ages.wall_offset_ms == 0 ? 0 : time.monotonic_ms + ages.wall_offset_ms,
            time.monotonic_ms + ages.running_offset_ms, ages.running_clock};
}

void MqttListener::authenticate(Number number, std::optional<std::string_view> user,
                                std::optional<std::string_view> password) {
    const MqttStream* const stream = sockets_->find_stream(number);
    if (stream == nullptr) return;
    const MqttPortOptions& options = surroundings().config.mqtt;
    MqttPeer peer = stream->peer();
    auto claim = mqtt_claim_of(login_rules(options.allows_plaintext), options.anonymous_user, peer, user, password);
    if (auto* const to_check = std::get_if<Claim>(&claim)) {
        return logins().log_in(
            number, std::move(peer.host), std::move(*to_check),
            [this, number](const LoginOutcome& outcome) { on_login(number, mqtt_verdict_of(outcome)); });
    }
    decided_.insert(number);
    thread().post([this, number, verdict = std::get<MqttVerdict>(std::move(claim))] {
        if (decided_.erase(number) != 0) on_login(number, verdict);
    });
}

void MqttListener::on_login(Number number, const MqttVerdict& verdict) {
    if (is_stopped()) return;
    gateway::mqtt::MqttLogin login = verdict.login;
    if (const MqttStream* stream = sockets_->find_stream(number)) login.address = stream->address();
    if (is_failure(login.reason)) {
        report_.on_refusal(verdict.refusal, address_of(number), verdict.detail);
    } else if (sockets_->logged_in() >= max_clients_) {
        report_.on_refusal(MqttRefusal::connections, address_of(number),
                           formatted("the node has its {} clients; see --mqtt-max-connections", max_clients_));
        login.reason = Reason::quota_exceeded;
    } else {
        sockets_->on_logged_in(number, verdict.throttles);
    }
    engine_->on_login(number, login);
    if (sockets_->find_stream(number) == nullptr) forget_user(number);
    schedule_turn();
}

void MqttListener::on_sent(Number number, std::size_t bytes) {
    engine_->on_sent(number, bytes);
    schedule_turn();
}

void MqttListener::close(Number number) {
    decided_.erase(number);
    forget_user(number);
    sockets_->close(number);
}

// A client may send CONNECT and its messages, and close without waiting. Its login goes on, unless logins are queueing.
void MqttListener::on_closed(Number number) {
    engine_->on_closed(number);
    if (!logins().is_under_way(number) && !decided_.contains(number)) {
        forget_user(number);
        engine_->on_login(number, {Reason::server_busy});
    }
    schedule_turn();
}

std::string MqttListener::address_of(Number number) const {
    const MqttStream* const stream = sockets_->find_stream(number);
    return stream != nullptr ? stream->address() : "none";
}

void MqttListener::on_problem(gateway::mqtt::MqttProblem problem, Number number, std::string_view detail) {
    report_.on_problem(problem, address_of(number), detail);
}

}  // namespace sedge::node
