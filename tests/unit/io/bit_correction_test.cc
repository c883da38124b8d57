// One flipped bit in what the journal itself has written costs nothing, whatever the kind of the entry.
#include "node/io/storage/bit_correction.h"

#include <fcntl.h>

#include <catch2/catch.hpp>

#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_scan.h"
#include "schema/batch/batch_assembly.h"
#include "schema/batch/crc32c.h"
#include "tests/contract/journal_directory.h"
#include "tests/contract/journal_process.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// The journal treats a type that it does not know like any other, so this covers future types too.
constexpr std::uint8_t kHighestTestedType = 40;

void flip(MutableBytes bytes, std::size_t bit) { bytes[bit / 8] ^= std::byte{1} << static_cast<int>(bit % 8); }

void flip_in_file(const File& file, std::uint64_t at) {
    Buffer byte(1);
    REQUIRE(file.read_at(at, byte) == 1);
    flip(byte, at % 8);
    REQUIRE(file.write_at(at, byte) == 0);
}

JournalEntry marker_entry(std::uint64_t offset) {
    BatchHeader header;
    header.count = 1;
    header.producer_id = ProducerId{5};
    header.marker = Marker::abort;
    header.is_transactional = true;
    Buffer marker = assemble_batch(header, {}, {});
    stamp_batch(marker, Offset{offset}, 5000, Epoch{1});
    return {EntryType::batch, contract::kPartition, Offset{offset}, SharedBytes::take(std::move(marker))};
}

// A checkpoint, one commit for each other type, a batch and a marker.
void store_every_kind(contract::JournalProcess& process) {
    process.roll("the state of the node");
    for (std::uint8_t type = 1; type <= kHighestTestedType; ++type) {
        if (EntryType{type} == EntryType::batch || EntryType{type} == EntryType::checkpoint) continue;
        const std::string payload = "the payload of type " + std::to_string(type);
        process.store({{EntryType{type}, contract::kPartition, Offset{type}, SharedBytes::copy_of(as_bytes(payload))}});
    }
    process.store_batch(0);
    process.store({marker_entry(1)});
}

struct FlipSite {
    const char* name;
    enum class Part : std::uint8_t { value_header, entry_header, payload } part;
    std::uint64_t at;  // beyond the checked part of a payload: its last byte
};

using enum FlipSite::Part;
constexpr FlipSite kFlipSites[] = {
    {"a commit's magic", value_header, 1},      {"a commit's checksum", value_header, 6},
    {"a commit's nonce", value_header, 8},      {"a commit's sequence", value_header, 16},
    {"a commit's size", value_header, 27},      {"a commit's durable_to", value_header, 50},
    {"an entry's magic", entry_header, 3},      {"an entry's checksum", entry_header, 4},
    {"an entry's type", entry_header, 8},       {"an entry's partition", entry_header, 12},
    {"an entry's offset", entry_header, 33},    {"an entry's size", entry_header, 41},
    {"a payload's checksum", entry_header, 49}, {"a payload's first byte", payload, 0},
    {"a batch's flags", payload, 34},           {"a payload's last byte", payload, UINT64_MAX},
};

// Flips one bit in every commit or entry of the first segment.
void flip_in_every_entry(const std::string& directory, const FlipSite& site) {
    const File file = File::open(directory + "/" + segment_file_name(1), O_RDWR);
    std::vector<std::uint64_t> places;
    for (const ScannedValue& value : scan_segment(file, 1, 0).values) {
        if (site.part == value_header) places.push_back(value.position + site.at);
        EntryWalker(file, value.header.segment_nonce).walk(value, [&](const EntryHeader& entry, std::uint64_t at) {
            const bool has_records = entry.type == EntryType::batch && entry.base_offset == Offset{0};
            const std::uint64_t checked_bytes = has_records ? kBatchHeaderBytes : entry.payload_bytes;
            if (site.part == entry_header) places.push_back(at - kEntryHeaderBytes + site.at);
            if (site.part == payload) places.push_back(at + std::min(site.at, checked_bytes - 1));
            return true;
        });
    }
    REQUIRE(places.size() == kHighestTestedType + 1);
    for (const std::uint64_t at : places) flip_in_file(file, at);
}

}  // namespace

TEST_CASE("any one bit of a message is corrected, and no two bits are taken for one", "[bit_correction]") {
    const Buffer message = contract::batch_at(7, 1, 20);
    const std::uint32_t crc = crc32c(message);
    for (std::size_t bit = 0; bit < 8 * message.size(); ++bit) {
        Buffer damaged = message;
        flip(damaged, bit);
        Buffer worse = damaged;
        REQUIRE(correct_bit(damaged, crc32c(damaged) ^ crc));
        REQUIRE(damaged == message);
        flip(worse, (bit + 1 + bit * bit % 97) % (8 * message.size()));
        REQUIRE(!correct_bit(worse, crc32c(worse) ^ crc));
    }
}

TEST_CASE("one flipped bit in each entry of every kind changes nothing that a start reads", "[bit_correction]") {
    const FlipSite& site = kFlipSites[GENERATE(range(std::size_t{0}, std::size(kFlipSites)))];
    const bool is_killed = GENERATE(false, true);
    INFO(site.name << (is_killed ? ", after a kill" : ""));
    contract::JournalDirectory directory;
    {
        contract::JournalProcess process(directory);
        store_every_kind(process);
        is_killed ? process.kill() : process.close();
    }
    flip_in_every_entry(directory.path(), site);

    contract::JournalProcess process(directory);
    CHECK(process.checkpoint == "the state of the node");
    REQUIRE(process.replayed.size() == kHighestTestedType);
    for (const auto& entry : process.replayed) {
        CHECK(entry.partition == contract::kPartition);
        if (entry.type == EntryType::batch) continue;
        const auto type = static_cast<std::uint8_t>(entry.type);
        CHECK(entry.base == Offset{type});
        CHECK(entry.payload == "the payload of type " + std::to_string(type));
    }
    CHECK(parse_batch_header(as_bytes(process.replayed.back().payload))->marker == Marker::abort);
    CHECK(process.all_bases(0, 2) == contract::count_up(0, 2));
    CHECK(process.journal().problems().empty());
}

TEST_CASE("a flipped bit in records costs their batch, which is known to be no marker", "[bit_correction]") {
    contract::JournalDirectory directory;
    {
        contract::JournalProcess process(directory);
        process.roll("state");
        for (std::uint64_t offset = 0; offset < 3; ++offset) process.store_batch(offset);
        process.close();
    }
    const File file = File::open(directory.path() + "/" + segment_file_name(1), O_RDWR);
    const std::uint64_t batch_at =
        scan_segment(file, 1, 0).values.at(2).position + kValueHeaderBytes + kEntryHeaderBytes;
    const bool has_header = GENERATE(true, false);
    flip_in_file(file, batch_at + (has_header ? kBatchHeaderBytes + 5 : 34));
    if (!has_header) flip_in_file(file, batch_at + 35);

    contract::JournalProcess process(directory);
    const ReadResult result = process.read(ReadRecords{0, contract::kPartition, Offset{1}, Offset{3}, 1000});
    CHECK(result.outcome == ReadResult::Outcome::damaged);
    CHECK(result.next_offset == Offset{2});
    CHECK(result.hides_no_marker == has_header);
    CHECK(process.bases(2, 3).size() == 1);
}
