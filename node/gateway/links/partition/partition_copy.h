// The state of the copy of one partition: how far the receiver has it, what is sent, and what is read. It makes no
// requests. Pure.
//
//     sent           the cursor's head     position_          fetch_offset()      source's end
//       | pieces in flight | offsets passed     | batches in memory  | unread at the source |
//
// CopyLocator finds the position, PieceCutter cuts the batches, and CursorSteps makes steps of them.
//
// Invariant: after any failure the copy continues from what the receiver has. Responses to earlier requests are then
// ignored: they belong to an earlier round.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/links/partition/batch_run.h"
#include "node/gateway/links/partition/copy_locator.h"
#include "node/gateway/links/partition/missed_deletes.h"
#include "node/gateway/links/partition/piece_cutter.h"
#include "node/gateway/links/partition/read_ahead.h"
#include "node/gateway/links/route.h"
#include "node/gateway/links/topic_pair.h"
#include "schema/batch/piece_cutting.h"

namespace sedge::gateway::link {

struct CopyProgress {
    Offset first;  // see CopyStart
    // These two are absent until the copy knows its cursor.
    std::optional<Offset> start{};  // where the link's definition lets the copy begin
    std::optional<Offset> sent{};   // the receiver has all that the link has to copy below it
    bool is_settled = false;        // and nothing beyond it from this copy
    // All that the source has dropped before it was copied, as far as the receiver's cursor remembers.
    std::uint64_t missed = 0;
    ReadPosition pulled{};  // how far this disk or a former one has had the records; the epoch is an upper bound
    Offset records_end{};   // of the last records that the copy has sent as news
};

// What a copy wants next. With the last two it has read its records of the link's present round.
enum class CopyNeed : std::uint8_t { retry, fetch, long_poll, acknowledgements, next_round };
inline bool is_gathering(CopyNeed need) { return need >= CopyNeed::acknowledgements; }

class PartitionCopy final : private CopyLocator::Owner {
  public:
    using Stage = CopyStage;

    PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source);

    const TopicPair& pair() const { return *pair_; }
    PartitionIndex index() const { return index_; }
    Stage stage() const { return locator_.stage(); }
    std::uint64_t round() const { return round_; }
    // False while the target is not ready, at the barrier, and during the pause after a failure.
    bool may_act(Moment& moment) const;
    // A copy has one request for its cursor, a question, a probe or records at a time.
    bool is_asking() const { return is_asking_; }
    void on_ask() {
        is_asking_ = true;
        if (stage() == Stage::cursor) audit_.doubts = pair_->target_doubts;
    }
    // All its requests were cancelled.
    // `is_watched`: a TopicWatch will tell what has happened to the receiver meanwhile.
    void on_disconnect(bool is_watched);

    // --- The receiver's cursor ---
    // True if the copy is idle, and its cursor should be read again.
    bool needs_audit(Moment& moment) const;
    // Drops what is under way, and reads the cursor again.
    void start_over();
    void lose_position() override;
    RequestBody cursor_request() const;
    void on_cursor(const Reply& reply);

    // --- The source ---
    void on_described(std::uint64_t now_ms, const PartitionInfo& source);
    void on_leader_epoch(Epoch epoch);
    // A request to the source that must precede further work; nullopt if there is none.
    std::optional<RequestBody> question() const;
    void on_answer(const Reply& reply);
    // Of the next probe or fetch.
    Offset fetch_offset() const;
    // The result of either. `batches` are unverified.
    void on_fetched(std::uint64_t now_ms, const FetchedPart& part, Buffer batches);
    bool is_behind() const { return position_.next < source_.end(); }
    CopyNeed need() const;
    std::size_t buffered_bytes() const { return run_.batches.size(); }
    void drop_batches();
    // The records below are copied, or counted in lag_records().
    Offset end() const { return std::max(source_.end(), position_.next); }
    // Fetches through it do not count as asking. The copy clears it whenever the source's log is in doubt.
    ReadAhead& read_ahead() { return read_ahead_; }

    // --- Pieces ---

    // A pull from a mesh sends none before it knows how far the site's former disks have pulled.
    bool knows_former_end() const { return former_end_.has_value(); }
    bool has_any_cursor() const { return !steps_.history().epochs_of(steps_.name().tag()).empty(); }
    void on_former_end(const ReadPosition& end) { former_end_ = end; }
    bool has_piece(Moment& moment) const;
    // Empty if the batches held nothing to copy. `work_bytes` rises by what was compressed and decompressed.
    std::optional<Piece> take_piece(std::uint64_t now_ms, std::uint64_t max_bytes, std::uint64_t& work_bytes);
    void on_piece_reply(const Reply& reply, const OriginCursor& to, std::uint64_t origin);

    // An estimate.
    std::uint64_t unsent_bytes() const;
    std::uint64_t lag_records() const;
    CopyProgress progress() const;
    // True once the receiver is known to have all that there is to copy.
    bool is_caught_up() const {
        return locator_.is_located() && track().is_settled() && !is_behind() &&
               steps_.missed() == track().head().missed;
    }
    void add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const;

  private:
    // The fetched batches that are not cut yet.
    struct Run {
        Buffer batches;
        std::size_t spent_bytes = 0;
        Offset end;
    };
    // What tells of gaps, until a fetch confirms them.
    struct GapSigns {
        // According to errors, which may be about another topic of the same name: the log's start, and where reading
        // can go on.
        Offset dropped_start, dropped_end;
        MissedDeletes deletes;
        bool has_caught_up = false;  // lately, so that fetched records are new
        std::uint64_t caught_up_ms = 0;
    };
    struct Goal {
        std::uint64_t round = 0;  // of the link
        Offset end{};
    };
    struct Audit {
        std::uint64_t due_ms = 0, doubts = 0;
    };

    const CursorTrack& track() const { return steps_.track(); }
    Offset fetched_end() const { return run_.batches.empty() ? position_.next : run_.end; }
    Offset done() const { return track().is_settled() ? position_.next : std::min(track().sent(), position_.next); }

    void resume_at(const ReadPosition& position) override;
    void on_empty_receiver() override { gaps_.deletes.on_empty_receiver(source_.end()); }
    void on_source_error(std::uint64_t now_ms, const FetchedPart& part);
    void on_receiver_error(std::uint64_t now_ms, const Status& error);
    bool confirm_gap(std::uint64_t now_ms);
    void on_records(std::uint64_t now_ms, const BatchRun& run, Buffer batches);
    bool owes_step(Moment& moment) const;
    std::optional<Piece> pass(std::uint64_t now_ms, const PieceCutter::Cut& cut);

    const LinkRoute& route_;
    const std::shared_ptr<TopicPair> pair_;
    const PartitionIndex index_;

    std::uint64_t round_ = 0;
    bool is_asking_ = false;
    Trouble reading_, writing_;
    Audit audit_;

    ReadPosition position_;
    SourceLog source_;
    CursorSteps steps_{route_, *pair_, index_};
    CopyLocator locator_;
    PieceCutter cutter_{route_, *pair_, index_};
    GapSigns gaps_;

    Goal goal_;
    ReadAhead read_ahead_;
    Run run_;
    std::uint64_t description_wanted_ = 0;
    std::optional<ReadPosition> former_end_;  // reset to the start once the copy has passed it
    Offset records_end_;

    friend class FairQueue;
    std::uint64_t turn_ = 0;  // its place there
};

// A pending request shares its copies, so that it may outlive their topic.
using PartitionCopies = std::vector<std::shared_ptr<PartitionCopy>>;

}  // namespace sedge::gateway::link
