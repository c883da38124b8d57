#include "node/io/storage/journal.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <catch2/catch.hpp>
#include <condition_variable>
#include <filesystem>
#include <mutex>

#include "node/io/storage/segment/segment_scan.h"
#include "node/io/storage/segment/segment_writer.h"
#include "schema/record_batch.h"
#include "tests/contract/journal_directory.h"
#include "tests/contract/journal_process.h"
#include "tests/temporary_directory.h"
#include "tests/unit/io/refusing_disk.h"

using namespace sedge;
using namespace sedge::node;
using sedge::contract::batch_at;
using sedge::contract::kPartition;
using sedge::test::RefusingDisk;
using sedge::test::TemporaryDirectory;

namespace {

// A journal and what the event loop would do with it, step by step.
class JournalUser {
  public:
    explicit JournalUser(const std::string& directory, std::uint64_t segment_bytes = 1u << 20) {
        JournalOptions options;
        options.directory = directory;
        options.segment_bytes = segment_bytes;
        options.wake = [this] {
            const std::lock_guard lock(mutex_);
            woken_ = true;
            wake_.notify_all();
        };
        options.fatal = [](const std::string& what) { FAIL(what); };
        auto opened = Journal::open(std::move(options));
        REQUIRE(opened.ok());
        journal_ = std::move(*opened);
        RecoverySink sink;
        sink.checkpoint = [this](ByteView bytes) {
            checkpoint = std::string(as_text(bytes));
            return Status{};
        };
        sink.entry = [this](const JournalEntry& entry, ByteView payload) {
            if (entry.type == EntryType::batch) {
                const auto header = parse_batch_header(payload);
                REQUIRE(header.ok());
                replayed.push_back(header->base_offset.value);
            }
            return Status{};
        };
        REQUIRE(journal_->recover(sink).ok());
        journal_->start();
    }

    void roll(std::string_view state) {
        wait([this] { return room_.next_segment_ready; });
        room_.next_segment_ready = false;
        store({{EntryType::checkpoint, {}, {}, SharedBytes::copy_of(as_bytes(state))}}, true);
    }
    void store(std::vector<JournalEntry> entries, bool roll = false) {
        const WriteToken token{++last_token_};
        journal_->append({token, true, roll, std::move(entries)});
        wait([&] { return durable_ >= token; });
    }
    void store_batch(std::uint64_t offset, std::uint32_t records = 1, std::size_t value_bytes = 10) {
        store({{EntryType::batch, kPartition, Offset{offset}, SharedBytes::take(batch_at(offset, records, value_bytes))}});
    }
    ReadResult read(ReadEffect effect) {
        std::visit([](auto& each) { each.read_id = 1; }, effect);
        journal_->read(effect);
        wait([this] { return !reads_.empty(); });
        ReadResult result = std::move(reads_.front().result);
        reads_.clear();
        return result;
    }
    // The base offsets of the batches that a read from `offset` on gives.
    std::vector<std::uint64_t> offsets_from(std::uint64_t offset, std::uint64_t end, std::size_t max_bytes = 1u << 20) {
        std::vector<std::uint64_t> out;
        const ReadResult result = read(ReadRecords{0, kPartition, Offset{offset}, Offset{end}, max_bytes});
        REQUIRE(result.outcome == ReadResult::Outcome::found);
        for (const SharedBytes& each : result.batches) {
            for (ByteView rest = each.view(); !rest.empty();) {
                const auto header = check_appended_batch(rest);
                REQUIRE(header.ok());
                out.push_back(header->base_offset.value);
                rest = rest.subspan(header->size_bytes);
            }
        }
        return out;
    }
    template <class Condition>
    void wait(Condition reached) {
        std::unique_lock lock(mutex_);
        for (;;) {
            lock.unlock();
            Journal::Completed done = journal_->collect();
            lock.lock();
            durable_ = std::max(durable_, done.durable_to);
            std::move(done.reads.begin(), done.reads.end(), std::back_inserter(reads_));
            room_ = done.room;
            if (reached()) return;
            REQUIRE(wake_.wait_for(lock, std::chrono::seconds(60), [this] { return woken_; }));
            woken_ = false;
        }
    }
    Journal& journal() { return *journal_; }

