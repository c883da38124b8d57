// `sedge mqtt client ...`: the work. It reads and writes the topic of sessions as a node does.
#include <algorithm>

#include "client/cli/backup/mesh_calls.h"
#include "client/cli/clocks.h"
#include "client/cli/mqtt/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/table.h"
#include "schema/mqtt/session_rows.h"
#include "schema/mqtt/topic_tags.h"
#include "schema/text/json_views.h"
#include "schema/topics/mqtt_topics.h"
#include "schema/util/printable.h"

namespace sedge::cli {
namespace {

struct MqttClientView {
    std::string id, node;
    mqtt::StoredSession session;
    std::uint64_t backlog = 0;  // the records behind its cursors, matching or not, and its messages in flight

    const char* state() const { return session.terms.is_connected ? "connected" : "absent"; }
};

class MqttClients {
  public:
    explicit MqttClients(const Context& context)
        : admin_(context.connect_options(), context.timeout_ms), mesh_(context) {}

    Status load();
    std::vector<std::string> ids() const;
    // Nothing if the session has ended.
    std::optional<MqttClientView> find(const std::string& client_id);
    // Outbids the session's holder, whose node then closes the connection and stores the session as absent.
    Status take(const MqttClientView& client, bool ends_session);

  private:
    std::uint64_t records_behind(const mqtt::TopicOffsets& cursor);

