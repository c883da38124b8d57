// One pass over one log, as a function of its batches: it does no I/O and knows no partition.
//
// The pass first scans the dirty records into a key map, until the map is full or the limit is reached. It then reads
// the log from its start to there, and yields the batches of the copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "node/core/keys/key_map.h"
#include "node/core/log/compacted/batch_rewriter.h"

namespace sedge::node {

struct PassPlan {
    Offset start{};
    Offset dirty_from{};   // see CompactedLog
    Offset records_end{};  // likewise
    Offset copy_end{};     // the new copy reaches at least as far as the old one
    Offset limit{};        // and at most this far
    Offset drop_below{};   // tombstones and markers below it go; at most `dirty_from`
    std::uint64_t max_scan_bytes = UINT64_MAX;
    std::size_t memory_bytes = 0;
    std::size_t merged_bytes = kMaxMergedBytes;
    KeyHash secret{};
    std::vector<Offset> piece_bases{};       // sorted; batches do not merge across them
    std::vector<Offset> producer_batches{};  // sorted; the batches and markers that producers' state rests on
    std::vector<Offset> cursor_batches{};    // sorted; the copied batches that cursors rest on
    std::vector<Offset> kept_tombstones{};   // sorted; they stay below `drop_below` too
    bool resumes = false;                    // `start` is the end of a front copy, which the pass continues
};

struct PassResult {
    struct Piece {
        Offset base{};
        std::uint64_t read_bytes = 0;
        std::uint64_t written_bytes = 0;
    };

    Offset end{};  // of the copy
    Offset dirty_from{};
    Offset records_end{};
    Offset dropped_to{};              // behind the last tombstone or marker that was removed; 0: none was
    std::uint64_t sighted_bytes = 0;  // of the tombstones and markers that no earlier pass has seen
    std::uint64_t removed_records = 0;
    std::uint64_t copy_read_bytes = 0;  // of the old copy
    bool has_aborted = false;           // aborted batches were read without their records
    std::vector<Piece> pieces{};
};

class CompactionPass {
  public:
    struct Work {
        std::uint64_t bytes = 0;  // before compression
        std::uint64_t records = 0;
    };

    explicit CompactionPass(PassPlan plan);

    // The pass wants the batch that holds next(), and none at or beyond end().
    Offset next() const { return next_; }
    Offset end() const { return stage_ == Stage::scan ? plan_.limit : result_.end; }
    bool is_scanning() const { return stage_ == Stage::scan; }
    bool is_done() const { return stage_ == Stage::done; }

    // Takes a verified batch in which aborted records are emptied. Its offsets from `readable_end` on are ignored.
    Result<Work> take(const SharedBytes& batch, Offset readable_end);
    // The log's start has advanced.
    void on_start_moved(Offset start);

    // The finished batches of the copy. front() is null if there is none.
    const SharedBytes* front() const { return output_.empty() ? nullptr : &output_.front(); }
    void pop();
    std::size_t output_bytes() const { return output_bytes_; }

    // Finishes the batches below next(), and returns the result up to there. Requires that the scan has ended.
    PassResult cut();

    const PassPlan& plan() const { return plan_; }
    // Complete once the pass is done.
    const PassResult& result() const { return result_; }

  private:
    enum class Stage : std::uint8_t { scan, copy, done };

    Status scan(const SiftedBatch& batch);
    void end_scan(Offset keys_to, Offset end);
    Status copy(SiftedBatch& batch);
    // True for one copied batch of each mesh that records have come from, the newest if the pass has scanned any.
    bool keeps_path(const SiftedBatch& batch);
    bool survives(Offset offset, const RecordView& record, std::size_t bytes);
    // For a tombstone or a marker.
    bool outlives(Offset offset, std::size_t bytes);
    void advance(Offset to);
    void collect_output();
    PassResult::Piece& piece_at(Offset offset);

    PassPlan plan_;
    KeyMap keys_;
    std::map<std::uint64_t, Offset> path_batches_;  // by mesh_tag()
    BatchRewriter rewriter_;
    Stage stage_ = Stage::scan;
    Offset next_;
    std::uint64_t scanned_bytes_ = 0;
    std::deque<SharedBytes> output_;
    std::size_t output_bytes_ = 0;
    PassResult result_;
};

}  // namespace sedge::node
