// The pure parts of compaction: the key map, the rewriting of batches, and passes against a model.
#include "node/core/compaction/compaction_pass.h"

#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/log/compacted/compacted_log.h"
#include "schema/batch/batch_assembly.h"
#include "schema/batch/kafka_records.h"
#include "schema/limits.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// All that compaction must keep of a record.
struct KeptRecord {
    std::optional<std::string> key, value;
    std::uint64_t timestamp_ms = 0;
    std::string headers;
    Epoch epoch;
    Codec codec = Codec::none;
    bool is_kafkas = false;
    bool operator==(const KeptRecord&) const = default;
};
using PassLog = std::vector<SharedBytes>;

std::optional<std::string> text_or_nil(const std::optional<ByteView>& bytes) {
    return bytes ? std::optional(std::string(as_text(*bytes))) : std::nullopt;
}

// Also checks that the batches verify and leave no gap.
std::map<std::uint64_t, KeptRecord> kept_records(const PassLog& log) {
    std::map<std::uint64_t, KeptRecord> records;
    Offset next = parse_batch_header(log.front().view())->base_offset;
    for (const SharedBytes& batch : log) {
        const auto header = check_appended_batch(batch.view());
        REQUIRE((header.ok() && header->base_offset == std::exchange(next, header->end_offset())));
        const Status status = for_each_record(batch.view(), [&](Offset offset, const RecordView& record) {
            std::string headers;
            for (const RecordHeader& each : record.headers)
                headers += std::string(each.name) + (each.is_nil ? "-" : "=") + std::string(as_text(each.value));
            records[offset.value] = {
                text_or_nil(record.key), text_or_nil(record.value), record.timestamp_ms, headers, header->epoch,
                header->codec,           header->has_kafka_records};
            return record.timestamp_ms <= header->max_timestamp_ms;
        });
        REQUIRE(status.ok());
    }
    return records;
}

Buffer random_keyed_batch(Random& random) {
    BatchBuilder builder(static_cast<Codec>(random.chance(70) ? 0 : random.below(3)));
    BatchHeader kafkas;
    Buffer body;
    for (std::uint64_t n = 1 + random.below(random.chance(10) ? 80 : 4); n > 0; --n) {
        const std::string key = std::to_string(random.below(60)),
                          value(static_cast<std::size_t>(random.below(90)), 'v');
        RecordView record{1'000 + random.below(500), as_bytes(key), as_bytes(value), {}};
        if (random.chance(2)) record.key.reset();
        if (random.chance(20)) record.value.reset();
        if (random.chance(20)) record.headers.push_back({"h", as_bytes(key)});
        if (random.chance(3)) record.headers.push_back({"nil", {}, true});
        builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        append_kafka_record(record, 0, kafkas.count++, body);
    }
    kafkas.records = kafkas.count;
    kafkas.has_kafka_records = true;
    kafkas.max_timestamp_ms = 1'500;
    return random.chance(20) ? assemble_batch(kafkas, {}, body) : builder.finish();
}

Offset end_of_pass_log(const PassLog& log) {
    return log.empty() ? Offset{} : parse_batch_header(log.back().view())->end_offset();
}

void append_stamped(PassLog& log, Buffer batch, Epoch epoch = Epoch{1}) {
    stamp_batch(batch, end_of_pass_log(log), 5, epoch);
    log.push_back(SharedBytes::take(std::move(batch)));
}

// Replaces the log's oldest batches by the copy.
PassResult run_pass(PassLog& log, PassPlan plan) {
    plan.limit = end_of_pass_log(log);
    CompactionPass pass(std::move(plan));
    const auto holder = [&log](Offset offset) {
        return std::ranges::find_if(
            log, [offset](const SharedBytes& each) { return parse_batch_header(each.view())->end_offset() > offset; });
    };
    while (!pass.is_done()) REQUIRE(pass.take(*holder(pass.next()), end_of_pass_log(log)).ok());
    PassLog copy;
    for (; pass.front() != nullptr; pass.pop()) copy.push_back(*pass.front());
    copy.insert(copy.end(), holder(pass.result().end), log.end());
    log = std::move(copy);
    return pass.result();
}

}  // namespace

TEST_CASE("the hash of keys is SipHash-2-4 with 128 bits", "[compaction]") {
    const KeyHash secret{0x0706050403020100, 0x0f0e0d0c0b0a0908};
    CHECK(hash_key(secret, {}) == KeyHash{0xe6a825ba047f81a3, 0x930255c71472f66d});
    CHECK(hash_key(secret, as_bytes("a key of 17 bytes")) == KeyHash{0x6315a94062b79114, 0x183e117d0aee79fc});
}

