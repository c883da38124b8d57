// A Kafka session with a client, a node and a clock that a test or a fuzzer plays.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/kafka/codec/batches.h"
#include "node/gateway/kafka/codec/big_endian.h"
#include "node/gateway/kafka/session/kafka_session.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::gateway::kafka {

inline SharedBytes native_sample_batch() {
    BatchBuilder builder;
    for (const char* text : {"a", "\xff"}) builder.add(1, as_bytes(text), as_bytes(text), {{"h", as_bytes(text)}});
    return SharedBytes::take(builder.finish());
}

inline Buffer kafka_sample_batch() {
    const SharedBytes native = native_sample_batch();
    return to_kafka_batch(read_batch_header(native.view()).value(), native.view(), true).value().head;
}

// Gives each field a value that its handler accepts, and each array one element.
inline void write_sample(KafkaWriter& out, const Layout& layout) {
    for (const FieldLayout& field : layout) {
        const std::string_view name = field.name;
        if (field.is_array()) {
            if (name == "assignments") continue;
            out.array(ArrayField(field), std::array{0},
                      [&field](KafkaWriter& item, int) { write_sample(item, field.elements); });
        } else if (field.type == FieldLayout::Type::number) {
            const bool is_one =
                name == "acks" || name == "partitions" || name == "replicas" || name.ends_with("_bytes");
            out.number(NumberField(field), name.ends_with("_ms")               ? 6'000
                                           : name == "type" || name == "count" ? 2
                                           : is_one                            ? 1
                                                                               : 0);
        } else if (name == "regex" || name == "assignor") {
            out.text(BytesField(field), name == "regex" ? "^(?:a|b[0-2])\\.x?.*$" : "uniform");
        } else if (name == "records") {
            out.bytes(BytesField(field), kafka_sample_batch());
        } else if (field.type != FieldLayout::Type::uuid) {
            out.text(BytesField(field), name == "mechanism" ? "PLAIN" : name == "value" ? "1000" : "retention.ms");
        }
    }
}

// With its length.
inline Buffer sample_request(const KafkaApi& api, int version, std::int64_t correlation_id = 7) {
    Buffer out(4);
    append_be(out, 2, static_cast<std::int64_t>(api.key));
    append_be(out, 2, version);
    append_be(out, 4, correlation_id);
    append_be(out, 2, -1);
    if (api.encoding(version).is_flexible) out.push_back(std::byte{0});
    KafkaWriter writer(api.request, api.encoding(version), out);
    write_sample(writer, api.request);
    writer.finish();
    store_be(out, 0, 4, std::ssize(out) - 4);
    return out;
}

// A success with the content on which the handlers branch.
inline ResponseBody plausible_reply(const RequestBody& request) {
    const std::string name = "retention.ms";  // of everything in a sample request
    const TopicInfo topic{name, {}, {{"cleanup", "delete"}}, {{{}, "b", {}, {"a", "b"}, {"b"}, {}, {}, {}}}};
    const std::vector<NodeInfo> nodes{{"b", "", "alive", "", true, {{std::string(kAddressLabel), "[::1]:9"}}}};
    if (const auto* produce = std::get_if<ProduceManyRequest>(&request)) {
        return ProduceManyResponse{std::vector<ProducedPart>(produce->partitions.size())};
    }
    if (const auto* fetch = std::get_if<FetchManyRequest>(&request)) {
        FetchManyResponse response{std::vector<FetchedPart>(fetch->partitions.size())};
        response.partitions.front().size = static_cast<std::uint32_t>(native_sample_batch().size());
        return response;
    }
    const std::string_view api = api_name(request);
    if (api == "metadata") return MetadataResponse{nodes, {topic}, {"other"}};
    if (api == "cluster_info") return ClusterInfoResponse{"mesh", nodes};
    if (api == "list_users") return ListUsersResponse{{{"ann"}}};
    if (api == "delete_topic") return DeleteTopicResponse{};
    if (api.ends_with("_topic")) return TopicResponse{topic};
    if (api == "list_offsets" || api == "purge") return ListOffsetsResponse{{1}};
    if (api == "fetch") return FetchResponse{};
    if (api == "list_groups") return ListGroupsResponse{{{"g", 1}}};
    if (api == "describe_group") return DescribeGroupResponse{{{"m", {name}, {{name, {}}}}}, {{name, {}, {1}}}};
    if (api == "consumer_heartbeat") return ConsumerHeartbeatResponse{3, {{{}, {PartitionIndex{2}}}}};
    if (api == "describe_members")
        return DescribeMembersResponse{
            3, {{"m", "", 3, {name}, {{{}, {PartitionIndex{2}}, name}}, {{{}, {PartitionIndex{1}}, name}}}}};
    if (api == "delete_group") return DeleteGroupResponse{};
    if (api == "join_group") return JoinGroupResponse{"m", false, 1, "consumer", "range", "m", {{"m"}}};
    if (api == "sync_group") return SyncGroupResponse{"consumer"};
    if (api == "list_transactions") return ListTransactionsResponse{};
    if (api.find("transaction") != std::string_view::npos) return TransactionResponse{{1}, 0};
    return CommitOffsetsResponse{};
}

