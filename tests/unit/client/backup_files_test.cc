#include <catch2/catch.hpp>
#include <fstream>
#include <map>
#include <random>

#include "client/cli/backup/batches.h"
#include "client/cli/backup/record_files.h"
#include "schema/batch/batch_assembly.h"
#include "tests/temporary_directory.h"

namespace sedge::cli::backup {
namespace {

using NumberedValues = std::vector<std::pair<std::uint64_t, std::string>>;

Buffer numbered_batch(Offset base, std::uint64_t count, Codec codec) {
    BatchBuilder builder(codec);
    for (std::uint64_t offset = base.value; offset < base.value + count; ++offset)
        builder.add(offset % 7, std::nullopt, as_bytes("the record at offset " + std::to_string(offset)));
    Buffer batch = builder.finish();
    stamp_batch(batch, base, 1, Epoch{1});
    return batch;
}

NumberedValues values_from(const std::vector<Buffer>& batches, Offset from) {
    NumberedValues values;
    for (const Buffer& batch : batches) {
        REQUIRE(check_appended_batch(batch).ok());
        const auto add = [&](Offset offset, const RecordView& record) {
            if (offset >= from) values.emplace_back(offset.value, as_text(*record.value));
            return record.timestamp_ms == offset.value % 7;
        };
        REQUIRE(for_each_record(batch, add).ok());
    }
    return values;
}

// One partition with random batches and gaps, in files of about 300 bytes.
struct WrittenBackup {
    explicit WrittenBackup(std::uint32_t seed) : random(seed) {
        REQUIRE(directory.open(folder.path(), Directory::Access::write).ok());
        REQUIRE(directory.save({"mesh"}).ok());
        RecordWriter writer(directory, {}, partition, 300);
        for (int step = 0; step < 12; ++step) {
            if (random() % 4 == 0) partition.skip_to(partition.end + (1 + random() % 5));
            if (step == 11) break;
            batches.push_back(numbered_batch(partition.end, 1 + random() % 4, static_cast<Codec>(random() % 3)));
            REQUIRE(writer.append(batches.back()).ok());
        }
        REQUIRE(writer.sync().ok());
    }
    bool verifies() const {
        return verify_partition(directory, {}, partition, [](std::size_t) {}).ok();
    }

