// How many bytes the journal writes for small records, and which pages it may write again.
#include <fcntl.h>

#include "node/io/storage/segment/segment_scan.h"
#include "node/io/storage/segment/segment_store.h"
#include "tests/contract/journal_directory.h"
#include "tests/contract/journal_process.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// A segment whose file held other bytes before, so that every write to it shows.
class MarkedSegment {
  public:
    MarkedSegment() {
        SegmentStore store(directory_.path(), kBytes, 1, [] {});
        store.prepare_now();
        REQUIRE(store.take("segment", 0));
        const std::string path = directory_.path() + "/segment";
        file_ = File::open(path, O_RDWR);
        const std::size_t meta_bytes = kLmdbMetaPages * lmdb_page_bytes();
        REQUIRE(file_.write_at(meta_bytes, Buffer(kBytes - meta_bytes, kOld)) == 0);
        writer_ = SegmentWriter::open(path, 1, kNonce, kBytes, Blocks::reserved).value();
    }

    SegmentWriter& writer() { return *writer_; }
    void store(bool syncs) {
        const JournalWrite write{{}, syncs, false, {contract::batch_entry(records_++, 1, 100)}};
        const std::span writes(&write, 1);
        SegmentWriter::Commit done;
        const bool gathers = writer_->can_gather(writes);
        REQUIRE((gathers ? writer_->gather(0, writes, done) : writer_->commit(++values_, 0, syncs, writes, done)).ok());
        end_ = round_up(done.batches.front().entry_at + done.batches.front().stored_bytes, lmdb_page_bytes());
        if (syncs) (void)writer_->take_unsynced();
    }
    // The pages of the first arena, up to the newest record.
    Buffer record_pages() const {
        const std::uint64_t begin = scan_segment(file_, 1, kNonce).values.front().position;
        return bytes(begin, end_ - begin);
    }
    std::uint64_t written_pages() const {
        std::uint64_t count = 0;
        for (std::uint64_t at = 0; at < kBytes; at += lmdb_page_bytes())
            count += bytes(at, 16) != Buffer(16, kOld) ? 1U : 0U;
        return count;
    }

  private:
    static constexpr std::size_t kBytes = 16U << 20;
    static constexpr std::uint64_t kNonce = 77;
    static constexpr std::byte kOld{0xee};

    Buffer bytes(std::uint64_t at, std::uint64_t size) const {
        Buffer out(static_cast<std::size_t>(size));
        REQUIRE(file_.read_at(at, out) == std::ssize(out));
        return out;
    }

    const test::TemporaryDirectory directory_;
    File file_;
    std::unique_ptr<SegmentWriter> writer_;
    std::uint64_t records_ = 0, values_ = 0, end_ = 0;
};

}  // namespace

TEST_CASE("only a busy writer fills pages before their records come", "[journal_wear]") {
    constexpr std::uint64_t kLmdbPages = 6;
    MarkedSegment segment;
    for (int i = 0; i < 4; ++i) segment.store(true);
    CHECK(segment.written_pages() <= 4 + kLmdbPages);
    segment.writer().set_busy(true);
    segment.store(true);
    CHECK(segment.written_pages() >= (256U << 10) / lmdb_page_bytes());
}

TEST_CASE("unsynced records share pages, but never one that a sync has covered", "[journal_wear]") {
    MarkedSegment segment;
    for (int i = 0; i < 40; ++i) segment.store(false);
    segment.store(true);
    const Buffer synced = segment.record_pages();
    CHECK(synced.size() <= round_up(41 * 256, lmdb_page_bytes()));
    for (const bool syncs : {false, false, true, true}) segment.store(syncs);
    const Buffer later = segment.record_pages();
    CHECK(std::equal(synced.begin(), synced.end(), later.begin()));
    CHECK(later.size() == synced.size() + 2 * lmdb_page_bytes());
}

TEST_CASE("a killed process loses none of the records that have gathered", "[journal_wear]") {
    constexpr std::uint64_t kRecords = 1'200;  // more than one value and one arena hold
    contract::JournalDirectory directory(16U << 20);
    {
        contract::JournalProcess process(directory);
        process.roll("state");
        for (std::uint64_t i = 0; i < kRecords; ++i) {
            process.wait_stored(process.append({contract::batch_entry(i, 1, 100)}, false));
        }
        CHECK(process.journal().statistics().bytes_written < kRecords * lmdb_page_bytes() / 8);
        CHECK(process.all_bases(0, kRecords).size() == kRecords);
        process.kill();
    }
    contract::JournalProcess process(directory);
    CHECK(process.all_bases(0, kRecords).size() == kRecords);
    CHECK(process.journal().problems().empty());
}
