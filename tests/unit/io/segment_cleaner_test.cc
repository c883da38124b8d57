// What lives beside dead records gets a file of its own size, and nobody who reads it notices.
#include "node/io/storage/segment/segment_cleaner.h"

#include <fcntl.h>

#include <catch2/catch.hpp>
#include <filesystem>

#include "node/io/storage/segment/segment_scan.h"
#include "node/io/storage/segment/segment_writer.h"
#include "tests/contract/journal_directory.h"
#include "tests/contract/journal_process.h"

using namespace sedge;
using namespace sedge::node;
using contract::count_up;
using contract::JournalDirectory;
using contract::JournalProcess;
using contract::kOther;
using contract::kPartition;

namespace {

constexpr std::uint64_t kSegmentBytes = 4u << 20;
constexpr std::uint64_t kSegmentsToClean = 6, kBusyBatches = 6, kBusyBytes = 500'000, kQuietBatches = 3;
constexpr std::uint64_t kQuietEnd = kSegmentsToClean * kQuietBatches, kBusyEnd = kSegmentsToClean * kBusyBatches;

// Segments full of a busy partition's records, with a few of a quiet one's among them.
void fill(JournalProcess& process) {
    for (std::uint64_t i = 0; i < kSegmentsToClean; ++i) {
        process.roll("state " + std::to_string(i));
        for (std::uint64_t j = 0; j < kBusyBatches; ++j) {
            std::vector<JournalEntry> entries{contract::batch_entry(i * kBusyBatches + j, 1, kBusyBytes)};
            if (j < kQuietBatches) entries.push_back(contract::batch_entry(i * kQuietBatches + j, 1, 100, kOther));
            process.store(std::move(entries));
        }
    }
}

// Reads the quiet partition all the while.
void wait_cleaned(JournalProcess& process, std::uint64_t segments) {
    while (process.journal().statistics().cleaned_segments < segments)
        CHECK(process.all_bases(0, kQuietEnd, kOther) == count_up(0, kQuietEnd));
    CHECK(process.all_bases(0, kQuietEnd, kOther) == count_up(0, kQuietEnd));
}

void expire_busy(JournalProcess& process) {
    process.journal().release({kPartition, Offset{kBusyEnd}});
}

std::uint64_t bytes_in(const std::string& directory) {
    std::uint64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(directory))
        if (entry.path().extension() == ".seg") bytes += entry.file_size();
    return bytes;
}

void flip_byte(const std::string& path, std::uint64_t at) {
    const File file = File::open(path, O_RDWR);
    Buffer byte(1);
    REQUIRE(file.read_at(at, byte) == 1);
    byte[0] ^= std::byte{24};  // one bit of a header would be corrected
    REQUIRE(file.write_at(at, byte) == 0);
}

}  // namespace

