// The state of the copy of one partition: how far the receiver has it, what is sent, and what is read. It makes no
// requests. Pure.
//
//     stored_            head_               position_          fetch_offset()         end_
//       | pieces in flight | offsets skipped    | batches in memory  | unread at the source |
//
// Invariants:
//  - Each piece continues from head_. Every offset between head_ and position_ holds nothing to copy, or is counted in
//    missed_.
//  - After any failure the copy continues from the receiver's cursor. Responses to earlier requests are then ignored:
//    they belong to an earlier round.
//  - A batch of a new leader epoch is used only after a check that the source still has what was read before.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/link/read_ahead.h"
#include "node/gateway/link/route.h"
#include "schema/batch/piece_cutting.h"

namespace sedge::gateway::link {

// A source topic and its target, as the copies of its partitions see them.
struct TopicPair {
    std::string source;
    TopicId source_id;
    std::string target;
    std::uint32_t priority = 0;
    std::uint32_t source_partitions = 0;
    std::uint32_t target_partitions = 0;  // 0 until the target is known to fit
    std::uint64_t max_batch_bytes = 0;    // of the target
    bool is_limit_too_low = false;        // a record does not fit max_batch_bytes
    // A partition has met an error that suggests a deleted or changed topic.
    bool is_source_in_doubt = false;
    bool is_target_in_doubt = false;
};

struct BatchRun {
    BatchHeader first;
    Offset end;
};
// Fails unless `batches` are intact and contiguous, and the first one holds `wanted`. `batches` is not empty.
Result<BatchRun> verify_run(ByteView batches, Offset wanted);

// A batch for the receiver.
struct Piece {
    Buffer batch;
    OriginCursor to;
    std::uint32_t records = 0;
};

class PartitionCopy {
  public:
    // What the copy waits for. Pieces may be in flight at any stage but the first.
    enum class Stage : std::uint8_t { cursor, probe, records };

    PartitionCopy(const LinkRoute& route, std::shared_ptr<TopicPair> pair, const PartitionInfo& source);

    const TopicPair& pair() const { return *pair_; }
    PartitionIndex index() const { return index_; }
    Stage stage() const { return stage_; }
    std::uint64_t round() const { return round_; }
    // False while the target is not ready, and during the pause after a failure.
    bool may_act(Moment& moment) const;
    // A copy has one request for its cursor, a probe or records at a time.
    bool is_asking() const { return is_asking_; }
    void on_ask() { is_asking_ = true; }
    // All its requests were cancelled.
    void on_disconnect();

    // --- The receiver's cursor ---
    // True if the copy is idle, and its cursor should be read again.
    bool needs_audit(Moment& moment) const;
    void begin_audit() { start_over(); }
    void on_cursor(const Reply& reply);

    // --- The source ---
    void on_described(std::uint64_t now_ms, const PartitionInfo& source);
    void on_leader_epoch(Epoch epoch);
    // Of the next probe or fetch.
    Offset fetch_offset() const;
    // The result of either. `batches` are unverified.
    void on_fetched(std::uint64_t now_ms, const FetchedPart& part, Buffer batches);
    bool is_behind() const { return position_.next < end_; }
    std::size_t buffered_bytes() const { return batches_.size(); }
    void drop_batches();
    Offset end() const { return end_; }
    // Fetches through it do not count as asking. The copy clears it whenever the source's log is in doubt.
    ReadAhead& read_ahead() { return read_ahead_; }
    const ReadAhead& read_ahead() const { return read_ahead_; }

    // --- Pieces ---
    bool has_piece(Moment& moment) const;
    // Empty if the batches held nothing to copy. `work_bytes` rises by what was compressed and decompressed.
    std::optional<Piece> take_piece(std::uint64_t now_ms, std::uint64_t max_bytes, std::uint64_t& work_bytes);
    void on_piece_reply(const Reply& reply, const OriginCursor& to);

    // Its place in the FairQueue.
    std::uint64_t turn() const { return turn_; }
    void set_turn(std::uint64_t turn) { turn_ = turn; }

    // An estimate.
    std::uint64_t unsent_bytes() const;
    std::uint64_t lag_records() const;
    bool knows_cursor() const { return stored_.has_value(); }
    // True once the receiver is known to have all that there is to copy.
    bool is_caught_up() const { return stored_ == head_ && !is_behind() && missed_ == head_.missed; }
    void add_to(LinkTopicStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const;

  private:
    void start_over();
    void on_source_error(std::uint64_t now_ms, const FetchedPart& part);
    void on_receiver_error(std::uint64_t now_ms, const Status& error);
    bool confirm_gap(std::uint64_t now_ms);
    void on_records(std::uint64_t now_ms, const BatchHeader& first, Offset end, Buffer batches);
    void begin_search();
    void on_probe(std::uint64_t now_ms, const FetchedPart& part, const BatchHeader* batch);
    void narrow_search(Offset low, Offset high);
    Result<BatchPiece> cut(std::uint64_t max_bytes) const;
    Piece seal(const BatchPiece& cut_records);
    bool owes_step(Moment& moment) const;
    std::uint64_t missed() const;
    bool is_confirmed(const OriginCursor& cursor) const;

    const LinkRoute& route_;
    const std::shared_ptr<TopicPair> pair_;
    const PartitionIndex index_;
    Stage stage_ = Stage::cursor;
    std::uint64_t round_ = 0;
    bool is_asking_ = false;
    Trouble reading_, writing_;

    std::optional<OriginCursor> stored_;
    OriginCursor head_;
    std::uint32_t pieces_in_flight_ = 0;
    std::uint64_t audit_ms_ = 0;
    // A record that is too large is not fetched again before then, unless the target's limit rises.
    std::uint64_t too_large_until_ms_ = 0;
    std::uint64_t too_large_for_bytes_ = 0;

    ReadPosition position_;
    std::uint64_t missed_ = 0;
    std::uint64_t skipped_ = 0;  // offsets since head_ that held nothing to copy
    std::uint64_t skipped_since_ms_ = 0;
    Offset first_offset_;              // where a copy without a cursor begins
    bool may_have_early_gap_ = false;  // before first_offset_
    std::uint64_t gap_ms_ = 0, stored_gap_wall_ms_ = 0;

    // According to errors, which may be about another topic of the same name: the log's start, and where reading can
    // go on.
    struct Dropped {
        Offset start, end;
    } dropped_;
    ReadAhead read_ahead_;
    Buffer batches_;
    std::size_t spent_bytes_ = 0;
    Offset batches_end_;
    Offset start_, end_;  // of the source, as last seen
    std::uint64_t bytes_per_offset_ = 1;
    std::size_t ratio_ = 4;

    Epoch trusted_epoch_;  // its batches are known to continue what was read
    Epoch leader_epoch_;   // the newest that has caused a check
    Epoch searched_epoch_;
    Epoch confirmed_epoch_;  // under this leader the source had what was read
    // The source has what was read below the first offset, and not from the second on.
    Offset search_low_, search_high_;
    // A cursor of this epoch or an earlier one says nothing about the source's offsets from here on.
    std::optional<ReadPosition> parting_;

    std::uint64_t turn_ = 0;
};

// A pending request shares its copies, so that it may outlive their topic.
using PartitionCopies = std::vector<std::shared_ptr<PartitionCopy>>;

}  // namespace sedge::gateway::link
