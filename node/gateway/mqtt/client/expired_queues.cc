#include "node/gateway/mqtt/client/expired_queues.h"

namespace sedge::gateway::mqtt {
namespace {

// Each count reads all sessions, so it covers the neighbours too, which may expire at the same time.
constexpr std::uint32_t kClientsCountedAtOnce = 100;

}  // namespace

bool ExpiredQueues::ends_by_limit(const std::string& id) const {
    const std::optional<StoredSession> state = id.starts_with(kClientIdPrefix) ? table_.state(id) : std::nullopt;
    return state && !state->terms.is_connected && !state->delivery.subscriptions.empty() &&
           state->terms.expiry_s == context_.options.max_session_expiry_s &&
           table_.offline_ms(id) >= state->terms.end_after_ms();
}

bool ExpiredQueues::may_finish(const std::string& id) {
    if (counted_.contains(id) || !ends_by_limit(id)) return true;
    if (call_.is_pending()) return false;
    call_.start(ListMqttClientsRequest{id.substr(kClientIdPrefix.size()), kClientsCountedAtOnce},
                [this, id](const Reply& reply) { on_counted(id, reply); });
    return false;
}

void ExpiredQueues::on_counted(const std::string& first, const Reply& reply) {
    const auto* list = std::get_if<MqttClientsResponse>(&reply.body);
    if (list == nullptr) return;
    std::erase_if(counted_, [this](const std::string& id) { return !ends_by_limit(id); });
    for (const MqttClientInfo& client : list->clients) {
        const std::string id = std::string(kClientIdPrefix) + client.id;
        if (!ends_by_limit(id) || !counted_.insert(id).second || (client.backlog == 0 && !client.is_backlog_cut))
            continue;
        context_.report_loss({}, "session_expired",
                             "its session has ended with messages in it, because the client stayed away for longer "
                             "than mqtt_max_session_expiry",
                             client.is_backlog_cut ? 0 : client.backlog, "MQTT client '" + client.id + "'");
    }
    counted_.insert(first);
}

}  // namespace sedge::gateway::mqtt