    std::string checkpoint;
    std::vector<std::uint64_t> replayed;

  private:
    std::mutex mutex_;
    std::condition_variable wake_;
    bool woken_ = false;
    WriteToken durable_;
    JournalRoom room_;
    std::vector<Journal::Completed::Read> reads_;
    std::uint64_t last_token_ = 0;
    std::unique_ptr<Journal> journal_;
};

std::vector<std::string> segment_files(const std::string& directory) {
    std::vector<std::string> files;
    for (const auto& entry : std::filesystem::directory_iterator(directory))
        if (entry.path().extension() == ".seg") files.push_back(entry.path().string());
    std::sort(files.begin(), files.end());
    return files;
}

}  // namespace

TEST_CASE("what was stored is read back, and replayed by the next start", "[journal]") {
    TemporaryDirectory directory;
    {
        JournalUser user(directory.path());
        CHECK(user.checkpoint.empty());
        user.roll("state one");
        for (std::uint64_t offset = 0; offset < 50; ++offset) user.store_batch(offset);
        CHECK(user.offsets_from(0, 3) == std::vector<std::uint64_t>{0, 1, 2});
        CHECK(user.offsets_from(48, 50) == std::vector<std::uint64_t>{48, 49});
        CHECK(user.offsets_from(10, 50, 1) == std::vector<std::uint64_t>{10});
        user.journal().close();
    }
    JournalUser again(directory.path());
    CHECK(again.checkpoint == "state one");
    CHECK(again.replayed.size() == 50);
    again.roll("state two");
    again.store_batch(50);
    CHECK(again.offsets_from(49, 51) == std::vector<std::uint64_t>{49, 50});
}