TEST_CASE("a key map stays within its memory, and still updates its keys when it is full", "[compaction]") {
    for (const std::size_t bytes : {std::size_t{4'096}, std::size_t{400'000}}) {
        KeyMap map(bytes, {1, 2});
        std::uint64_t keys = 0;
        while (map.put(as_bytes(std::to_string(keys)), Offset{keys})) ++keys;
        CHECK(map.bytes() <= bytes);
        CHECK(keys > bytes / 30);
        CHECK(map.put(as_bytes("0"), Offset{keys}));
        CHECK(map.is_superseded(as_bytes("0"), Offset{0}));
        CHECK_FALSE(map.is_superseded(as_bytes("1"), Offset{1}));
        CHECK_FALSE(map.is_superseded(as_bytes("unknown"), Offset{0}));
    }
}

TEST_CASE("passes leave exactly the last record of each key, however little memory they have", "[compaction]") {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        INFO("seed " << seed);
        Random random(seed);
        PassLog log;
        for (std::uint32_t i = 0; i < 60; ++i) append_stamped(log, random_keyed_batch(random), Epoch{1 + i / 25});
        auto expected = kept_records(log);
        std::map<std::string, std::uint64_t> latest;
        for (const auto& [offset, record] : expected) latest[record.key.value_or("")] = offset;
        std::erase_if(expected,
                      [&](const auto& each) { return each.second.key && latest[*each.second.key] != each.first; });

        PassPlan plan{.memory_bytes = seed % 2 == 0 ? 500U : 50'000U, .merged_bytes = 200U << random.below(8)};
        const Offset end = end_of_pass_log(log);
        while (plan.dirty_from < end) {
            const PassResult result = run_pass(log, plan);
            REQUIRE(result.dirty_from > plan.dirty_from);
            std::tie(plan.dirty_from, plan.copy_end, plan.records_end) =
                std::tie(result.dirty_from, result.end, result.records_end);
        }
        REQUIRE(kept_records(log) == expected);

        plan.drop_below = end;
        const PassResult result = run_pass(log, plan);
        std::erase_if(expected, [&](const auto& each) {
            return each.second.key && !each.second.value && each.first + 1 != end.value;
        });
        REQUIRE(kept_records(log) == expected);
        CHECK((result.dropped_to > Offset{} && end_of_pass_log(log) == end));

        const SharedBytes& first = log.front();
        const Offset inside{parse_batch_header(first.view())->count / 2};
        auto tail = kept_records({first});
        tail.erase(tail.begin(), tail.lower_bound(inside.value));
        CHECK(kept_records(batch_tail(first, inside)) == tail);
    }
}

TEST_CASE("only the batches that a producer's state rests on keep their producer", "[compaction]") {
    PassLog log;
    for (std::uint32_t sequence = 0; sequence < 50; ++sequence) {
        BatchBuilder builder;
        builder.set_producer(ProducerId{7}, 0, sequence);
        builder.set_transactional();
        builder.add(1, as_bytes("key"), as_bytes("value"));
        append_stamped(log, builder.finish());
    }
    run_pass(log, {.producer_batches = {Offset{48}, Offset{49}}});
    REQUIRE(log.size() == 3);
    const auto header = [&](std::size_t i) { return *read_batch_header(log[i].view()); };
    CHECK((header(0).count == 48 && header(0).is_empty && header(0).producer_id == ProducerId{}));
    CHECK((header(1).is_empty && header(1).producer_id == ProducerId{7} && header(1).base_sequence == 48));
    CHECK((header(2).records == 1 && header(2).base_sequence == 49 && !header(2).is_transactional));
}

TEST_CASE("a batch that offset deltas would make too large is split", "[compaction]") {
    const std::string large(limits::kMaxBatchBytes / 2 - 52, 'x');
    BatchBuilder builder;
    builder.add(1, as_bytes("a"), std::nullopt);
    builder.add(1, as_bytes("a"), as_bytes(large));
    builder.add(1, as_bytes("b"), as_bytes(large + "xxxx"));
    PassLog log;
    append_stamped(log, builder.finish());
    run_pass(log, {});
    REQUIRE(log.size() == 3);  // a hole, because each large record begins a batch
    CHECK(read_batch_header(log.front().view())->is_empty);
    CHECK(kept_records(log).size() == 2);
}

