#include "schema/batch/piece_cutting.h"

#include <catch2/catch.hpp>

#include <string>
#include <tuple>
#include <vector>

#include "schema/batch/kafka_records.h"
#include "schema/mqtt/retained_record.h"
#include "schema/support/to_size.h"
#include "tests/sim/random.h"

namespace sedge {
namespace {

// Offset, epoch, timestamp, value, and the offset at the origin.
using CutRecord = std::tuple<std::uint64_t, std::uint32_t, std::uint64_t, std::string, std::string>;

// Also checks that the batches are contiguous.
std::vector<CutRecord> records_to_copy(ByteView batches, Offset from) {
    std::vector<CutRecord> records;
    for (std::optional<Offset> end; !batches.empty();) {
        const BatchHeader header = check_appended_batch(batches).value();
        REQUIRE(end.value_or(header.base_offset) == header.base_offset);
        end = header.end_offset();
        const BatchExtension extension = read_extension(header, batches).value();
        const Status status =
            for_each_record(batches.first(header.size_bytes), [&](Offset offset, const RecordView& record) {
                std::string origin;
                if (const auto& first = extension.origin)
                    origin = std::string(first->mesh_id) +
                             std::to_string((first->base_offset + (offset - header.base_offset)).value);
                if (offset >= from && !extension.has_been_in("echo"))
                    records.emplace_back(offset.value, header.epoch.value, record.timestamp_ms,
                                         as_text(record.value.value_or(ByteView{})), origin);
                return true;
            });
        REQUIRE(status.ok());
        batches = batches.subspan(header.size_bytes);
    }
    return records;
}

// Plain, compressed, sparse, empty and copied batches of several epochs.
Buffer mixed_log(sim::Random& random, Offset& end) {
    Buffer log;
    Epoch epoch{1};
    for (std::uint64_t left = random.between(1, 20); left > 0; --left) {
        BatchBuilder builder(static_cast<Codec>(random.below(3)));
        for (std::uint64_t count = random.magnitude(1, 40); count > 0; --count) {
            if (random.one_in(10)) builder.skip(static_cast<std::uint32_t>(random.between(1, 3)));
            const Buffer value = random.one_in(2) ? Buffer(100) : random.bytes(to_size(random.below(100)));
            builder.add(random.below(1'000'000), std::nullopt, ByteView(value));
        }
        const Buffer built = builder.finish();
        BatchHeader header = read_batch_header(built).value();
        epoch.value += random.one_in(5) ? 1U : 0U;
        header.base_offset = end;
        header.epoch = epoch;
        BatchExtension extension;
        if (random.one_in(2)) extension.origin = {random.one_in(3) ? "echo" : "other", "t", {}, end + random.below(2)};
        const Buffer batch = random.one_in(6) ? emptied_batch(header)
                                              : assemble_batch(header, encode_extension(extension),
                                                               ByteView(built).subspan(header.body_at()));
        log.insert(log.end(), batch.begin(), batch.end());
        end = header.end_offset();
    }
    return log;
}

}  // namespace

TEST_CASE("Pieces hold exactly the records to copy, and fit their size", "[piece_cutting]") {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        CAPTURE(seed);
        sim::Random random(seed);
        Offset end;
        const Buffer log = mixed_log(random, end);
        const Offset first{random.below(read_batch_header(log)->count)};
        CutRules rules{to_size(random.magnitude(50, 5'000)), static_cast<Codec>(random.below(3)), "echo", 8,
                       random.one_in(2)};
        Buffer served;
        Offset from = first;
        for (ByteView rest = log; !rest.empty();) {
            rules.until = from + random.magnitude(1, 200);
            const BatchPiece piece = cut_piece(rest, from, rules).value();
            REQUIRE((piece.next > from && piece.next <= rules.until));
            REQUIRE((piece.body.size() <= rules.max_bytes || piece.header.records == 1));
            append_piece(piece, std::exchange(from, piece.next), served);
            rest = rest.subspan(piece.spent_bytes);
        }
        REQUIRE(from == end);
        REQUIRE(read_batch_header(served)->base_offset == first);
        REQUIRE(records_to_copy(served, first) == records_to_copy(log, first));
    }
}

TEST_CASE("A damaged batch fails the cut, and nothing worse", "[piece_cutting]") {
    std::size_t failures = 0;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        sim::Random random(seed);
        Offset end;
        Buffer log = mixed_log(random, end);
        const BatchHeader header = read_batch_header(log).value();
        log[to_size(random.between(kBatchHeaderBytes, header.size_bytes - 1))] = static_cast<std::byte>(random.next());
        failures += cut_piece(log, {}, {1'000, Codec::lz4}).ok() ? 0U : 1U;
    }
    CHECK(failures > 30);
}

TEST_CASE("Kafka's records become native ones with valid header names", "[piece_cutting]") {
    Buffer body;
    append_kafka_record({7, std::nullopt, as_bytes("v"), {{"caf\xe9", as_bytes("x")}}}, 7, 0, body);
    BatchHeader header;
    header.count = header.records = 1;
    header.base_timestamp_ms = header.max_timestamp_ms = 7;
    header.has_kafka_records = true;
    const Buffer stored = assemble_batch(header, {}, body);
    const BatchPiece piece = cut_piece(stored, {}, {1'000}).value();
    RecordCursor cursor(piece.header, piece.body);
    RecordView record;
    REQUIRE(cursor.next(record));
    CHECK(record.headers.at(0).name == "caf?");
    CHECK(record.timestamp_ms == 7);
}

TEST_CASE("A key prefix is added and removed, also in the response topic", "[piece_cutting]") {
    using Texts = std::vector<std::string>;
    const auto cut = [](std::string_view key, std::string_view response_topic, Rekeying rekeying) {
        BatchBuilder builder;
        const std::vector<RecordHeader> headers{{mqtt::kResponseTopicHeader, as_bytes(response_topic)}};
        builder.add(7, as_bytes(key), as_bytes("v"), headers);
        const Buffer stored = builder.finish();
        const BatchPiece piece = cut_piece(stored, {}, {.max_bytes = 1'000, .rekeying = rekeying}).value();
        CHECK(piece.next == Offset{1});
        if (piece.header.records == 0) return Texts{};
        RecordCursor cursor(piece.header, piece.body);
        RecordView record;
        REQUIRE(cursor.next(record));
        return Texts{std::string(as_text(record.key.value())), std::string(as_text(record.headers.at(0).value))};
    };
    CHECK(cut("pump", "reply", {.added = "oslo/"}) == Texts{"oslo/pump", "oslo/reply"});
    CHECK(cut("oslo/pump", "oslo/reply", {.removed = "oslo/"}) == Texts{"pump", "reply"});
    CHECK(cut("oslo/pump", "hub/reply", {.removed = "oslo/"}) == Texts{"pump", "hub/reply"});
    CHECK(cut("oslo2/pump", "reply", {.removed = "oslo/"}).empty());
}

}  // namespace sedge
