#include "node/io/mqtt/mqtt_report.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/io/os/log.h"
#include "node/io/os/wall_clock.h"
#include "schema/mqtt/visit_record.h"
#include "schema/support/counted.h"
#include "schema/support/printable.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxLoggedDetailBytes = 512;
// For how long health tells of each.
constexpr std::uint64_t kUnstoredToldMs = 10'000, kMqttGapToldMs = 3'600'000;
constexpr std::uint64_t kAwaitedMemoryToldMs = 10'000;
constexpr std::uint64_t kMqttStalledMs = 20'000;  // longer than any wait that ends by itself

}  // namespace

std::string_view MqttReport::name_of(std::size_t reason) {
    static constexpr std::array<std::string_view, kRefusals> kNames{
        "tls_at_plain_port", "tls_handshake", "needs_tls", "websocket", "origin", "login", "connections"};
    return reason < kRefusals ? kNames.at(reason)
                              : to_string(static_cast<gateway::mqtt::MqttProblem>(reason - kRefusals));
}

void MqttReport::on_refusal(MqttRefusal reason, std::string_view address, std::string_view detail) {
    count(static_cast<std::size_t>(reason), address, detail);
}

void MqttReport::on_problem(gateway::mqtt::MqttProblem problem, std::string_view address, std::string_view detail) {
    count(kRefusals + static_cast<std::size_t>(problem), address, detail);
}

void MqttReport::count(std::size_t reason, std::string_view address, std::string_view detail) {
    std::unique_lock lock(mutex_);
    Tally& tally = tallies_.at(reason);
    ++tally.count;
    const auto not_logged = tally.lines.admit(coarse_monotonic_ms());
    lock.unlock();
    if (!not_logged) return;
    log_warning("mqtt_problem", {{"reason", name_of(reason)},
                                 {"address", address},
                                 {"detail", detail.substr(0, kMaxLoggedDetailBytes)},
                                 {"not_logged", *not_logged}});
}

void MqttReport::set_counters(const gateway::mqtt::MqttCounters& counters, std::size_t sockets, std::size_t logged_in) {
    const std::lock_guard lock(mutex_);
    if (counters.unstored_messages != counters_.unstored_messages) last_unstored_ms_ = coarse_monotonic_ms();
    if (counters.gaps != counters_.gaps && losses_.empty()) last_gap_ms_ = coarse_monotonic_ms();
    if (counters_.awaiting_memory == 0) awaiting_memory_since_ms_ = coarse_monotonic_ms();
    counters_ = counters;
    sockets_ = sockets;
    logged_in_ = logged_in;
}

void MqttReport::on_losses(std::vector<LossReport> losses) {
    if (losses.empty()) return;
    const std::lock_guard lock(mutex_);
    for (LossReport& each : losses) gather_loss(losses_, std::move(each.loss));
}

std::vector<LossReport> MqttReport::take_losses() {
    const std::lock_guard lock(mutex_);
    return std::exchange(losses_, {});
}

void MqttReport::add_limit_uses(const gateway::mqtt::MqttOptions& options, std::size_t max_clients,
                                std::vector<LimitUse>& uses) const {
    using namespace gateway::mqtt;
    const std::lock_guard lock(mutex_);
    const MqttCounters& now = counters_;
    const std::size_t first = uses.size();
    uses.push_back({LimitId::mqtt_connections, logged_in_, max_clients});
    uses.push_back({LimitId::mqtt_sessions, now.sessions, options.max_sessions});
    // The maximum is known once the engine has run.
    uses.push_back({LimitId::mqtt_session_bytes, now.session_bytes, std::max<std::uint64_t>(now.max_session_bytes, 1)});
    uses.push_back(
        {LimitId::mqtt_retained, now.retained_bytes, options.max_retained_bytes, {}, false, now.rejected_retained});
    uses.push_back({LimitId::mqtt_shares, now.shares, kMaxShares});
    uses.push_back({LimitId::mqtt_departed,
                    std::min<std::uint64_t>(now.departed_clients, kMaxDepartedClients),
                    kMaxDepartedClients,
                    {},
                    true});
    uses.push_back({LimitId::mqtt_subscriptions, now.subscription_bytes, kMaxTotalSubscriptionBytes});
    uses.push_back({LimitId::mqtt_wills, now.will_bytes, kMaxTotalWillBytes, {}, false, now.rejected_wills});
    for (LimitUse& each : std::span(uses).subspan(first))
        each.over_share = now.users.over_share(limit_row(each.id).name);
}

