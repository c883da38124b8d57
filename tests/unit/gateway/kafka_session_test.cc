// The Kafka session and its codec, without sockets. tests/cluster/test_kafka_*.py have the real clients.
#include <catch2/catch.hpp>
#include <fstream>

#include "node/gateway/kafka/apis/brokers.h"
#include "node/gateway/kafka/codec/sasl_tokens.h"
#include "node/gateway/kafka/kafka_limits.h"
#include "tests/unit/gateway/kafka_exchange.h"

namespace sedge::gateway::kafka {
namespace {

// Of version 12, for one partition, with a wait of a second.
Buffer fetch_of_at_least(std::size_t min_bytes, std::size_t partition_bytes = 1U << 20) {
    return request_of(ApiKey::fetch, 12, [=](KafkaWriter& out) {
        out.number("max_wait_ms", 1'000);
        out.count("min_bytes", min_bytes);
        out.number("max_bytes", 1 << 20);
        write_one_partition(out, [=](KafkaWriter& item) { item.count("max_bytes", partition_bytes); });
    });
}

}  // namespace

TEST_CASE("The codec writes a known message in both encodings, and reads it", "[kafka_session]") {
    const Layout layout = parse_layout("a:i16=-2 old:i8@0-0 names:<name:str?> items:[n:i32@1=5] b:bytes?");
    const ArrayField names(layout[2]), items(layout[3]);
    const NumberField number(layout[3].elements[0]);
    const auto written = [&](Encoding encoding) {
        Buffer out;
        KafkaWriter writer(layout, encoding, out);
        writer.number(NumberField(layout[1]), 9);
        writer.array(names, std::array{"x", ""}, [](KafkaWriter& item, const char* name) { item.text("name", name); });
        writer.array(items, std::array{1}, [&](KafkaWriter& item, int n) { item.number(number, n); });
        writer.finish();
        return std::string(as_text(out));
    };
    using namespace std::string_literals;
    CHECK(written({0, false}) == "\xff\xfe\x09\0\0\0\2\0\1x\xff\xff\0\0\0\1\xff\xff\xff\xff"s);
    CHECK(written({1, true}) == "\xff\xfe\3\2x\0\2\0\0\0\1\0\0\0"s);

    const std::string with_tags = "\xff\xfe\2\0\3\0\0\0\1\1\x81\1\2??\0\0\0\2\0\2z\0"s;
    const KafkaFields fields = KafkaFields::check(layout, {1, true}, as_bytes(with_tags)).value();
    CHECK(fields.number(NumberField(layout[0])) == -2);
    CHECK(fields.items(names).at(0).is_null("name"));
    CHECK(fields.items(items).at(1).number(number) == 2);
    CHECK(fields.text(BytesField(layout[4])) == "z");
}

TEST_CASE("Every version of every API gets a well-formed response, also if the node fails", "[kafka_session]") {
    for (const KafkaApi& api : served_apis()) {
        for (int version = api.min_version; version <= api.max_version; ++version) {
            for (const ErrorCode code : {ErrorCode::ok, ErrorCode::not_leader, ErrorCode::unknown_topic}) {
                CAPTURE(api.name, version, to_string(code));
                KafkaRig rig;
                rig.send(sample_request(api, version), 5);
                serve_to_the_end(rig, code == ErrorCode::ok ? plausible_reply : failing_with(code));
                if (api.key == ApiKey::metadata && code != ErrorCode::ok) {
                    CHECK(rig.received.empty());
                } else {
                    only_response(rig, api, version);
                }
            }
        }
    }
}

TEST_CASE("Produce requests run together, and others wait for them", "[kafka_session]") {
    KafkaRig rig;
    for (const int number : {1, 2}) rig.send(sample_request(api_of(ApiKey::produce), 9, number));
    rig.send(sample_request(api_of(ApiKey::heartbeat), 4, 3));
    REQUIRE(rig.requests.size() == 2);
    rig.respond(1);
    CHECK(rig.received.empty());
    rig.session.on_stopping();
    CHECK_FALSE(rig.session.has_ended());
    rig.respond(0);
    CHECK(load_be(rig.received, 4, 4) == 1);
    CHECK(load_be(rig.received, rig.received.size() / 2 + 4, 4) == 2);
    CHECK((rig.requests.empty() && rig.session.has_ended()));

    KafkaRig flooded;
    const Buffer request = sample_request(api_of(ApiKey::produce), 9);
    while (flooded.send(request) == request.size()) {
    }
    CHECK(flooded.requests.size() == kafka_limits::kMaxPipelinedRequests);
}

TEST_CASE("A fetch is delayed while the node is busy or the memory is short", "[kafka_session]") {
    const KafkaApi& fetch = api_of(ApiKey::fetch);
    KafkaRig rig;
    rig.send(sample_request(fetch, 12));
    rig.respond(0, failing_with(ErrorCode::busy));
    CHECK(rig.received.empty());
    SECTION("and then served") {
        serve_to_the_end(rig, plausible_reply);
        CHECK(as_text(first_partition(only_response(rig, fetch, 12)).bytes("records")) ==
              as_text(kafka_sample_batch()));
    }
    SECTION("and at last gets an error that clients retry") {
        serve_to_the_end(rig, failing_with(ErrorCode::busy));
        CHECK(first_partition(only_response(rig, fetch, 12)).number("error") == 6);
    }
}

TEST_CASE("A fetch gathers batches until it has min_bytes", "[kafka_session]") {
    const std::size_t batch_bytes = kafka_sample_batch().size();
    KafkaRig rig;
    const bool is_narrow = GENERATE(false, true);
    rig.send(fetch_of_at_least(3 * batch_bytes, is_narrow ? batch_bytes + 1 : 1U << 20));
    rig.pass(400);
    rig.respond(0);
    REQUIRE(rig.received.empty());
    CHECK(waiting<FetchManyRequest>(rig).partitions.at(0).offset == Offset{2});
    CHECK(waiting<FetchManyRequest>(rig).max_wait_ms == 600);
    std::size_t batches = 1;
    SECTION("or the partition's max_bytes") {
        serve_to_the_end(rig, plausible_reply);
        batches = is_narrow ? 1 : 3;
    }
    SECTION("or its time is up") {
        rig.respond(0, [](const RequestBody&) { return FetchManyResponse{{FetchedPart{}}}; });
    }
    SECTION("or meets an error, which the next fetch gets") { rig.respond(0, failing_with(ErrorCode::not_leader)); }
    const KafkaFields partition = first_partition(only_response(rig, api_of(ApiKey::fetch), 12));
    CHECK(partition.number("error") == 0);
    CHECK(partition.bytes("records").size() == batches * batch_bytes);
    CHECK(as_text(partition.bytes("records")).starts_with(as_text(kafka_sample_batch())));
}

TEST_CASE("A fetch does not wait for 0 bytes, and takes a second of its user's quota at most", "[kafka_session]") {
    KafkaRig rig;
    rig.output_quota = 5'000;
    rig.send(fetch_of_at_least(0));
    CHECK(waiting<FetchManyRequest>(rig).max_wait_ms == 0);
    CHECK(waiting<FetchManyRequest>(rig).max_bytes == 5'000);
}

TEST_CASE("A limit of the coordinator is logged, because the response cannot name it", "[kafka_session]") {
    KafkaRig rig;
    rig.send(sample_request(api_of(ApiKey::offset_commit), 8));
    serve_to_the_end(rig, failing_with(ErrorCode::record_too_large));
    CHECK(first_partition(only_response(rig, api_of(ApiKey::offset_commit), 8)).number("error") == 28);
    CHECK(rig.refusals == std::vector{KafkaRefusal::by_node});
}

TEST_CASE("Metadata marks the nodes' own topics, and the replicas that are down", "[kafka_session]") {
    KafkaRig rig;
    rig.send(sample_request(api_of(ApiKey::metadata), 9));
    rig.respond(0, [](const RequestBody&) {
        MetadataResponse response;
        for (const char* name : {"__groups", "__mqtt_sessions", "__heartbeats"})
            response.topics.push_back({name, {}, {}, {{{}, "b", {}, {"b", "gone"}, {"b"}, {}, {}, {}}}});
        return response;
    });
    rig.respond(0);
    std::vector<std::string_view> internal;
    for (const KafkaFields& topic : only_response(rig, api_of(ApiKey::metadata), 9).items("topics")) {
        if (topic.flag("is_internal")) internal.push_back(topic.text("name"));
        const auto offline = topic.items("partitions").at(0).items("offline");
        CHECK((offline.size() == 1 && offline[0].number("id") == broker_id("gone")));
    }
    CHECK(internal == std::vector<std::string_view>{"__consumer_offsets", "__mqtt_sessions"});
}

TEST_CASE("Errors that may pass become errors that clients retry", "[kafka_session]") {
    using E = KafkaError;
    const auto is_among = [](E error, std::vector<E> list) { return std::ranges::count(list, error) == 1; };
    for (const ErrorCode code : {ErrorCode::busy, ErrorCode::not_leader, ErrorCode::timed_out, ErrorCode::unconfirmed,
                                 ErrorCode::shutting_down, ErrorCode::not_enough_replicas, ErrorCode::disk_full}) {
        CAPTURE(to_string(code));
        CHECK(is_among(read_error(code), {E::not_leader_or_follower, E::kafka_storage_error}));
        CHECK(is_among(produce_error(code), {E::not_leader_or_follower, E::kafka_storage_error, E::request_timed_out,
                                             E::not_enough_replicas}));
        CHECK(group_error({code}) == E::coordinator_not_available);
        CHECK(transaction_error({code}, true) == E::coordinator_not_available);
    }
}

TEST_CASE("A session ends if its client does not log in, read or go on", "[kafka_session]") {
    const Buffer request = sample_request(api_of(ApiKey::api_versions), 0);
    KafkaRig stranger(true), deaf, slow, idle;
    deaf.is_reading = false;
    while (deaf.send(request) == request.size()) {
    }
    CHECK(deaf.session.buffered_bytes() < 2 * kafka_limits::kSmallBytes);
    slow.send(ByteView(request).first(6));
    for (KafkaRig* rig : {&stranger, &idle}) rig->send(request);
    for (const auto& [rig, limit_ms] : {std::pair(&stranger, kafka_limits::kLoginTimeoutMs),
                                        {&deaf, kafka_limits::kTransferTimeoutMs},
                                        {&slow, kafka_limits::kTransferTimeoutMs},
                                        {&idle, kafka_limits::kIdleTimeoutMs}}) {
        CHECK(rig->due_ms == limit_ms);
        rig->pass(limit_ms - 1);
        CHECK_FALSE(rig->session.has_ended());
        rig->pass(1);
        CHECK(rig->session.has_ended());
        CHECK(rig->refusals.size() == (rig == &idle ? 0U : 1U));
    }
}

TEST_CASE("A session outlasts a join that takes longer than its idle time", "[kafka_session]") {
    KafkaRig rig;
    rig.send(sample_request(api_of(ApiKey::join_group), 7));
    rig.pass(2 * kafka_limits::kIdleTimeoutMs);
    rig.respond(0);
    CHECK(only_response(rig, api_of(ApiKey::join_group), 7).text("member") == "m");
    CHECK_FALSE(rig.session.has_ended());
}

TEST_CASE("SASL tokens cannot name another user to act as", "[kafka_session]") {
    using namespace std::string_view_literals;
    CHECK(read_plain_token("ann\0ann\0p"sv).value().password == "p");
    CHECK_FALSE(read_plain_token("admin\0ann\0p"sv));
    CHECK(read_scram_first("n,a=ann,n=ann,r=x,extension=1").value().nonce == "x");
    CHECK_FALSE(read_scram_first("n,a=admin,n=ann,r=x"));
    CHECK_FALSE(read_scram_first("p=tls-unique,,n=ann,r=x"));
}

// In tests/fuzz/corpus/kafka: unit_gateway "[kafka_corpus]"
TEST_CASE("Write the seeds of the Kafka fuzzer", "[.][kafka_corpus]") {
    const auto write = [](const std::string& name, char choice, ByteView bytes) {
        std::ofstream(name, std::ios::binary) << choice << as_text(bytes);
    };
    for (const KafkaApi& api : served_apis()) {
        Buffer requests = sample_request(api, api.max_version);
        const Buffer oldest = sample_request(api, api.min_version);
        requests.insert(requests.end(), oldest.begin(), oldest.end());
        write(std::string(api.name), 0, requests);
    }
    write("batch", 1, kafka_sample_batch());
    write("regex", 1, as_bytes(R"(.*(?:^\Qa.b\E[0-2]?|(c\.\d)$).*)"));
    write("scram_first", 1, as_bytes("n,a=ann,n=ann,r=nonce"));
    write("scram_final", 1, as_bytes("c=biws,r=nonce,p=cHJvb2Y="));
}

}  // namespace sedge::gateway::kafka
