#include "schema/mqtt/stored_client.h"

#include <algorithm>

#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/topic_names.h"
#include "schema/mqtt/topic_tags.h"
#include "schema/record_batch.h"

namespace sedge::mqtt {

MqttClientInfo StoredClient::info() const {
    const SessionTerms& terms = session.terms;
    const char* const state = terms.is_connected ? "connected" : has_departed() ? "departed" : "absent";
    MqttClientInfo client{id, state, terms.user, node, terms.expiry_s, !terms.will.empty()};
    for (const auto& [filter, each] : session.delivery.subscriptions)
        client.subscriptions.push_back({filter, static_cast<std::uint32_t>(each.qos)});
    if (visit.arrival) {
        client.address = visit.arrival->detail;
        client.connected_ms = visit.arrival->wall_ms;
        if (!terms.is_connected) client.node = visit.arrival->node;  // another node may have closed its session
    }
    client.disconnected_ms = visit.departure ? visit.departure->wall_ms : terms.closed_wall_ms;
    if (visit.departure) client.disconnect_reason = visit.departure->detail;
    return client;
}

std::optional<StoredClient> find_client(const SessionRows& rows, std::string_view client_id) {
    const std::string id = std::string(kClientIdPrefix).append(client_id);
    auto state = rows.state(id);
    if (!state || (!state->terms.is_connected && state->terms.expiry_s == 0)) return std::nullopt;
    return StoredClient{std::string(client_id), std::string(rows.state_row(id)->header().node), std::move(*state)};
}

void add_new_topics(StoredClient& client, const std::vector<Seam>& seams) {
    DeliveryState& delivery = client.session.delivery;
    for (const Seam& seam : seams) {
        if (client.session.terms.is_connected || seam.wall_ms < client.session.terms.closed_wall_ms) continue;
        for (const auto& [filter, subscription] : delivery.subscriptions) {
            if (filter.starts_with(kSharePrefix)) continue;
            for (const std::string_view topic : topics_for_filter(seam.rules, filter)) {
                if (find_offsets(delivery.cursors, topic) != nullptr) continue;
                const TopicOffsets* ends = find_offsets(seam.ends, topic);
                delivery.cursors.push_back(ends != nullptr ? *ends : TopicOffsets{std::string(topic)});
            }
        }
    }
}

Buffer takeover_batch(const StoredClient& client, Offset position, bool ends_session, std::uint64_t wall_ms) {
    StoredSession ended{client.session.terms};
    ended.terms.is_connected = false;
    ended.terms.expiry_s = 0;
    ended.terms.closed_wall_ms = wall_ms;
    const std::string key = encode_session_key({std::string(kClientIdPrefix) + client.id, {position.value, 0}});
    const Buffer value = encode_session(client.node, 0, ended.terms.user, ends_session ? &ended : nullptr);
    BatchBuilder batch;
    if (!client.has_departed()) batch.add(wall_ms, as_bytes(key), ByteView(value));
    for (const bool is_departure : {false, true}) {
        if (ends_session) batch.add(wall_ms, as_bytes(encode_visit_key({client.id, is_departure})), std::nullopt);
    }
    return batch.finish();
}

}  // namespace sedge::mqtt
