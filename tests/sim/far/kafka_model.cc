#include "tests/sim/far/kafka_model.h"

#include <algorithm>
#include <array>
#include <vector>

#include "node/gateway/kafka/codec/batches.h"
#include "node/gateway/kafka/codec/big_endian.h"
#include "node/gateway/kafka/codec/messages.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

using namespace gateway::kafka;

constexpr std::size_t kKafkaIdBytes = 16, kLeaderEpochAt = 12;
constexpr std::uint64_t kFetchLookUs = 20'000;

std::string host_of(std::int64_t broker) { return "k" + std::to_string(broker + 1); }

// An id is the name, filled up with spaces.
std::string id_of(std::string name) { return name.append(kKafkaIdBytes - name.size(), ' '); }
std::string name_in(const KafkaFields& topic) {
    const std::string_view text = topic.is_null("name") ? topic.text("id") : topic.text("name");
    return std::string(text.substr(0, text.find(' ')));
}

// Writes the response's topics and partitions, in the order of the request's.
template <class Write>
void for_each_partition(const KafkaFields& request, KafkaWriter& out, bool has_ids, const Write& write) {
    out.array("topics", request.items("topics"), [&](KafkaWriter& topic_out, const KafkaFields& topic) {
        const std::string name = has_ids ? name_in(topic) : std::string(topic.text("name"));
        topic_out.text("name", name);
        if (has_ids) topic_out.bytes("id", as_bytes(id_of(name)));
        topic_out.array("partitions", topic.items("partitions"),
                        [&](KafkaWriter& partition_out, const KafkaFields& partition) {
                            partition_out.number("index", partition.number("index"));
                            write(KafkaLogs::Place{name, partition.number("index")}, partition, partition_out);
                        });
    });
}

Buffer wire_bytes(const KafkaLogs::Batch& batch) {
    Buffer bytes = batch.header.marker == Marker::none ? make_kafka_batch(batch.header, batch.body)
                                                       : to_kafka_batch(batch.header, {}, true)->head;
    store_be(bytes, kLeaderEpochAt, 4, batch.header.epoch.value);
    return bytes;
}

}  // namespace

void KafkaModel::accept(const std::shared_ptr<FarPeer>& peer) {
    const auto client = std::make_shared<Client>(Client{peer, peer->endpoint.starts_with("k1") ? 0 : 1});
    peer->on_bytes = [this, client](ByteView bytes) {
        client->input.insert(client->input.end(), bytes.begin(), bytes.end());
        if (client->waiting_since_us == 0 && client->throttle_ms == 0) serve(client);
    };
}

std::string KafkaModel::move_leaders() {
    time_.note("Kafka's leaders move");
    time_.mark("moved leaders");
    for (auto& [name, partitions] : logs_.topics()) {
        for (KafkaLogs::Partition& each : partitions) {
            if (time_.random.one_in(2)) std::tie(each.leader, each.epoch) = std::pair(1 - each.leader, each.epoch + 1);
        }
    }
    return host_of(std::exchange(coordinator_, 1 - coordinator_)) + ":9092";
}

