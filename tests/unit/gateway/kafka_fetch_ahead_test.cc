// The Kafka port serves a quick consumer's next fetch before it arrives.
#include "node/gateway/kafka/kafka_limits.h"
#include "schema/batch/crc32c.h"
#include "tests/unit/gateway/kafka_exchange.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kAheadVersion = 11;

// A client of a partition whose batches have two records each.
struct QuickConsumer {
    ResponseBody read_log(const RequestBody& body) {
        const Offset offset = std::get<FetchManyRequest>(body).partitions.at(0).offset;
        const SharedBytes sample = native_sample_batch();
        Buffer batch(sample.view().begin(), sample.view().end());
        stamp_batch(batch, offset, 1, Epoch{1});
        FetchedPart part;
        part.end = part.high_watermark = part.stable_end = end;
        part.size = static_cast<std::uint32_t>(batch.size());
        rig.frames = {SharedBytes::take(std::move(batch))};
        ++reads;
        return FetchManyResponse{{part}};
    }

    void serve() {
        while (!rig.requests.empty()) rig.respond(0, [this](const RequestBody& body) { return read_log(body); });
    }

    void ask(std::int64_t offset, std::int64_t isolation = 0) {
        Buffer request = request_of(ApiKey::fetch, kAheadVersion, [&](KafkaWriter& out) {
            out.number("max_wait_ms", 500);
            out.number("min_bytes", 1);
            out.number("max_bytes", 1 << 20);
            out.number("isolation", isolation);
            write_one_partition(out, [&](KafkaWriter& item) {
                item.number("offset", offset);
                item.number("max_bytes", 1 << 20);
            });
        });
        store_be(request, 8, 4, ++correlation_id);
        rig.received.clear();
        rig.send(request);
    }

    // Of the response's first batch.
    std::int64_t received_offset() const {
        const KafkaFields response = only_response(rig, api_of(ApiKey::fetch), kAheadVersion);
        REQUIRE(load_be(rig.received, 4, 4) == correlation_id);
        return load_be(first_partition(response).bytes("records"), 0, 8);
    }

    // The node is then reading the offset 4, if it reads ahead.
    void fetch_twice() {
        for (const std::int64_t offset : {0, 2}) {
            ask(offset);
            rig.respond(0, [this](const RequestBody& body) { return read_log(body); });
            REQUIRE(received_offset() == offset);
        }
    }

    KafkaRig rig;
    Offset end{100};
    std::int64_t correlation_id = 0;
    std::size_t reads = 0;
};

}  // namespace

TEST_CASE_METHOD(QuickConsumer, "The next fetch of a backlog is ready when it arrives", "[kafka_fetch_ahead]") {
    fetch_twice();
    for (std::int64_t offset = 4; offset < 100; offset += 2) {
        serve();
        ask(offset);
        REQUIRE(received_offset() == offset);
    }
    CHECK(rig.requests.empty());
    CHECK(reads == 50);
    CHECK(rig.session.buffered_bytes() == 0);
}

TEST_CASE_METHOD(QuickConsumer, "A fetch waits for the read that is under way for it", "[kafka_fetch_ahead]") {
    end = Offset{6};
    fetch_twice();
    ask(4);
    CHECK(rig.received.empty());
    serve();
    CHECK(received_offset() == 4);
    CHECK(reads == 3);
}

TEST_CASE_METHOD(QuickConsumer, "Another fetch, or a late one, gets a read of its own", "[kafka_fetch_ahead]") {
    const auto [offset, isolation, pause_ms] = GENERATE(
        table<std::int64_t, std::int64_t, std::uint64_t>({{40, 0, 0}, {4, 1, 0}, {4, 0, kafka_limits::kFetchAheadMs}}));
    fetch_twice();
    serve();
    CHECK(rig.due_ms == kafka_limits::kFetchAheadMs);
    rig.pass(pause_ms);
    CHECK((rig.session.buffered_bytes() == 0) == (pause_ms != 0));
    ask(offset, isolation);
    CHECK(rig.received.empty());
    serve();
    CHECK(received_offset() == offset);
    CHECK(reads == 4);
}

TEST_CASE_METHOD(QuickConsumer, "Nothing is read ahead under a quota, or without memory", "[kafka_fetch_ahead]") {
    if (GENERATE(false, true))
        rig.output_quota = 1'000'000;
    else
        rig.is_memory_free = false;
    fetch_twice();
    CHECK(rig.requests.empty());
}

TEST_CASE("A batch's checksum for Kafka follows from the stored one", "[kafka_fetch_ahead]") {
    const bool is_damaged = GENERATE(false, true);
    Buffer native = to_native_batch(kafka_sample_batch()).bytes;
    if (is_damaged) native.back() ^= std::byte{1};
    const OutboundBatch batch = to_kafka_batch(read_batch_header(native).value(), native, true).value();
    const std::uint32_t checksum = crc32c(batch.tail, crc32c(ByteView(batch.head).subspan(21)));
    CHECK((checksum != static_cast<std::uint32_t>(load_be(batch.head, 17, 4))) == is_damaged);
}

}  // namespace sedge::gateway::kafka
