// `sedge mqtt client ...`: the work. It reads and writes the topic of sessions as a node does.
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/clocks.h"
#include "client/cli/mqtt/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/table.h"
#include "schema/text/mqtt_json.h"
#include "schema/topics/mqtt_topics.h"
#include "schema/util/printable.h"

namespace sedge::cli {
namespace {

class MqttClients {
  public:
    explicit MqttClients(const Context& context)
        : admin_(context.connect_options(), context.timeout_ms), mesh_(context) {}

    Status load();
    std::vector<std::string> ids() const;
    // Nothing if the session has ended.
    std::optional<mqtt::StoredClient> find(const std::string& client_id);
    // Outbids the session's holder, whose node then closes the connection and stores the session as absent.
    Status take(const mqtt::StoredClient& client, bool ends_session);

  private:
    Admin admin_;
    backup::MeshCalls mesh_;
    const backup::PartitionAddress log_{std::string(kMqttSessionsTopic), {}};
    mqtt::SessionRows rows_;
    std::vector<mqtt::Seam> seams_;
    Offset position_;
    mqtt::TopicsByName topics_;
};

Status MqttClients::load() {
    const auto topic = admin_.describe_topic_for(Operation::read, kMqttSessionsTopic);
    if (!topic.ok()) return topic.status().code == ErrorCode::unknown_topic ? Status{} : topic.status();
    return mesh_.read_to_end(log_, position_, [this](const RecordView& record) {
        const auto key = mqtt::decode_session_key(as_text(record.key.value_or(ByteView())));
        if (key && key->id.starts_with(mqtt::kClientIdPrefix)) rows_.apply(*key, record.value);
        if (!key || !key->id.starts_with(mqtt::kSeamIdPrefix) || !record.value) return;
        if (auto seam = mqtt::decode_seam(*record.value)) seams_.push_back(std::move(*seam));
    });
}

std::vector<std::string> MqttClients::ids() const {
    std::vector<std::string> all;
    all.reserve(rows_.sessions().size());
    for (const auto& [id, rows] : rows_.sessions()) all.push_back(id.substr(mqtt::kClientIdPrefix.size()));
    return all;
}

std::optional<mqtt::StoredClient> MqttClients::find(const std::string& client_id) {
    auto client = mqtt::find_client(rows_, client_id);
    if (!client) return std::nullopt;
    mqtt::add_new_topics(*client, seams_);
    for (const mqtt::TopicOffsets& cursor : client->session.delivery.cursors) {
        const auto [topic, is_new] = topics_.try_emplace(cursor.topic);
        if (!is_new) continue;
        if (auto described = admin_.describe_topic_for(Operation::read, cursor.topic); described.ok())
            topic->second = std::move(described).value();
    }
    client->backlog = mqtt::backlog_of(*client, topics_);
    return client;
}

Status MqttClients::take(const mqtt::StoredClient& client, bool ends_session) {
    Buffer batch = mqtt::takeover_batch(client, position_, ends_session, unix_time_ms());
    ProduceRequest request;
    request.topic = log_.topic;
    request.partition = log_.partition;
    return mesh_.call(log_, request, SharedBytes::take(std::move(batch))).status;
}

std::string mqtt_clients_table(const std::vector<mqtt::StoredClient>& clients, Display display) {
    Table table({"CLIENT", "STATE", "USER", "NODE", "SESSION", "SUBSCRIPTIONS", "BACKLOG"});
    for (const mqtt::StoredClient& each : clients) {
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
    const std::optional<mqtt::StoredClient> client = clients.find(id);
    if (!client) {
        complain("cannot " + printable(what) + ": the mesh has no such session; `sedge mqtt client list` shows them");
        return kRefused;
    }
    const Result<std::string> text = work(clients, *client);
    if (!text.ok()) return report_failure(context, what, text.status());
    return print(*text) ? kDone : kLeftUndone;
}

int take_mqtt_client(const Context& context, const std::string& id, bool ends_session) {
    return with_mqtt_client(context, id, ends_session ? "delete" : "disconnect",
                            [&](MqttClients& clients, const mqtt::StoredClient& client) -> Result<std::string> {
                                const bool changes = ends_session || client.session.terms.is_connected;
                                if (Status status = changes ? clients.take(client, ends_session) : Status{};
                                    !status.ok())
                                    return status;
                                if (context.json) return mqtt_client_change_json(id, changes, JsonStyle::indented);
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
    std::vector<mqtt::StoredClient> views;
    for (const std::string& id : clients.ids()) {
        if (auto view = clients.find(id)) views.push_back(std::move(*view));
    }
    if (!context.json) return print(mqtt_clients_table(views, context.display)) ? kDone : kLeftUndone;
    return print(mqtt_clients_json(views, false, JsonStyle::indented)) ? kDone : kLeftUndone;
}

int mqtt_client_describe(const Context& context, const MqttArguments& arguments) {
    return with_mqtt_client(
        context, arguments.client_id, "describe",
        [&](MqttClients& /*clients*/, const mqtt::StoredClient& client) -> Result<std::string> {
            if (context.json) return mqtt_client_json(client, JsonStyle::indented);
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