void KafkaModel::serve(const std::shared_ptr<Client>& client) {
    while (!client->peer->is_closed && client->input.size() >= 4 &&
           std::ssize(client->input) - 4 >= load_be(client->input, 0, 4)) {
        const ByteView frame =
            ByteView(client->input).subspan(4, static_cast<std::size_t>(load_be(client->input, 0, 4)));
        const RequestHeader header = read_request_header(frame).value_or(RequestHeader{-1});
        const KafkaApi* api = find_api(header.key);
        const auto request =
            api == nullptr ? std::nullopt : read_request(header, api->request, api->encoding(header.version));
        if (!request) violated("a link sends a malformed request to Kafka");
        if (client->waiting_since_us == 0) client->waiting_since_us = time_.clock.now_us();
        if (api->key == ApiKey::fetch && !has_records_for(*request, client->broker) &&
            time_.clock.now_us() <
                client->waiting_since_us + static_cast<std::uint64_t>(request->number("max_wait_ms")) * 1'000)
            return time_.later(kFetchLookUs, [this, client] { serve(client); });
        client->waiting_since_us = 0;
        Buffer response(4);
        append_be(response, 4, header.correlation_id);
        if (api->encoding(header.version).is_flexible) response.push_back({});
        KafkaWriter out(api->response, api->encoding(header.version), response);
        respond(*client, header.key, *request, out);
        if (api->key == ApiKey::produce && time_.random.one_in(60)) {
            client->throttle_ms = time_.random.magnitude(100, 4'000);
            out.count("throttle_ms", client->throttle_ms);
        }
        out.finish();
        store_be(response, 0, 4, std::ssize(response) - 4);
        client->input.erase(client->input.begin(), client->input.begin() + 4 + std::ssize(frame));
        client->peer->send(std::move(response));
        if (client->throttle_ms == 0) continue;
        time_.mark("throttled connections");
        return time_.later(client->throttle_ms * 1'000, [this, client] {
            client->throttle_ms = 0;
            serve(client);
        });
    }
}

void KafkaModel::respond(const Client& client, std::int64_t key, const Fields& request, Writer& out) {
    switch (static_cast<ApiKey>(key)) {
        case ApiKey::api_versions: return list_versions(out);
        case ApiKey::metadata: return describe(request, out);
        case ApiKey::produce: return produce(client.broker, request, out);
        case ApiKey::fetch: return fetch(client.broker, request, out);
        case ApiKey::list_offsets: return list_offsets(client.broker, request, out);
        case ApiKey::describe_configs: return;
        case ApiKey::find_coordinator:
            out.number("id", coordinator_);
            out.text("host", host_of(coordinator_));
            return out.number("port", 9092);
        default: return coordinate(client.broker, key, request, out);
    }
}

void KafkaModel::list_versions(Writer& out) const {
    std::vector<const KafkaApi*> apis;
    for (const KafkaApi& each : served_apis()) {
        if (terms_.has_transactions || each.key != ApiKey::end_txn) apis.push_back(&each);
    }
    out.array("apis", apis, [this](Writer& item, const KafkaApi* api) {
        const bool is_cut = terms_.is_old && api->key != ApiKey::offset_fetch;
        item.number("key", static_cast<std::int64_t>(api->key));
        item.number("min_version", api->min_version);
        item.number("max_version",
                    is_cut ? std::min(api->max_version, api->first_flexible_version - 1) : api->max_version);
    });
}

void KafkaModel::describe(const Fields& request, Writer& out) {
    out.array("brokers", std::array<std::int64_t, 2>{0, 1}, [](Writer& broker, std::int64_t id) {
        broker.number("id", id);
        broker.text("host", host_of(id));
        broker.number("port", 9092);
    });
    out.text("cluster_id", "model");
    std::vector<std::string> names;
    for (const Fields& each : request.items("topics")) names.emplace_back(each.text("name"));
    for (const auto& [name, partitions] : logs_.topics()) {
        if (request.is_null("topics")) names.push_back(name);
    }
    out.array("topics", names, [this](Writer& topic, const std::string& name) {
        const auto found = logs_.topics().find(name);
        topic.error(found == logs_.topics().end() ? Error::unknown_topic_or_partition : Error::none);
        topic.text("name", name);
        if (found == logs_.topics().end()) return;
        topic.bytes("id", as_bytes(id_of(name)));
        topic.array("partitions", found->second,
                    [first = found->second.data()](Writer& partition, const KafkaLogs::Partition& each) {
                        partition.number("index", &each - first);
                        partition.number("leader", each.leader);
                        partition.number("leader_epoch", each.epoch);
                    });
    });
}

KafkaModel::Error KafkaModel::leader_error(const KafkaLogs::Place& place, std::int64_t broker) {
    const KafkaLogs::Partition* partition = logs_.find(place);
    return partition == nullptr          ? Error::unknown_topic_or_partition
           : partition->leader == broker ? Error::none
                                         : Error::not_leader_or_follower;
}

void KafkaModel::produce(std::int64_t broker, const Fields& request, Writer& out) {
    for_each_partition(
        request, out, false, [&](const KafkaLogs::Place& place, const Fields& partition, Writer& result) {
            const ByteView records = partition.bytes("records");
            const InboundBatch batch = to_native_batch(records);
            require(batch.error == Error::none, "a link sends valid batches");
            Error error =
                records.size() > terms_.max_batch_bytes ? Error::message_too_large : leader_error(place, broker);
            if (error == Error::none)
                error = logs_.append(std::string(request.text("transactional_id")), place, batch.header,
                                     records.subspan(kKafkaHeaderBytes));
            // The leader has the batch, but cannot tell.
            result.error(error == Error::none && time_.random.one_in(200) ? Error::request_timed_out : error);
            if (error == Error::none)
                result.count("offset", logs_.find(place)->batches.back().header.base_offset.value);
        });
}

bool KafkaModel::has_records_for(const Fields& request, std::int64_t broker) {
    for (const Fields& topic : request.items("topics")) {
        for (const Fields& each : topic.items("partitions")) {
            const KafkaLogs::Place place{name_in(topic), each.number("index")};
            if (leader_error(place, broker) != Error::none ||
                std::cmp_greater(logs_.find(place)->stable_end().value, each.number("offset")))
                return true;
        }
    }
    return false;
}

void KafkaModel::fetch(std::int64_t broker, const Fields& request, Writer& out) {
    for_each_partition(request, out, true, [&](const KafkaLogs::Place& place, const Fields& asked, Writer& result) {
        const Offset from{static_cast<std::uint64_t>(asked.number("offset"))};
        if (const Error error = leader_error(place, broker); error != Error::none) return result.error(error);
        const KafkaLogs::Partition& partition = *logs_.find(place);
        if (from > partition.end()) return result.error(Error::offset_out_of_range);
        Buffer records;
        std::vector<const BatchHeader*> aborted;
        for (const KafkaLogs::Batch& each : partition.batches) {
            if (each.header.end_offset() <= from || each.header.base_offset >= partition.stable_end() ||
                each.is_compacted_away)
                continue;
            const Buffer bytes = wire_bytes(each);
            const std::size_t room = records.empty() ? bytes.size()
                                                     : static_cast<std::size_t>(std::max<std::int64_t>(
                                                           asked.number("max_bytes") - std::ssize(records), 0));
            records.insert(records.end(), bytes.begin(),
                           bytes.begin() + static_cast<std::ptrdiff_t>(std::min(room, bytes.size())));
            if (each.outcome == KafkaLogs::Outcome::aborted && bug_ != FarBug::pull_aborted)
                aborted.push_back(&each.header);
            if (room < bytes.size()) break;
        }
        result.count("high_watermark", partition.end().value);
        result.count("stable_end", partition.stable_end().value);
        result.number("start", 0);
        result.array("aborted", aborted, [](Writer& item, const BatchHeader* header) {
            item.number("producer", to_kafka_producer(header->producer_id));
            item.count("offset", header->base_offset.value);
        });
        result.bytes("records", records);
    });
}

void KafkaModel::list_offsets(std::int64_t broker, const Fields& request, Writer& out) {
    for_each_partition(request, out, false, [&](const KafkaLogs::Place& place, const Fields& asked, Writer& result) {
        const Error error = leader_error(place, broker);
        result.error(error);
        result.count(
            "offset",
            error == Error::none && asked.number("timestamp") == -1
                ? (request.flag("isolation") ? logs_.find(place)->stable_end() : logs_.find(place)->end()).value
                : 0);
    });
}

void KafkaModel::coordinate(std::int64_t broker, std::int64_t key, const Fields& request, Writer& out) {
    const auto api = static_cast<ApiKey>(key);
    const std::string name(api == ApiKey::offset_fetch ? "" : request.text("transactional_id"));
    const bool is_misplaced = broker != coordinator_ && (api != ApiKey::init_producer_id || !name.empty());
    const Error refusal = is_misplaced              ? Error::not_coordinator
                          : time_.random.one_in(50) ? Error::coordinator_load_in_progress
                                                    : Error::none;
    if (api == ApiKey::offset_fetch) {
        for_each_partition(request, out, false,
                           [&](const KafkaLogs::Place& /*place*/, const Fields& /*asked*/, Writer& result) {
                               std::string metadata;
                               const Error error = logs_.offset_of(std::string(request.text("group")), metadata);
                               result.text("metadata", metadata);
                               result.error(error);
                           });
        return out.error(refusal);
    }
    KafkaLogs::Session session{request.number("producer"), request.number("epoch")};
    if (api == ApiKey::init_producer_id) {
        out.error(refusal != Error::none
                      ? refusal
                      : logs_.init(name, static_cast<std::uint64_t>(request.number("timeout_ms")), session));
        out.number("producer", session.producer);
        return out.number("epoch", session.epoch);
    }
    if (api == ApiKey::add_offsets_to_txn)
        return out.error(refusal != Error::none ? refusal : logs_.enlist(name, session, std::nullopt));
    if (api == ApiKey::end_txn)
        return out.error(refusal != Error::none ? refusal : logs_.end(name, session, request.flag("commit")));
    for_each_partition(request, out, false, [&](const KafkaLogs::Place& place, const Fields& asked, Writer& result) {
        if (refusal != Error::none) return result.error(refusal);
        result.error(api == ApiKey::add_partitions_to_txn
                         ? logs_.enlist(name, session, place)
                         : logs_.commit_offset(name, session, std::string(request.text("group")),
                                               std::string(asked.text("metadata"))));
    });
}

}  // namespace sedge::sim
