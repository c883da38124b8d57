// The routes about MQTT clients, rules and retained messages. All are read from the mesh, so any node serves them.
#include <memory>

#include "node/gateway/http_api/api_call.h"
#include "node/gateway/http_api/http_limits.h"
#include "node/gateway/http_api/routes.h"
#include "node/gateway/session/fetching.h"
#include "schema/mqtt/retained_record.h"
#include "schema/msgpack.h"
#include "schema/text/mqtt_json.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::gateway {
namespace {

using sedge::mqtt::StoredClient;

// Keeps the sessions of a range of ids while their topic is read. The range shrinks so that they fit one page.
class SessionPage {
  public:
    // `first` is a client id.
    SessionPage(std::string_view first, std::size_t limit)
        : first_(std::string(sedge::mqtt::kClientIdPrefix).append(first)), limit_(limit) {}

    // Takes the response to a fetch at position().
    Status read(const Reply& reply) {
        if (const ErrorResponse* error = reply.error()) {
            const auto next = end_of_gap(error->status.code, error->next_offset, position_);
            position_ = next.value_or(position_);
            return next ? Status{} : error->status;
        }
        BatchCursor batches(reply.frames);
        while (batches.next()) {
            (void)for_each_record(batches.bytes(), [this](Offset offset, const RecordView& record) {
                if (offset >= position_) add(record);
                return true;
            });
            position_ = std::max(position_, batches.header().end_offset());
        }
        return batches.status();
    }
    Offset position() const { return position_; }
    // The client id at which the next page begins; nothing if there is none.
    std::optional<std::string> next() const {
        return beyond_.empty() ? std::nullopt : std::optional(beyond_.substr(sedge::mqtt::kClientIdPrefix.size()));
    }
    std::vector<StoredClient> clients() const {
        std::vector<StoredClient> found;
        for (const auto& [id, rows] : rows_.sessions()) {
            if (auto client = sedge::mqtt::find_client(rows_, id.substr(sedge::mqtt::kClientIdPrefix.size())))
                found.push_back(std::move(*client));
        }
        for (StoredClient& client : found) sedge::mqtt::add_new_topics(client, seams_);
        return found;
    }

  private:
    void add(const RecordView& record) {
        const auto key = sedge::mqtt::decode_session_key(as_text(record.key.value_or(ByteView())));
        if (key && key->id.starts_with(sedge::mqtt::kSeamIdPrefix) && record.value) {
            if (auto seam = sedge::mqtt::decode_seam(*record.value)) seams_.push_back(std::move(*seam));
        }
        if (!key || !key->id.starts_with(sedge::mqtt::kClientIdPrefix) || key->id < first_) return;
        if (!beyond_.empty() && key->id >= beyond_) return;
        rows_.apply(*key, record.value);
        while (rows_.sessions().size() > limit_ ||
               (rows_.sessions().size() > 1 && rows_.size_bytes() > http_limits::kMaxReadBytes)) {
            beyond_ = rows_.sessions().rbegin()->first;
            rows_.erase(beyond_);
        }
    }

    const std::string first_;
    const std::size_t limit_;
    std::string beyond_;
    sedge::mqtt::SessionRows rows_;
    std::vector<sedge::mqtt::Seam> seams_;
    Offset position_;
};
using SessionPageRef = std::shared_ptr<SessionPage>;

void read_sessions(ApiCall& call, const SessionPageRef& page, const ApiCall::Task& then) {
    const auto on_reply = [&call, page, then](const Reply& reply) {
        if (const Status status = page->read(reply); !status.ok())
            return status.code == ErrorCode::unknown_topic ? then() : call.fail(status);
        const auto* fetched = std::get_if<FetchResponse>(&reply.body);
        const bool is_at_end =
            fetched != nullptr && page->position() >= fetched->stable_end.value_or(fetched->high_watermark);
        is_at_end ? then() : read_sessions(call, page, then);
    };
    call.send(fetch_of(kMqttSessionsTopic, PartitionIndex{}, page->position(), http_limits::kDefaultReadBytes, 0),
              on_reply);
}

// A topic that cannot be described counts as empty.
void count_backlogs(ApiCall& call, std::vector<StoredClient> found,
                    const std::function<void(const std::vector<StoredClient>&)>& then) {
    const auto clients = std::make_shared<std::vector<StoredClient>>(std::move(found));
    const auto topics = std::make_shared<sedge::mqtt::TopicsByName>();
    std::vector<std::string> names;
    for (const StoredClient& client : *clients) {
        for (const auto& cursor : client.session.delivery.cursors) {
            if (topics->try_emplace(cursor.topic).second) names.push_back(cursor.topic);
        }
    }
    const auto describe = [&call, topics, names](std::size_t index, const ApiCall::Task& done) {
        call.send(DescribeTopicRequest{names[index]}, [topics, name = names[index], done](const Reply& reply) {
            if (const auto* described = std::get_if<TopicResponse>(&reply.body)) (*topics)[name] = described->topic;
            done();
        });
    };
    call.for_each(names.size(), describe, [clients, topics, then] {
        for (StoredClient& client : *clients) client.backlog = sedge::mqtt::backlog_of(client, *topics);
        then(*clients);
    });
}

// A range may turn out to hold only sessions that have ended.
void list_mqtt_clients_from(ApiCall& call, std::string_view first, std::size_t limit) {
    const auto page = std::make_shared<SessionPage>(first, 2 * http_limits::kMaxPageItems);
    read_sessions(call, page, [&call, page, limit] {
        std::vector<StoredClient> clients = page->clients();
        const std::optional<std::string> next = page->next();
        if (clients.empty() && next) return list_mqtt_clients_from(call, *next, limit);
        const bool has_more = next || clients.size() > limit;
        if (clients.size() > limit) clients.resize(limit);
        count_backlogs(call, std::move(clients),
                       [&call, has_more](const auto& counted) { call.respond(mqtt_clients_json(counted, has_more)); });
    });
}

void list_mqtt_clients(ApiCall& call) {
    std::string first(call.arguments().text("after").value_or(""));
    if (!first.empty()) first.push_back('\0');
    const std::uint64_t limit =
        call.arguments().number("limit", 1, http_limits::kMaxPageItems).value_or(http_limits::kDefaultPageItems);
    list_mqtt_clients_from(call, first, static_cast<std::size_t>(limit));
}

void with_mqtt_client(ApiCall& call, const std::function<void(StoredClient, Offset position)>& then) {
    const auto page = std::make_shared<SessionPage>(call.name(), 1);
    read_sessions(call, page, [&call, page, then] {
        std::vector<StoredClient> clients = page->clients();
        if (!clients.empty() && clients.front().id == call.name())
            return then(std::move(clients.front()), page->position());
        call.respond(error_response({ErrorCode::bad_request, "the mesh has no session of this MQTT client"}, 404));
    });
}

void describe_mqtt_client(ApiCall& call) {
    with_mqtt_client(call, [&call](StoredClient client, Offset /*position*/) {
        count_backlogs(call, {std::move(client)},
                       [&call](const auto& counted) { call.respond(mqtt_client_json(counted.front())); });
    });
}

template <bool kEndsSession>
void take_mqtt_client(ApiCall& call) {
    with_mqtt_client(call, [&call](const StoredClient& client, Offset position) {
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
        call.send(CreateTopicRequest{found.topic, 1, found.replicas, {{"max_batch_bytes", "4MB"}}},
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