void MqttReport::add_problems(const std::string& node, std::vector<HealthProblem>& problems) const {
    const std::lock_guard lock(mutex_);
    const std::uint64_t now_ms = coarse_monotonic_ms();
    if (last_unstored_ms_ && now_ms < *last_unstored_ms_ + kUnstoredToldMs) {
        problems.push_back({HealthKind("mqtt_not_stored"), node,
                            "MQTT messages of QoS 0 reach only this node's subscribers, and are not stored, because "
                            "their topic cannot be written; the other problems tell why"});
    } else if (counters_.waited_ms >= kMqttStalledMs) {
        problems.push_back({HealthKind("mqtt_not_stored"), node,
                            "MQTT publishes wait, because this node cannot store them; the other problems or the "
                            "node's log (mqtt_problem) tell why"});
    }
    if (!counters_.stalled_share.empty()) {
        problems.push_back({HealthKind("mqtt_share_stalled"), node,
                            "the members of '" + printable(excerpt(counters_.stalled_share)) +
                                "' at this node have taken no message for a minute, and this node's part of the "
                                "messages waits for them. Restart them; if they disconnect, the members at other "
                                "nodes get that part"});
    }
    if (!counters_.slow_client.empty()) {
        problems.push_back({HealthKind("mqtt_falling_behind"), node,
                            "the MQTT client '" + printable(excerpt(counters_.slow_client)) +
                                "' takes its messages more slowly than they arrive, and they wait in the log. Let it "
                                "acknowledge sooner, or divide its work with a shared subscription"});
    } else if (counters_.awaiting_memory != 0 && now_ms >= awaiting_memory_since_ms_ + kAwaitedMemoryToldMs) {
        problems.push_back({HealthKind("mqtt_falling_behind"), node,
                            "large MQTT messages take turns for the node's memory, and " +
                                counted(counters_.awaiting_memory, "client waits", "clients wait") +
                                ". To serve more at once, raise --max-memory"});
    }
    if (last_gap_ms_ && now_ms < *last_gap_ms_ + kMqttGapToldMs) {
        problems.push_back({HealthKind("mqtt_skipping"), node,
                            "MQTT subscribers have missed messages of QoS 0, an outdated will, or a record that a rule "
                            "hides; the node's log (mqtt_problem) names the topic and the cause"});
    }
}

void MqttReport::add_metrics(std::vector<Metric>& metrics) const {
    const std::lock_guard lock(mutex_);
    const gateway::mqtt::MqttCounters& now = counters_;
    add_gauge(metrics, "sedge_mqtt_connections", "Open connections of MQTT clients.", sockets_);
    add_gauge(metrics, "sedge_mqtt_sessions", "MQTT sessions of the whole mesh.", now.sessions);
    add_gauge(metrics, "sedge_mqtt_retained_messages", "Retained messages of the whole mesh.", now.retained_messages);
    add_gauge(metrics, "sedge_mqtt_retained_bytes", "The size of the retained messages.", now.retained_bytes);
    add_gauge(metrics, "sedge_mqtt_buffered_bytes", "Incomplete, unstored and unsent MQTT packets.",
              now.buffered_bytes);
    add_counter(metrics, "sedge_mqtt_connects_total", "Accepted CONNECT packets.", now.connects);
    add_counter(metrics, "sedge_mqtt_takeovers_total", "Connections replaced by one with the same client id.",
                now.takeovers);
    add_counter(metrics, "sedge_mqtt_received_messages_total", "Messages from MQTT clients.", now.received_messages);
    add_counter(metrics, "sedge_mqtt_sent_messages_total", "Messages to MQTT clients.", now.sent_messages);
    add_counter(metrics, "sedge_mqtt_wills_total", "Published wills.", now.wills);
    add_counter(metrics, "sedge_mqtt_dropped_publishes_total", "Forbidden publishes that were acknowledged.",
                now.dropped_publishes);
    add_counter(metrics, "sedge_mqtt_unstored_messages_total", "Messages of QoS 0 that were relayed and not stored.",
                now.unstored_messages);
    add_counter(metrics, "sedge_mqtt_early_deliveries_total", "Messages to MQTT clients before they were stored.",
                now.early_deliveries);
    add_counter(metrics, "sedge_mqtt_expired_sessions_total", "MQTT sessions that expired.", now.expired_sessions);
    for (std::size_t reason = 0; reason < tallies_.size(); ++reason) {
        metrics.push_back({"sedge_mqtt_problems_total",
                           "Refused MQTT connections and packets, and skipped records, by reason.",
                           true,
                           {{"reason", std::string(name_of(reason))}},
                           static_cast<double>(tallies_[reason].count)});
    }
}

}  // namespace sedge::node
