// The state of the copy of one partition: how far the receiver has it, what is sent, and what is read. It makes no
// requests. Pure.
//
//     sent           the cursor's head     position_          fetch_offset()         end_
//       | pieces in flight | offsets skipped    | batches in memory  | unread at the source |
//
// Invariants:
//  - Each piece continues from the head. Every offset between the head and position_ holds nothing to copy, or is
//    counted in missed_.
//  - After any failure the copy continues from what the receiver has. Responses to earlier requests are then ignored:
//    they belong to an earlier round.
//  - A step that passes records because the receiver has them names the term in which it had them.
//  - Only a partial cursor passes records that the receiver does not get.
//  - The copy reads only from a position that it has found in the source's present log. It looks again when the leader
//    changes, and before it uses a batch of a new epoch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/link/partition/batch_run.h"
#include "node/gateway/link/partition/copy_start.h"
#include "node/gateway/link/partition/cursor_track.h"
#include "node/gateway/link/partition/history_search.h"
#include "node/gateway/link/partition/missed_deletes.h"
#include "node/gateway/link/partition/read_ahead.h"
#include "node/gateway/link/partition/source_audit.h"
#include "node/gateway/link/partition/target_epochs.h"
#include "node/gateway/link/route.h"
#include "node/gateway/link/topic_pair.h"
#include "schema/batch/piece_cutting.h"

namespace sedge::gateway::link {

// A batch for the receiver.
struct Piece {
    Buffer batch;
    OriginCursor to;
    std::uint32_t records = 0;
    std::uint64_t origin = 0;  // the source_tag() of the records' origin
};

struct CopyProgress {
    Offset first;  // see CopyStart
    // These two are absent until the copy knows its cursor.
    std::optional<Offset> start{};  // where the link's definition lets the copy begin
    std::optional<Offset> sent{};   // the receiver has all that the link has to copy below it
    bool is_settled = false;        // and nothing beyond it from this copy
    // All that the source has dropped before it was copied, as far as the receiver's cursor remembers.
    std::uint64_t missed = 0;
};

// What a copy wants next. With the last two it has read its records of the link's present round.
enum class CopyNeed : std::uint8_t { retry, fetch, long_poll, acknowledgements, next_round };
inline bool is_gathering(CopyNeed need) { return need >= CopyNeed::acknowledgements; }

class PartitionCopy {
  public:
    // What the copy waits for. Pieces may be in flight at any stage but the first.
    enum class Stage : std::uint8_t { cursor, audit, start, probe, records };

    PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source);

    const TopicPair& pair() const { return *pair_; }
    PartitionIndex index() const { return index_; }
    Stage stage() const { return stage_; }
    std::uint64_t round() const { return round_; }
    // False while the target is not ready, at the barrier, and during the pause after a failure.
    bool may_act(Moment& moment) const;
    // A copy has one request for its cursor, a question, a probe or records at a time.
    bool is_asking() const { return is_asking_; }
    void on_ask() {
        is_asking_ = true;
        if (stage_ == Stage::cursor) audited_doubts_ = pair_->target_doubts;
    }
    // All its requests were cancelled.
    void on_disconnect();

    // --- The receiver's cursor ---
    // True if the copy is idle, and its cursor should be read again.
    bool needs_audit(Moment& moment) const;
    // Drops what is under way, and reads the cursor again.
    void start_over();
    // The source or the target is not what it was taken for.
    void lose_position();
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
    bool is_behind() const { return position_.next < end_; }
    CopyNeed need() const;
    std::size_t buffered_bytes() const { return batches_.size(); }
    void drop_batches();
    // The records below are copied, or counted in lag_records().
    Offset end() const { return std::max(end_, position_.next); }
    // Fetches through it do not count as asking. The copy clears it whenever the source's log is in doubt.
    ReadAhead& read_ahead() { return read_ahead_; }