    std::mt19937 random;
    test::TemporaryDirectory folder;
    Directory directory;
    PartitionCopy partition;
    std::vector<Buffer> batches;
};

}  // namespace

TEST_CASE("a backup is read from any offset, across files and gaps", "[backup_files]") {
    const WrittenBackup backup(GENERATE(1U, 2U, 3U, 4U));
    REQUIRE(backup.partition.files.size() > 2);
    const Manifest manifest{"mesh", {{.name = "t", .partitions = {backup.partition}}}};
    CHECK(decode_manifest(encode_manifest(manifest)).value() == manifest);
    CHECK(backup.partition.records() == values_from(backup.batches, {}).size());
    for (Offset from; from <= backup.partition.end; from = from + 1) {
        RecordReader reader(backup.directory, {}, backup.partition, from);
        std::vector<Buffer> read;
        for (Buffer batch; !(batch = reader.next().value()).empty();) read.push_back(batch);
        CHECK(values_from(read, from) == values_from(backup.batches, from));
        CHECK((read.empty() || read_batch_header(read.front())->end_offset() > from));
    }
}

TEST_CASE("verification finds any changed byte, and a manifest that differs from the files", "[backup_files]") {
    WrittenBackup backup(5);
    std::fstream file(backup.directory.path_of({}, 1), std::ios::in | std::ios::out | std::ios::binary);
    for (std::streamoff at = 0; at < static_cast<std::streamoff>(backup.partition.files[1].bytes); ++at) {
        const auto original = static_cast<char>(file.seekg(at).get());
        file.seekp(at).put(static_cast<char>(original ^ 0x10)).flush();
        CHECK_FALSE(backup.verifies());
        file.seekp(at).put(original).flush();
    }
    const PartitionCopy whole = backup.partition;
    REQUIRE(backup.verifies());
    REQUIRE_FALSE(whole.gaps.empty());
    backup.partition.gaps.clear();
    CHECK_FALSE(backup.verifies());
    backup.partition = whole;
    backup.partition.files.pop_back();
    CHECK_FALSE(backup.verifies());
}

TEST_CASE("repacking keeps each record at its offset, within the size", "[backup_files]") {
    const std::vector<Buffer> batches{numbered_batch({10}, 30, Codec::none), numbered_batch({40}, 1, Codec::none),
                                      numbered_batch({41}, 30, GENERATE(Codec::none, Codec::zstd))};
    const std::size_t max_bytes = GENERATE(200U, 100'000U);
    for (Offset from{10}; from <= Offset{71}; from = from + 1) {
        const std::vector<Buffer> packed = repack(batches, from, max_bytes).value();
        CHECK(values_from(packed, {}) == values_from(batches, from));
        for (const Buffer& batch : packed) CHECK(batch.size() <= max_bytes);
        if (max_bytes > 200) CHECK(packed.size() <= 1);
    }
}

TEST_CASE("repacking covers the offsets that hold no record", "[backup_files]") {
    std::mt19937 random(GENERATE(range(0U, 30U)));
    std::vector<Buffer> batches;
    Offset end{5};
    for (int i = 0; i < 8; ++i) {
        const std::uint32_t hole = random() % 8 == 0 ? UINT32_MAX : 1 + static_cast<std::uint32_t>(random() % 3);
        batches.push_back(random() % 2 == 0 ? make_hole(end, hole, Epoch{1}) : numbered_batch(end, 3, Codec::gzip));
        end = read_batch_header(batches.back())->end_offset();
    }
    const Offset from{5 + random() % 6};
    const std::vector<Buffer> packed = repack(batches, from, random() % 2 == 0 ? 200 : 100'000).value();
    CHECK(values_from(packed, {}) == values_from(batches, from));
    Offset covered = from;
    for (const Buffer& batch : packed) {
        REQUIRE(read_batch_header(batch)->base_offset == covered);
        covered = read_batch_header(batch)->end_offset();
    }
    CHECK(covered == end);
    CHECK(agree_at(packed.back(), batches.back(), Offset{end.value - 1}));
    CHECK(!agree_at(make_hole({9}, 1, {}), numbered_batch({9}, 1, Codec::none), {9}));
}

TEST_CASE("repacking keeps each record's origin, and each origin's last cursor", "[backup_files]") {
    std::mt19937 random(GENERATE(range(0U, 20U)));
    std::map<std::string_view, OriginCursor> cursors;
    std::vector<Buffer> batches;
    for (Offset end{5}; batches.size() < 12; end = read_batch_header(batches.back())->end_offset()) {
        Buffer& batch =
            batches.emplace_back(random() % 4 == 0 ? make_hole(end, 1, Epoch{1}) : numbered_batch(end, 3, Codec::none));
        if (random() % 5 == 0) continue;
        const BatchHeader header = read_batch_header(batch).value();
        const std::string_view site = random() % 4 == 0 ? "a" : "b";
        const Offset first = cursors[site].next + (random() % 4 == 0 ? 1 : 0);
        const CursorStep step{
            site, "s", {}, {}, std::exchange(cursors[site], {first + header.count}), {first + header.count}};
        batch = assemble_batch(header, encode_extension(extension_of_copy({}, first, first, step)),
                               ByteView(batch).subspan(header.body_at()));
    }
    const auto origins_in = [&cursors](const std::vector<Buffer>& log) {
        std::map<std::string_view, OriginCursor> found;
        std::vector<std::string> origins;
        for (const Buffer& batch : log) {
            const BatchHeader header = check_appended_batch(batch).value();
            if (const auto step = read_extension(header, batch).value().step) found[step->mesh_id] = step->to;
            const auto of_batch = read_origins(header, batch);
            const auto add = [&](Offset offset, const RecordView&) {
                origins.push_back(of_batch ? to_string(of_batch->at(offset)) : "none");
                return true;
            };
            REQUIRE(for_each_record(batch, add).ok());
        }
        CHECK(found == cursors);
        return origins;
    };
    const std::vector<Buffer> packed = repack(batches, {}, random() % 2 == 0 ? 200 : 100'000).value();
    CHECK(origins_in(packed) == origins_in(batches));
    CHECK(values_from(packed, {}) == values_from(batches, {}));
    for (Buffer& batch : batches) forget_producer(batch);
    CHECK(origins_in(batches) == origins_in(packed));
}

TEST_CASE("a manifest with holes, Kafka names or metadata decodes as it was", "[backup_files]") {
    WrittenBackup backup(1);
    const auto first_line = [&] {
        const Manifest manifest{"mesh", {{.name = "t", .partitions = {backup.partition}}}};
        const Buffer encoded = encode_manifest(manifest);
        CHECK(decode_manifest(encoded).value() == manifest);
        return std::string(as_text(encoded).substr(0, 14));
    };
    CHECK(first_line() == "sedge-backup 4");
    const std::uint64_t records = backup.partition.records();
    SECTION("holes") {
        RecordWriter writer(backup.directory, {}, backup.partition);
        REQUIRE(writer.append(make_hole(backup.partition.end, 4, Epoch{1})).ok());
        REQUIRE(writer.sync().ok());
    }
    SECTION("a Kafka group's name") { backup.partition.groups["any name/1"] = backup.partition.end; }
    SECTION("metadata") { backup.partition.group_metadata["g"] = "state"; }
    CHECK(first_line() == "sedge-backup 4");
    CHECK(backup.partition.records() == records);
    CHECK(backup.verifies());
}

}  // namespace sedge::cli::backup