    Admin admin_;
    backup::MeshCalls mesh_;
    const backup::PartitionAddress log_{std::string(kMqttSessionsTopic), {}};
    mqtt::SessionRows rows_;
    Offset position_;
    std::map<std::string, TopicInfo> topics_;
};

Status MqttClients::load() {
    const auto topic = admin_.describe_topic_for(Operation::read, kMqttSessionsTopic);
    if (!topic.ok()) return topic.status().code == ErrorCode::unknown_topic ? Status{} : topic.status();
    return mesh_.read_to_end(log_, position_, [this](const RecordView& record) {
        const auto key = mqtt::decode_session_key(as_text(record.key.value_or(ByteView())));
        if (key && key->id.starts_with(mqtt::kClientIdPrefix)) rows_.apply(*key, record.value);
    });
}

std::vector<std::string> MqttClients::ids() const {
    std::vector<std::string> all;
    all.reserve(rows_.sessions().size());
    for (const auto& [id, rows] : rows_.sessions()) all.push_back(id.substr(mqtt::kClientIdPrefix.size()));
    return all;
}

std::uint64_t MqttClients::records_behind(const mqtt::TopicOffsets& cursor) {
    const auto [topic, is_new] = topics_.try_emplace(cursor.topic);
    if (is_new) {
        if (auto described = admin_.describe_topic_for(Operation::read, cursor.topic); described.ok())
            topic->second = std::move(described).value();
    }
    const TopicAncestors ancestors = ancestors_of(topic->second);
    std::uint64_t sum = 0;
    for (const PartitionInfo& each : topic->second.partitions) {
        const std::uint64_t next =
            mqtt::offset_in(mqtt::tag_of(topic->second.id, ancestors), ancestors, cursor, each.partition.value);
        sum += each.end.value - std::clamp(next, each.start.value, each.end.value);
    }
    return sum;
}

std::optional<MqttClientView> MqttClients::find(const std::string& client_id) {
    const std::string id = std::string(mqtt::kClientIdPrefix) + client_id;
    auto state = rows_.state(id);
    if (!state || (!state->terms.is_connected && state->terms.expiry_s == 0)) return std::nullopt;
    MqttClientView view{client_id, std::string(rows_.state_row(id)->header().node), std::move(*state)};
    view.backlog = view.session.delivery.in_flight.size();
    for (const mqtt::TopicOffsets& cursor : view.session.delivery.cursors) view.backlog += records_behind(cursor);
    return view;
}

Status MqttClients::take(const MqttClientView& client, bool ends_session) {
    mqtt::StoredSession ended{client.session.terms};
    ended.terms.is_connected = false;
    ended.terms.expiry_s = 0;
    ended.terms.closed_wall_ms = unix_time_ms();
    const std::string key =
        mqtt::encode_session_key({std::string(mqtt::kClientIdPrefix) + client.id, {position_.value, 0}});
    const Buffer value = mqtt::encode_session(client.node, 0, ended.terms.user, ends_session ? &ended : nullptr);
    BatchBuilder batch;
    batch.add(unix_time_ms(), as_bytes(key), ByteView(value));
    ProduceRequest request;
    request.topic = log_.topic;
    request.partition = log_.partition;
    return mesh_.call(log_, request, SharedBytes::take(batch.finish())).status;
}

json_views::Json mqtt_client_json(const MqttClientView& client) {
    const mqtt::SessionTerms& terms = client.session.terms;
    auto subscriptions = json_views::Json::array();
    for (const auto& [filter, each] : client.session.delivery.subscriptions)
        subscriptions.push_back({{"filter", filter}, {"qos", static_cast<int>(each.qos)}});
    return {{"id", client.id},
            {"state", client.state()},
            {"user", terms.user},
            {"node", client.node},
            {"expiry_s", terms.expiry_s},
            {"has_will", !terms.will.empty()},
            {"subscriptions", std::move(subscriptions)},
            {"backlog", client.backlog}};
}

std::string mqtt_clients_table(const std::vector<MqttClientView>& clients, Display display) {
    Table table({"CLIENT", "STATE", "USER", "NODE", "SESSION", "SUBSCRIPTIONS", "BACKLOG"});
    for (const MqttClientView& each : clients) {
        const mqtt::SessionTerms& terms = each.session.terms;
        const bool is_stored = terms.expiry_s > 0;
        table.row({each.id, each.state(), terms.user.empty() ? "-" : terms.user, each.node,
                   is_stored ? "persistent" : "clean",
                   is_stored ? std::to_string(each.session.delivery.subscriptions.size()) : "-",
                   is_stored ? std::to_string(each.backlog) : "-"});
    }
    return table.text(display);
}

template <class Work>
int with_mqtt_client(const Context& context, const std::string& id, const std::string& verb, Work work) {
    const std::string what = verb + " client " + std::string(excerpt(id));
    MqttClients clients(context);
    if (const Status status = clients.load(); !status.ok()) return report_failure(context, what, status);
    const std::optional<MqttClientView> client = clients.find(id);
    if (!client) {
        complain("cannot " + printable(what) + ": the mesh has no such session; `sedge mqtt client list` shows them");
        return kRefused;
    }
    const Result<std::string> text = work(clients, *client);
    if (!text.ok()) return report_failure(context, what, text.status());
    return print(*text) ? kDone : kLeftUndone;
}

int take_mqtt_client(const Context& context, const std::string& id, bool ends_session) {
    return with_mqtt_client(
        context, id, ends_session ? "delete" : "disconnect",
        [&](MqttClients& clients, const MqttClientView& client) -> Result<std::string> {
            const bool changes = ends_session || client.session.terms.is_connected;
            if (Status status = changes ? clients.take(client, ends_session) : Status{}; !status.ok()) return status;
            if (context.json) return json_views::document({{"id", id}, {"changed", changes}}, JsonStyle::indented);
            return "client " + printable(id) +
                   (ends_session ? " deleted\n"
                    : changes    ? " disconnected\n"
                                 : " is not connected\n");
        });
}

}  // namespace

int mqtt_client_list(const Context& context, const MqttArguments& /*arguments*/) {
    MqttClients clients(context);
    if (const Status status = clients.load(); !status.ok())
        return report_failure(context, "list the MQTT clients", status);
    std::vector<MqttClientView> views;
    for (const std::string& id : clients.ids()) {
        if (auto view = clients.find(id)) views.push_back(std::move(*view));
    }
    if (!context.json) return print(mqtt_clients_table(views, context.display)) ? kDone : kLeftUndone;
    auto list = json_views::Json::array();
    for (const MqttClientView& each : views) list.push_back(mqtt_client_json(each));
    return print(json_views::document({{"clients", std::move(list)}}, JsonStyle::indented)) ? kDone : kLeftUndone;
}

int mqtt_client_describe(const Context& context, const MqttArguments& arguments) {
    return with_mqtt_client(
        context, arguments.client_id, "describe",
        [&](MqttClients& /*clients*/, const MqttClientView& client) -> Result<std::string> {
            if (context.json) return json_views::document(mqtt_client_json(client), JsonStyle::indented);
            Table table({"FILTER", "QOS"});
            for (const auto& [filter, each] : client.session.delivery.subscriptions)
                table.row({filter, std::to_string(static_cast<int>(each.qos))});
            const std::string head = mqtt_clients_table({client}, context.display);
            return client.session.delivery.subscriptions.empty() ? head : head + "\n" + table.text(context.display);
        });
}

int mqtt_client_disconnect(const Context& context, const MqttArguments& arguments) {
    return take_mqtt_client(context, arguments.client_id, false);
}

int mqtt_client_delete(const Context& context, const MqttArguments& arguments) {
    return take_mqtt_client(context, arguments.client_id, true);
}

}  // namespace sedge::cli