TEST_CASE("the parts of a copied batch that is split keep their origin and their step", "[compaction]") {
    const CursorStep step{"site", "s", {}, {}, {}, {Offset{73}}};
    const Buffer extension = encode_extension(extension_of_copy({}, Offset{70}, Offset{70}, step));
    BatchBuilder builder(Codec::lz4);
    builder.add(1, as_bytes("a"), as_bytes("old"));
    builder.add(1, as_bytes("b"), as_bytes(std::string(limits::kMaxRecordBytes - 10, 'x')));
    builder.add(1, as_bytes("a"), as_bytes("new"));
    const Buffer plain = builder.finish();
    PassLog log;
    append_stamped(log,
                   assemble_batch(*read_batch_header(plain), extension, ByteView(plain).subspan(kBatchHeaderBytes)));
    run_pass(log, {});
    REQUIRE(log.size() > 1);
    for (const SharedBytes& part : log) {
        const BatchHeader header = read_batch_header(part.view()).value();
        CHECK(read_extension(header, part.view()).value() == extension_of_copy({}, {}, header.base_offset + 70, step));
    }
}

TEST_CASE("a record that its offset delta would make too large begins a batch", "[compaction]") {
    constexpr std::size_t kRecordOverheadBytes = 10;
    BatchBuilder builder(Codec::lz4);
    builder.add(1, as_bytes("a"), as_bytes("old"));
    builder.add(1, as_bytes("b"), as_bytes(std::string(limits::kMaxRecordBytes - kRecordOverheadBytes, 'x')));
    builder.add(1, as_bytes("a"), as_bytes("new"));
    PassLog log;
    append_stamped(log, builder.finish());
    REQUIRE(kept_records(log).size() == 3);
    run_pass(log, {});
    CHECK(kept_records(log).size() == 2);
}

TEST_CASE("a batch that a pass keeps unchanged does not hold on to the bytes that were read", "[compaction]") {
    BatchBuilder builder;
    builder.add(1, as_bytes("a"), as_bytes(std::string(100'000, 'x')));
    PassLog log;
    append_stamped(log, builder.finish());
    const SharedBytes read = log.front();
    run_pass(log, {});
    CHECK(std::ranges::equal(log.front().view(), read.view()));
    CHECK(log.front().owner() != read.owner());
}

TEST_CASE("the state of a compacted log fits its entry, and its oldest sighting keeps its time", "[compaction]") {
    constexpr Offset kLarge{UINT64_MAX - 100};
    CompactedEntry entry{
        {TopicId{{1, 2}}, kLarge, kLarge.value, kLarge, kLarge, kLarge, {kLarge, kLarge, kLarge.value}}};
    for (std::uint64_t i = 0; i < 50; ++i)
        entry.log.add_sighting({kLarge + i, 1ULL << 40, kLarge.value + i, kLarge.value});
    CHECK(entry.log.sightings.size() == CompactedLog::kMaxSightings);
    CHECK(entry.log.sightings.front().running_ms == kLarge.value);
    CHECK(encode_compacted(entry).size() <= kMaxCompactedLogBytes);
    entry.pieces.assign(64, {kLarge, kLarge.value});
    const Buffer bytes = encode_compacted(entry);
    CHECK(bytes.size() <= kMaxCompactedEntryBytes);
    CHECK(decode_compacted(bytes) == entry);
    CHECK_FALSE(decode_compacted(ByteView(bytes).first(bytes.size() - 1)));
}

TEST_CASE("compaction keeps a trace of each mesh that records have come from", "[compaction]") {
    PassLog log;
    const auto write = [&log](std::string_view origin) {
        BatchBuilder builder;
        builder.add(1, as_bytes("key"), as_bytes(origin));
        const Buffer plain = builder.finish();
        const BatchHeader header = read_batch_header(plain).value();
        const Offset at = end_of_pass_log(log);
        const BatchExtension extension{BatchOrigin{origin, "t"}, {}, CursorStep{"next", "t", {}, {}, {at}, {at + 1}}};
        const ByteView body = ByteView(plain).subspan(header.body_at());
        append_stamped(log, origin.empty() ? plain : assemble_batch(header, encode_extension(extension), body));
    };
    const auto traces = [&log] {
        std::string text;
        for (const SharedBytes& batch : log) {
            const BatchHeader header = read_batch_header(batch.view()).value();
            if (const auto origin = read_extension(header, batch.view()).value().origin)
                text += std::string(origin->mesh_id) + std::to_string(header.base_offset.value);
        }
        return text;
    };
    for (const char* origin : {"a", "b", "a", "b", ""}) write(origin);
    PassPlan plan{.memory_bytes = 1U << 20U};
    const PassResult first = run_pass(log, plan);
    CHECK(kept_records(log).size() == 1);
    CHECK(traces() == "a2b3");

    for (const char* origin : {"b", ""}) write(origin);
    plan.dirty_from = plan.copy_end = first.end;
    run_pass(log, plan);
    CHECK(traces() == "a2b5");
}