    // --- Pieces ---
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
        return is_located_ && track_.is_settled() && !is_behind() && missed_ == track_.head().missed;
    }
    void add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const;

  private:
    SourceName name() const {
        return {route_.source.mesh_id, with_cursor_mark(pair_->source_id, is_partial_ ? route_.cursor_mark() : 0),
                index_};
    }
    void locate(std::uint64_t now_ms);
    // False unless the source is Kafka, which may have given the offsets from `fork` on to other records.
    bool begin_generation(std::uint64_t now_ms, const ReadPosition& fork);
    void locate_without_cursor(std::uint64_t now_ms);
    void on_searched(std::uint64_t now_ms, const HistorySearch::Found& found);
    void resume_at(const ReadPosition& position);
    void attach(const TopicId& id);
    void on_source_error(std::uint64_t now_ms, const FetchedPart& part);
    void on_receiver_error(std::uint64_t now_ms, const Status& error);
    bool confirm_gap(std::uint64_t now_ms);
    bool continues_position(std::uint64_t now_ms, const BatchHeader& first);
    void on_records(std::uint64_t now_ms, const BatchRun& run, Buffer batches);
    void on_probe(std::uint64_t now_ms, const FetchedPart& part, const BatchHeader* batch);
    // The receiver has the records below this offset, under other names. nullopt if it must be asked first.
    std::optional<Offset> find_floor(const BatchPiece& piece);
    Piece seal(const BatchPiece& cut_records, bool may_leave_gaps = false);
    bool owes_step(Moment& moment) const;

    const LinkRoute& route_;
    const std::shared_ptr<TopicPair> pair_;
    const PartitionIndex index_;
    Stage stage_ = Stage::cursor;
    std::uint64_t round_ = 0;
    bool is_asking_ = false;
    Trouble reading_, writing_;

    ReceiverHistory history_;
    std::vector<std::uint64_t> rejected_origins_;  // the receiver may have their records from elsewhere
    CursorTrack track_;
    bool is_partial_ = false;             // that cursor
    std::vector<std::string> permitted_;  // the keys that the source has let the link read last, if not all
    TargetEpochs target_epochs_{route_, pair_->target, index_};
    std::uint32_t pieces_in_flight_ = 0;
    std::uint64_t audit_ms_ = 0, audited_doubts_ = 0;
    // A record that is too large is not fetched again before then, unless the target's limit rises or the link is
    // resumed.
    std::uint64_t too_large_until_ms_ = 0;
    std::uint64_t too_large_for_bytes_ = 0;
    Offset refused_;                   // the receiver has refused the record there, so a piece ends before it
    std::optional<Offset> forbidden_;  // the same, if the link's user may not write that record's key

    ReadPosition position_;
    bool is_located_ = false, was_located_ = false;
    std::uint64_t located_ms_ = 0;
    std::optional<HistorySearch> search_;
    SourceAudit source_audit_{route_, *pair_, index_};
    // The search finds the position, only confirms it, or finds what is left of the log at the link's start.
    enum class Sought : std::uint8_t { position, confirmation, start } sought_ = Sought::position;
    Epoch leader_epoch_;    // as last described
    Epoch searched_epoch_;  // it is trusted if the search succeeds
    Epoch trusted_epoch_;   // its batches are known to continue what was read

    std::uint64_t missed_ = 0;
    std::uint64_t skipped_ = 0;  // offsets since the head that held nothing to copy
    std::uint64_t skipped_since_ms_ = 0;
    bool relies_on_history_ = false;  // since the head, it has passed records because the receiver had them
    bool must_step_ = false;          // the receiver should learn the position soon, also without records
    std::uint64_t gap_ms_ = 0;
    MissedDeletes deletes_;
    bool has_caught_up_ = false;  // lately, so that fetched records are new
    std::uint64_t caught_up_ms_ = 0;

    CopyStart beginning_;
    Offset floor_;      // the records below it are not wanted
    Offset gap_floor_;  // and none below this one counts as missed
    std::uint64_t description_wanted_ = 0;

    // According to errors, which may be about another topic of the same name: the log's start, and where reading can
    // go on.
    struct Dropped {
        Offset start, end;
    } dropped_;
    struct Goal {
        std::uint64_t round = 0;  // of the link
        Offset end{};
    } goal_;
    ReadAhead read_ahead_;
    Buffer batches_;
    std::size_t spent_bytes_ = 0;
    Offset batches_end_;
    Offset start_, end_;                  // of the source, as last seen
    std::uint64_t lag_before_doubt_ = 0;  // an error that has reset the offsets may be about another topic of this name
    Offset sent_when_described_;          // a later description that ends below it is of a log that has lost its end
    std::optional<std::uint64_t> rewound_records_;  // of such a log; all may be unsent
    std::uint64_t bytes_per_offset_ = 1;
    std::size_t ratio_ = 4;

    friend class FairQueue;
    std::uint64_t turn_ = 0;  // its place there
};

// A pending request shares its copies, so that it may outlive their topic.
using PartitionCopies = std::vector<std::shared_ptr<PartitionCopy>>;

}  // namespace sedge::gateway::link