TEST_CASE("what lives in mostly dead segments moves into one small file", "[segment_cleaner]") {
    JournalDirectory directory(kSegmentBytes);
    {
        JournalProcess process(directory);
        fill(process);
        const std::uint64_t before = process.journal().statistics().segment_bytes;
        CHECK(before > kSegmentsToClean * kBusyBatches * kBusyBytes);
        expire_busy(process);
        wait_cleaned(process, kSegmentsToClean - 2);  // a start may need the newest two
        const auto after = process.journal().statistics();
        CHECK(after.segments == 3);
        CHECK(after.segment_bytes < before / 2);
        CHECK(after.cleaner_written_bytes < 100'000);
        CHECK(after.cleaner_freed_bytes == before - after.segment_bytes);
        process.close();
    }
    CHECK(bytes_in(directory.path()) < 3 * kSegmentBytes);
    JournalProcess again(directory, {{kPartition, Offset{kBusyEnd}}, {kOther, {}}});
    CHECK(again.checkpoint == "state " + std::to_string(kSegmentsToClean - 1));
    CHECK(again.all_bases(0, kQuietEnd, kOther) == count_up(0, kQuietEnd));
    CHECK(again.journal().problems().empty());
    again.roll("later");
    again.store({contract::batch_entry(kQuietEnd, 1, 10, kOther)});
    CHECK(again.all_bases(0, kQuietEnd + 1, kOther) == count_up(0, kQuietEnd + 1));
}

TEST_CASE("a copy does not make the disk pass for a newer one", "[segment_cleaner]") {
    JournalDirectory directory(4 * kSegmentBytes);
    constexpr std::uint64_t kRecords = 12;
    std::uint64_t synced_to = 0;
    {
        JournalProcess process(directory);
        process.roll("first");
        std::vector<JournalEntry> one_commit;
        for (std::uint64_t i = 0; i < kRecords; ++i) {
            one_commit.push_back(contract::batch_entry(i, 1, 270'000, kOther));  // each becomes a commit of the copy
            one_commit.push_back(contract::batch_entry(i, 1, 900'000));
        }
        process.store(std::move(one_commit));
        for (const std::uint64_t next : {kRecords, kRecords + 1}) {
            process.roll("later");
            process.store({contract::batch_entry(next, 1, 10, kOther)});
        }
        process.journal().release({kPartition, Offset{kRecords}});
        while (process.journal().statistics().cleaned_segments == 0) CHECK(process.all_bases(0, kRecords, kOther) == count_up(0, kRecords));
        synced_to = process.journal().synced_to();
        process.close();
    }
    JournalProcess again(directory, {{kPartition, Offset{kRecords}}, {kOther, {}}});
    CHECK(again.journal().synced_to() == synced_to);
}

TEST_CASE("records of deleted topics are not copied", "[segment_cleaner]") {
    JournalDirectory directory(kSegmentBytes);
    JournalProcess process(directory);
    fill(process);
    process.journal().release({kPartition, Offset{UINT64_MAX}});
    wait_cleaned(process, kSegmentsToClean - 2);
    CHECK(process.journal().statistics().cleaner_written_bytes < 100'000);
    // And when the rest has died too, the copy goes as any segment does.
    process.journal().release({kOther, Offset{UINT64_MAX}});
    process.roll("empty");
    process.store({contract::batch_entry(0, 1, 10, {TopicId{{9}}, {}})});  // by then the writer has done what the roll left to do
    CHECK(process.journal().statistics().segments == 1);
}

TEST_CASE("a crash while a copy takes the place of others leaves one or the other", "[segment_cleaner]") {
    JournalDirectory directory(kSegmentBytes);
    const std::string before = directory.path() + "-before", after = directory.path() + "-after";
    {
        JournalProcess process(directory);
        fill(process);
        JournalDirectory::copy_files(directory.path(), before);
        expire_busy(process);
        wait_cleaned(process, kSegmentsToClean - 2);
        process.close();
        JournalDirectory::copy_files(directory.path(), after);
    }
    // The copy and what it replaces are both there: which of them counts is for the list to say.
    const bool is_listed = GENERATE(false, true);
    std::filesystem::remove_all(directory.path());
    JournalDirectory::copy_files(is_listed ? before : after, directory.path());
    for (const auto& entry : std::filesystem::directory_iterator(is_listed ? after : before))
        std::filesystem::copy(entry.path(), directory.path() + "/" + entry.path().filename().string(),
                              std::filesystem::copy_options::overwrite_existing);
    const bool list_is_lost = GENERATE(false, true);
    if (list_is_lost) std::filesystem::remove(directory.path() + "/" + kManifestName);
    JournalProcess again(directory, {{kPartition, Offset{kBusyEnd}}, {kOther, {}}});
    CHECK(again.all_bases(0, kQuietEnd, kOther) == count_up(0, kQuietEnd));
    CHECK(again.checkpoint == "state " + std::to_string(kSegmentsToClean - 1));
    CHECK(again.journal().statistics().segments == (list_is_lost ? kSegmentsToClean + 1 : is_listed ? 3 : kSegmentsToClean));
}

TEST_CASE("a segment whose living records are damaged is not touched", "[segment_cleaner]") {
    JournalDirectory directory(kSegmentBytes);
    {
        JournalProcess process(directory);
        fill(process);
        process.close();
    }
    const std::string victim = directory.path() + "/" + segment_file_name(3);
    const auto values = scan_segment(File::open(victim, O_RDONLY), 3, 0).values;
    REQUIRE(values.size() == 1 + kBusyBatches);
    flip_byte(victim, values[1].end() - 20);  // in the quiet partition's first record there
    JournalProcess process(directory, {{kPartition, Offset{kBusyEnd}}, {kOther, {}}});
    process.roll("next");
    // Its neighbours on one side are enough for a copy.
    while (process.journal().statistics().cleaned_segments < 3)
        CHECK(process.all_bases(0, kQuietBatches, kOther) == count_up(0, kQuietBatches));
    CHECK(std::filesystem::exists(victim));
    const ReadResult hurt = process.read(ReadRecords{0, kOther, Offset{kQuietBatches}, Offset{kQuietEnd}, 1u << 20});
    CHECK(hurt.outcome == ReadResult::Outcome::damaged);
    CHECK(hurt.next_offset == Offset{kQuietBatches + 1});
    CHECK(process.all_bases(kQuietBatches + 1, kQuietEnd, kOther) == count_up(kQuietBatches + 1, kQuietEnd));
}

TEST_CASE("the checkpoint before the newest is left, with all that follows", "[segment_cleaner]") {
    JournalDirectory directory(kSegmentBytes);
    {
        JournalProcess process(directory);
        fill(process);
        expire_busy(process);
        wait_cleaned(process, kSegmentsToClean - 2);
        process.close();
    }
    const std::uint64_t newest = 2 * kSegmentsToClean - 1;
    const std::string path = directory.path() + "/" + segment_file_name(newest);
    const auto values = scan_segment(File::open(path, O_RDONLY), newest, 0).values;
    flip_byte(path, values.front().position + kValueHeaderBytes + kEntryHeaderBytes + 1);
    JournalProcess again(directory, {{kPartition, Offset{kBusyEnd}}, {kOther, {}}});
    CHECK(again.checkpoint == "state " + std::to_string(kSegmentsToClean - 2));
    CHECK(again.replayed_bases().size() == 2 * (kBusyBatches + kQuietBatches));
    CHECK(again.all_bases(0, kQuietEnd, kOther) == count_up(0, kQuietEnd));
}
