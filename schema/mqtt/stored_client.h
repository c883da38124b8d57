// An MQTT client as the topic of sessions shows it to an operator, and the record that takes its session away.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "schema/mqtt/session_rows.h"
#include "schema/mqtt/visit_record.h"
#include "schema/response.h"

namespace sedge::mqtt {

// A restore puts it before the node's name in a seam's id. Such seams precede all others.
inline constexpr char kRestoredSeamMark = '~';

struct StoredClient {
    std::string id, node;
    StoredSession session;
    Visit visit{};

    bool has_departed() const { return !session.terms.is_connected && session.terms.expiry_s == 0; }
    // Without the backlog.
    MqttClientInfo info() const;
};

// Nothing if the session has ended.
std::optional<StoredClient> find_client(const SessionRows& rows, std::string_view client_id);
// Gives an absent client cursors in the topics that rules have added since it left. `seams` are in their log's order.
void add_new_topics(StoredClient& client, const std::vector<Seam>& seams);
// A batch that outbids the session's holder, whose node then closes the connection. `position` is how far the caller
// has read the topic. With `ends_session` the mesh also forgets the last visit.
Buffer takeover_batch(const StoredClient& client, Offset position, bool ends_session, std::uint64_t wall_ms);

}  // namespace sedge::mqtt