TEST_CASE("batches of all sizes are read from any offset on, as many as fit", "[journal]") {
    struct Stored {
        std::uint64_t base, end;
        std::size_t bytes;
    };
    TemporaryDirectory directory;
    JournalUser user(directory.path(), 8u << 20);
    user.roll("");
    const PartitionId other{kPartition.topic, PartitionIndex{99}};
    std::vector<Stored> stored;
    std::uint64_t next = 0;
    for (const std::size_t value_bytes : {10u, 30'000u, 1u, 3'000u, 15'900u, 16'384u, 100'000u, 300'000u, 0u, 8'000u}) {
        // In one commit, and so in one run if they are small; among others of another partition.
        std::vector<JournalEntry> entries;
        for (std::uint32_t i = 0; i < 12; ++i) {
            const std::uint32_t records = 1 + i % 3;
            const SharedBytes batch = SharedBytes::take(batch_at(next, records, value_bytes / records));
            stored.push_back({next, next + records, batch.view().size()});
            entries.push_back({EntryType::batch, kPartition, Offset{next}, batch});
            if (i == 7) entries.push_back({EntryType::batch, other, Offset{0}, SharedBytes::take(batch_at(0, 1, 500))});
            next += records;
        }
        user.store(std::move(entries));
    }
    for (const std::size_t max_bytes : {std::size_t{1}, std::size_t{5'000}, std::size_t{70'000}, std::size_t{1} << 20}) {
        for (std::uint64_t from = 0; from < next; ++from) {
            std::vector<std::uint64_t> expected;
            std::size_t bytes = 0;
            for (const Stored& batch : stored) {
                if (batch.end <= from) continue;
                if (bytes > 0 && bytes + batch.bytes > max_bytes) break;
                bytes += batch.bytes;
                expected.push_back(batch.base);
            }
            CAPTURE(max_bytes, from);
            REQUIRE(user.offsets_from(from, next, max_bytes) == expected);
        }
    }
}

TEST_CASE("only what follows the newest checkpoint is replayed", "[journal]") {
    TemporaryDirectory directory;
    {
        JournalUser user(directory.path());
        user.roll("one");
        user.store_batch(0);
        user.roll("two");
        user.store_batch(1);
        user.journal().close();
    }
    JournalUser again(directory.path());
    CHECK(again.checkpoint == "two");
    CHECK(again.replayed == std::vector<std::uint64_t>{1});
    CHECK(again.offsets_from(0, 2) == std::vector<std::uint64_t>{0, 1});
}

TEST_CASE("a record is found by its time", "[journal]") {
    TemporaryDirectory directory;
    JournalUser user(directory.path());
    user.roll("");
    for (std::uint64_t offset = 0; offset < 100; offset += 10) user.store_batch(offset, 10);
    const auto find = [&](std::uint64_t time) { return user.read(FindTime{0, kPartition, Offset{0}, Offset{100}, time}).offset.value; };
    CHECK(find(0) == 0);
    CHECK(find(1035) == 35);
    CHECK(find(1099) == 99);
    CHECK(find(5000) == 100);
}

TEST_CASE("a flipped bit is met as damage, and reading goes on behind it", "[journal]") {
    TemporaryDirectory directory;
    {
        JournalUser user(directory.path());
        user.roll("");
        for (std::uint64_t offset = 0; offset < 5; ++offset) user.store_batch(offset, 1, 5000);
        user.journal().close();
    }
    {
        const File file = File::open(segment_files(directory.path()).at(0), O_RDWR);
        const auto values = scan_segment(file, 1, 0).values;
        REQUIRE(values.size() == 6);
        Buffer byte(1);
        const std::uint64_t at = values[3].position + 1000;
        REQUIRE(file.read_at(at, byte) == 1);
        byte[0] ^= std::byte{4};
        REQUIRE(file.write_at(at, byte) == 0);
    }
    JournalUser again(directory.path());
    CHECK(again.offsets_from(0, 5) == std::vector<std::uint64_t>{0, 1});
    const ReadResult hurt = again.read(ReadRecords{0, kPartition, Offset{2}, Offset{5}, 1u << 20});
    CHECK(hurt.outcome == ReadResult::Outcome::damaged);
    CHECK(hurt.next_offset == Offset{3});
    CHECK(again.offsets_from(3, 5) == std::vector<std::uint64_t>{3, 4});
    REQUIRE(again.journal().problems().size() == 1);
    CHECK(again.journal().problems()[0].kind == "quarantine");
}

TEST_CASE("what the disk cannot read any more is damage, what a dead disk does not give is not", "[journal]") {
    TemporaryDirectory directory;
    JournalUser user(directory.path(), 16u << 20);
    user.roll("");
    constexpr std::size_t kLarge = 2'000'000;
    for (std::uint64_t offset = 0; offset < 3; ++offset) user.store_batch(offset, 1, kLarge);
    const auto values = scan_segment(File::open(segment_files(directory.path()).at(0), O_RDONLY), 1, 0).values;
    REQUIRE(values.size() == 4);
    const auto page_of = [&](std::size_t value) { return values[value].position / RefusingDisk::kPageBytes; };
    const ReadRecords middle{0, kPartition, Offset{1}, Offset{3}, 1u << 20}, last{0, kPartition, Offset{2}, Offset{3}, 1u << 20};
    {
        const RefusingDisk disk([&](std::uint64_t page, bool) { return page > page_of(2) + 2 && page < page_of(3); });
        const ReadResult result = user.read(middle);
        CHECK(result.outcome == ReadResult::Outcome::damaged);
        CHECK(result.next_offset == Offset{2});
        CHECK(disk.refusals() < 20);  // each may take seconds
        CHECK(user.read(last).outcome == ReadResult::Outcome::found);
    }
    {
        // The batch's first pages, and those that LMDB has mapped, are in the system's cache.
        const RefusingDisk disk([&](std::uint64_t page, bool past_cache) { return past_cache || (page > 1 && page > page_of(3) + 4); });
        CHECK(user.read(last).outcome == ReadResult::Outcome::failed);
    }
    CHECK(user.read(last).outcome == ReadResult::Outcome::found);
}

namespace {

// Each with one record.
void fill_segments(JournalUser& user, std::uint64_t segments) {
    for (std::uint64_t offset = 0; offset < segments; ++offset) {
        user.roll("state");
        user.store_batch(offset);
    }
}

}  // namespace

TEST_CASE("segments whose records are all dead give their files back", "[journal]") {
    TemporaryDirectory directory;
    JournalUser user(directory.path());
    fill_segments(user, 6);
    CHECK(segment_files(directory.path()).size() == 6);
    user.journal().release({kPartition, Offset{4}});
    user.roll("state");
    user.store_batch(6);
    CHECK(segment_files(directory.path()).size() == 3);
    CHECK(user.offsets_from(4, 7) == std::vector<std::uint64_t>{4, 5, 6});
    // Whoever asked before they died gets nothing, and nobody hears of damage.
    CHECK(user.read(ReadRecords{0, kPartition, Offset{1}, Offset{4}, 100}).outcome == ReadResult::Outcome::damaged);
    CHECK(user.journal().problems().empty());
}

TEST_CASE("a log that begins anew gives back the files of the one before", "[journal]") {
    TemporaryDirectory directory;
    JournalUser user(directory.path());
    fill_segments(user, 6);
    user.store({{EntryType::log_made, kPartition, Offset{0}, SharedBytes::copy_of(as_bytes("8 bytes."))}});
    user.journal().release({kPartition, Offset{0}});
    user.store_batch(0);
    user.roll("state");
    user.store_batch(1);
    CHECK(segment_files(directory.path()).size() == 2);
    CHECK(user.offsets_from(0, 2) == std::vector<std::uint64_t>{0, 1});
    CHECK(user.journal().problems().empty());
}

TEST_CASE("a lost list of segments is made again from the files", "[journal]") {
    TemporaryDirectory directory;
    {
        JournalUser user(directory.path());
        user.roll("one");
        user.store_batch(0);
        user.roll("two");
        user.store_batch(1);
        user.journal().close();
    }
    std::filesystem::resize_file(directory.path() + "/manifest", 10);
    JournalUser again(directory.path());
    CHECK(again.checkpoint == "two");
    CHECK(again.offsets_from(0, 2) == std::vector<std::uint64_t>{0, 1});
    CHECK(again.journal().problems().size() == 1);
}

TEST_CASE("what nobody waits for is synced soon, also while more of it arrives without a pause", "[journal]") {
    contract::JournalDirectory directory(64u << 20);
    contract::JournalProcess process(directory);
    process.roll("state");
    const auto syncs = [&] { return process.journal().statistics().syncs; };
    std::uint64_t offset = 0;
    for (const std::uint64_t before = syncs(); syncs() == before; ++offset) {
        REQUIRE(offset * 4 * kJournalPageBytes < directory.segment_bytes());
        process.wait_stored(process.append({contract::batch_entry(offset, 1, 100)}, false));
        // A little time passes between them, so that the segment does not fill up first.
        for (int i = 0; i < 30; ++i) CHECK(process.bases(offset, offset + 1).size() == 1);
    }
    CHECK(offset > 1);
}

TEST_CASE("too few descriptors are a failure for now, not damage", "[journal]") {
    contract::JournalDirectory directory;
    contract::JournalProcess process(directory);
    for (std::uint64_t offset = 0; offset < 5; ++offset) {
        process.roll("state");
        process.store_batch(offset);
    }
    // Files of two segments stay open; the next one cannot be opened any more.
    CHECK(process.all_bases(3, 5) == contract::count_up(3, 5));
    process.wait_until([&] { return process.room().next_segment_ready; });
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    const rlimit none{0, usual.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
    const ReadResult starved = process.read(ReadRecords{0, kPartition, Offset{0}, Offset{1}, 1000});
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &usual) == 0);
    CHECK(starved.outcome == ReadResult::Outcome::failed);
    CHECK(process.journal().problems().empty());
    CHECK(process.all_bases(0, 5) == contract::count_up(0, 5));
}

TEST_CASE("a start that stores little leaves little on the disk", "[journal]") {
    TemporaryDirectory directory;
    {
        JournalUser user(directory.path());
        user.roll("");
        user.store_batch(0);
        user.journal().close();
    }
    CHECK(std::filesystem::file_size(segment_files(directory.path()).at(0)) < (1u << 19));
    JournalUser again(directory.path());
    CHECK(again.offsets_from(0, 1) == std::vector<std::uint64_t>{0});
}
