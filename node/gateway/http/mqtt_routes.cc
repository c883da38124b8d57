// The routes about MQTT clients, rules and retained messages. All are read from the mesh, so any node serves them.
#include <algorithm>
#include <memory>

#include "node/gateway/http/api_call.h"
#include "node/gateway/http/http_limits.h"
#include "node/gateway/http/routes.h"
#include "node/gateway/session/read/fetching.h"
#include "schema/mqtt/client_page.h"
#include "schema/mqtt/retained_record.h"
#include "schema/msgpack.h"
#include "schema/support/join.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/mqtt_json.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::gateway {
namespace {

using sedge::mqtt::StoredClient;

void respond_without_client(ApiCall& call) {
    call.respond(error_response({ErrorCode::bad_request, "the mesh has no session of this MQTT client"}, 404));
}

struct ClientSearch {
    std::string text;  // in lower case
    std::vector<std::string_view> ids, users;
    std::size_t limit = 0;
    std::vector<MqttClientInfo> found{};

    bool names_any() const { return !ids.empty() || !users.empty(); }
    bool matches(const MqttClientInfo& client) const {
        if (names_any() && !std::ranges::contains(ids, client.id) && !std::ranges::contains(users, client.user))
            return false;
        return lower_case(join({client.id, client.state, client.user, client.address}, "\n")).contains(text);
    }
};

// Each native request reads all sessions, so a search asks for the largest pages.
void search_mqtt_clients(ApiCall& call, std::string after, const std::shared_ptr<ClientSearch>& search) {
    const bool is_filtered = search->names_any() || !search->text.empty();
    if (!after.empty()) after.push_back('\0');
    const ListMqttClientsRequest request{
        std::move(after), is_filtered ? limits::kMaxListedMqttClients : static_cast<std::uint32_t>(search->limit)};
    call.ask<MqttClientsResponse>(request, [&call, search, is_filtered](const MqttClientsResponse& page) {
        for (const MqttClientInfo& each : page.clients) {
            if (!search->matches(each)) continue;
            if (search->found.size() == search->limit) return call.respond(mqtt_clients_json(search->found, true));
            search->found.push_back(each);
        }
        if (is_filtered && page.more && !page.clients.empty())
            return search_mqtt_clients(call, page.clients.back().id, search);
        call.respond(mqtt_clients_json(search->found, page.more));
    });
}

void list_mqtt_clients(ApiCall& call) {
    Arguments& arguments = call.arguments();
    const std::uint64_t limit =
        arguments.number("limit", 1, http_limits::kMaxPageItems).value_or(http_limits::kDefaultPageItems);
    search_mqtt_clients(
        call, std::string(arguments.text("after").value_or("")),
        std::make_shared<ClientSearch>(lower_case(arguments.text("find").value_or("")), arguments.texts("id"),
                                       arguments.texts("user"), static_cast<std::size_t>(limit)));
}

void describe_mqtt_client(ApiCall& call) {
    call.ask<MqttClientsResponse>(ListMqttClientsRequest{call.name(), 1}, [&call](const MqttClientsResponse& page) {
        if (page.clients.empty() || page.clients.front().id != call.name()) return respond_without_client(call);
        call.respond(mqtt_client_json(page.clients.front()));
    });
}

void read_mqtt_client(ApiCall& call, const std::shared_ptr<sedge::mqtt::ClientPage>& page,
                      const std::function<void(const StoredClient&, Offset position)>& then) {
    const auto on_reply = [&call, page, then](const Reply& reply) {
        const Result<bool> is_at_end = page->read(reply.body, reply.frames);
        if (!is_at_end.ok()) return call.fail(is_at_end.status());
        if (!*is_at_end) return read_mqtt_client(call, page, then);
        const std::vector<StoredClient> clients = page->clients();
        if (clients.empty() || clients.front().id != call.name()) return respond_without_client(call);
        then(clients.front(), page->position());
    };
    call.send(fetch_of(kMqttSessionsTopic, PartitionIndex{}, page->position(), http_limits::kDefaultReadBytes, 0),
              on_reply);
}

template <bool kEndsSession>
void take_mqtt_client(ApiCall& call) {
    const auto page = std::make_shared<sedge::mqtt::ClientPage>(call.name(), 1);
    read_mqtt_client(call, page, [&call](const StoredClient& client, Offset position) {
        if (!kEndsSession && !client.session.terms.is_connected)
            return call.respond(mqtt_client_change_json(call.name(), false));
        ProduceRequest request;
        request.topic = kMqttSessionsTopic;
        request.partition = PartitionIndex{};
        const auto on_reply = [&call](const Reply& reply) {
            if (const ErrorResponse* error = reply.error()) return call.fail(error->status);
            call.respond(mqtt_client_change_json(call.name(), true));
        };
        call.send(request, on_reply,
                  sedge::mqtt::takeover_batch(client, position, kEndsSession, call.request().wall_ms));
    });
}

void respond_with_mqtt_rules(ApiCall& call, const RequestBody& request) {
    call.ask<MqttRulesResponse>(request,
                                [&call](const MqttRulesResponse& rules) { call.respond(mqtt_rules_json(rules)); });
}

void list_mqtt_rules(ApiCall& call) { respond_with_mqtt_rules(call, ListMqttRulesRequest{}); }

void add_mqtt_rule(ApiCall& call) {
    Arguments& arguments = call.arguments();
    respond_with_mqtt_rules(call,
                            AddMqttRuleRequest{arguments.required_text("filter"), arguments.required_text("topic")});
}

void remove_mqtt_rule(ApiCall& call) {
    respond_with_mqtt_rules(call, RemoveMqttRuleRequest{call.arguments().required_text("filter")});
}

// A range may turn out to hold only messages that were cleared.
void read_retained(ApiCall& call, std::string_view filter, const std::shared_ptr<sedge::mqtt::RetainedListing>& listing,
                   std::size_t limit) {
    call.ask<MqttRetainedResponse>(ReadMqttRetainedRequest{filter, listing->position()},
                                   [&call, filter, listing, limit](const MqttRetainedResponse& page) {
                                       listing->add(page);
                                       if (!page.more) {
                                           if (!listing->messages().empty() || listing->beyond().empty())
                                               return call.respond(mqtt_retained_json(*listing, limit));
                                           *listing = sedge::mqtt::RetainedListing(listing->beyond(),
                                                                                   http_limits::kDefaultReadBytes);
                                       }
                                       read_retained(call, filter, listing, limit);
                                   });
}

void list_retained(ApiCall& call) {
    Arguments& arguments = call.arguments();
    const std::string first = std::string(arguments.text("after").value_or("")) + '\0';
    const std::uint64_t limit =
        arguments.number("limit", 1, http_limits::kMaxPageItems).value_or(http_limits::kDefaultPageItems);
    read_retained(call, arguments.text("filter").value_or("#"),
                  std::make_shared<sedge::mqtt::RetainedListing>(first, http_limits::kDefaultReadBytes),
                  static_cast<std::size_t>(limit));
}

void produce_retained(ApiCall& call, const std::string& topic, std::string_view name, std::string_view value) {
    Buffer headers;
    MsgpackWriter writer(headers);
    writer.map(1);
    writer.str(sedge::mqtt::kRetainHeader);
    writer.str("1");
    ProduceRequest request;
    request.topic = topic;
    request.key = as_bytes(name);
    request.value = as_bytes(value);
    request.headers = headers;
    call.ask<ProduceResponse>(request, [&call, topic, name](const ProduceResponse& stored) {
        call.respond(mqtt_published_json(name, topic, stored.partition, stored.offset));
    });
}

void store_retained(ApiCall& call, std::string_view name, std::string_view value) {
    call.ask<FindMqttTopicResponse>(FindMqttTopicRequest{name, true}, [&call, name,
                                                                       value](const FindMqttTopicResponse& found) {
        if (found.exists) return produce_retained(call, found.topic, name, value);
        call.send(CreateTopicRequest{found.topic, 1, kDefaultReplicas, {{"max_batch_bytes", "4MB"}}},
                  [&call, topic = found.topic, name, value](const Reply& reply) {
                      const Status status = reply.status();
                      status.ok() || status.code == ErrorCode::topic_exists ? produce_retained(call, topic, name, value)
                                                                            : call.fail(status);
                  });
    });
}

// Below '$', only clearing needs no rule.
template <bool kClears>
void set_retained(ApiCall& call) {
    const std::string_view name = call.arguments().required_text("mqtt_topic");
    const std::string_view value = kClears ? std::string_view("") : call.request().body;
    if (value.empty() || !name.starts_with('$')) return store_retained(call, name, value);
    call.ask<FindMqttTopicResponse>(FindMqttTopicRequest{name}, [&call, name, value](const FindMqttTopicResponse&) {
        store_retained(call, name, value);
    });
}

constexpr Route kMqttRoutes[] = {
    {"GET", "/mqtt/clients", list_mqtt_clients},
    {"GET", "/mqtt/clients/{client}", describe_mqtt_client},
    {"DELETE", "/mqtt/clients/{client}", take_mqtt_client<true>},
    {"POST", "/mqtt/clients/{client}/disconnect", take_mqtt_client<false>},
    {"GET", "/mqtt/retained", list_retained},
    {"PUT", "/mqtt/retained", set_retained<false>, Route::Kind::with_records},
    {"DELETE", "/mqtt/retained", set_retained<true>},
    {"GET", "/mqtt/rules", list_mqtt_rules},
    {"POST", "/mqtt/rules", add_mqtt_rule},
    {"DELETE", "/mqtt/rules", remove_mqtt_rule},
};

}  // namespace

std::span<const Route> mqtt_routes() { return kMqttRoutes; }

}  // namespace sedge::gateway