struct KafkaRig final : KafkaEnvironment {
    using Node = std::function<ResponseBody(const RequestBody&)>;

    explicit KafkaRig(bool needs_login = false) : session({policy, *this, channel, "/host", !needs_login}, 0) {}

    // Returns how many bytes the session has taken.
    std::size_t send(ByteView bytes, std::size_t piece_bytes = SIZE_MAX) {
        std::size_t sent = 0;
        for (run(); sent < bytes.size() && !session.has_ended(); run()) {
            const MutableBytes space = session.input_space();
            const std::size_t size = std::min({space.size(), bytes.size() - sent, piece_bytes});
            if (size == 0) break;
            std::memcpy(space.data(), bytes.data() + sent, size);
            session.on_input(size, now_ms);
            sent += size;
        }
        return sent;
    }

    void run() {
        due_ms = session.poll(now_ms);
        while (channel.has_request()) requests.push_back(channel.take_request());
        if (on_token) {
            std::exchange(on_token, nullptr)(sasl_step);
            return run();
        }
        while (is_reading && !session.output().empty()) {
            received.insert(received.end(), session.output().begin(), session.output().end());
            session.on_written(session.output().size(), now_ms);
            if (session.output().empty()) return run();
        }
    }

    // Responds to the waiting native request at this index.
    void respond(std::size_t index, const Node& node = plausible_reply) {
        const EncodedRequest encoded = std::move(requests.at(index));
        requests.erase(requests.begin() + static_cast<std::ptrdiff_t>(index));
        const auto decoded = decode_request(encoded.header);
        Buffer header;
        if (const auto* error = std::get_if<RequestError>(&decoded)) {
            encode_response(error->correlation_id.value(), ErrorResponse{error->status, {}, {}, {}}, header);
        } else {
            encode_response(std::get<Request>(decoded).correlation_id, node(std::get<Request>(decoded).body), header);
        }
        channel.on_response(now_ms, header, frames);
        run();
    }

    void pass(std::uint64_t duration_ms) {
        now_ms += duration_ms;
        run();
    }

    bool has_memory(MemoryUse) override { return is_memory_free; }
    std::uint64_t output_bytes_per_second() override { return output_quota; }
    void authenticate(SaslMechanism, std::string_view, std::function<void(const SaslStep&)> done) override {
        on_token = std::move(done);
    }
    std::uint64_t random_number() override { return 4; }
    void on_request() override {}
    void on_refusal(KafkaRefusal reason, std::string_view) override { refusals.push_back(reason); }
    void on_skipped_loss(std::string_view, std::uint32_t, std::uint64_t, std::uint64_t) override { ++skipped_losses; }
    std::string_view user_name() override { return user; }

    KafkaPolicy policy{.node_name = "a",
                       .address = "host:9092",
                       .creates_topics = true,
                       .check_setting = [](std::string_view, std::string_view) { return Status{}; }};
    RequestChannel channel;
    KafkaSession session;
    std::vector<EncodedRequest> requests;
    std::vector<SharedBytes> frames{native_sample_batch()};  // the body of each native response
    std::string user;
    std::size_t skipped_losses = 0;
    Buffer received;
    std::vector<KafkaRefusal> refusals;
    std::function<void(const SaslStep&)> on_token;
    SaslStep sasl_step{{}, {}, true};
    std::uint64_t now_ms = 0;
    std::uint64_t due_ms = 0;
    std::uint64_t output_quota = 0;
    bool is_reading = true;
    bool is_memory_free = true;
};

inline KafkaRig::Node failing_with(ErrorCode code) {
    return [code](const RequestBody&) { return ErrorResponse{{code, "no"}, {}, {}, {}}; };
}

}  // namespace sedge::gateway::kafka
