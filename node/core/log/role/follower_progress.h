// What a leader knows of one follower, and what it has sent to it.
//
//   probing --(the follower's first report)--> replicating --(a new Follow request)--> probing
//
// Invariant: everything in flight is on one lane. The lanes are separate connections, so a chunk on one could overtake
// a chunk on the other, and the follower would see a gap.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "node/core/log/replica_messages.h"

namespace sedge::node {

// The way that records take to a follower: the DEALER socket to its peer port, or this node's stream port.
enum class Lane : std::uint8_t { peer, stream };

struct LogOffsets {
    Offset start, high_watermark, end;
    bool operator==(const LogOffsets&) const = default;
};

class FollowerProgress {
  public:
    enum class State : std::uint8_t {
        probing,      // the response to its Follow request may still be on its way
        replicating,  // it has reported progress since
    };
    // A change of lanes pauses the follower for a round trip. A follower that hovers at the edge of the leader's cache
    // would pay that again and again, so it does not pause for this long after a read from the disk.
    static constexpr std::uint64_t kKeepPeerLaneMs = 1'000;

    bool is_replicating() const { return state_ == State::replicating; }
    LogId log() const { return log_; }
    Offset next() const { return next_; }                  // the first offset that was not sent
    Offset acknowledged() const { return acknowledged_; }  // the records below are durable there
    // The newest placement and the newest round that it has reported with this log.
    std::uint32_t placement() const { return placement_; }
    std::uint64_t round() const { return round_; }
    std::uint64_t heard_ms() const { return heard_ms_; }
    Offset told_watermark() const { return told_watermark_; }

    // --- The follower's messages ---
    bool was_requested_by(std::uint64_t nonce) const { return requested_by_ == nonce; }
    // True if this Follow request only repeats the last one, whose response takes long.
    bool is_repeated(std::uint64_t now_ms, LogId log, std::uint64_t nonce, Offset common_end) const;
    // The incarnation `nonce` follows with `log`, which continues at `from`.
    void begin_probing(std::uint64_t now_ms, LogId log, std::uint64_t nonce, Offset from);
    // Until its next report it gets no records. It would drop them while it sets its own aside.
    void await_truncation() { awaits_truncation_ = true; }
    bool awaits_truncation() const { return awaits_truncation_ && state_ == State::probing; }
    void on_report(std::uint64_t now_ms, const Progress& report);
    // Removes the oldest chunk in flight if it ends by `end`, and returns its bytes.
    std::optional<std::size_t> take_acknowledged(Offset end);

    // --- Lanes ---
    Lane lane() const { return lane_; }
    // The lane of a chunk that cannot wait, such as a heartbeat.
    Lane current_lane() const { return in_flight_.empty() ? Lane::peer : lane_; }
    void take_current_lane() { lane_ = current_lane(); }
    // For records from memory. False if they must wait until the other lane has drained. `is_live`: the follower is in
    // the ISR, and its session is open.
    bool choose_lane(std::uint64_t now_ms, bool is_live);
    void keep_peer_lane(std::uint64_t now_ms) { keeps_lane_until_ms_ = now_ms + kKeepPeerLaneMs; }

    // --- Sending ---
    bool has_in_flight() const { return !in_flight_.empty(); }
    std::size_t in_flight_bytes() const { return in_flight_bytes_; }
    // Retention has moved the log's start.
    void skip_to(Offset start) { next_ = std::max(next_, start); }
    // A chunk from next() to `end` has left on lane().
    void on_sent(Offset end, std::size_t bytes, Offset high_watermark);
    // How long the leader waits for a sign of progress; longer on a slow link.
    std::uint64_t resend_after_ms() const { return resend_after_ms_; }
    // Makes the leader resend everything that is not acknowledged.
    void rewind();
    // The time limits for resending begin again, although the follower has not reported.
    void restart_timer(std::uint64_t now_ms) { heard_ms_ = now_ms; }

    // --- What holds the follower up ---
    // False if it waits for its node's window already.
    bool begin_window_wait();
    void end_window_wait() { waits_for_window_ = false; }
    void set_throttled(bool is_throttled) { is_throttled_ = is_throttled; }
    bool waits_for_throttle() const { return is_throttled_ && in_flight_.empty(); }

    // --- Reads from the leader's disk ---
    bool is_reading() const { return is_reading_; }
    // True if, since the last read, the follower has not got twice as many records as the log has.
    bool falls_behind(Offset log_end) const;
    void begin_read(Offset log_end);
    void end_read() { is_reading_ = false; }

    // --- Quiet partitions; see replica_heartbeats.h ---
    bool was_announced(const LogOffsets& offsets) const { return announced_ && announced_->offsets == offsets; }
    void announce(const LogOffsets& offsets, std::uint64_t round) { announced_ = {offsets, round}; }
    void withdraw_announcement() { announced_.reset(); }
    bool knows_announcement() const { return announced_ && round_ >= announced_->round; }

  private:
    struct Sent {
        Offset end;
        std::size_t bytes = 0;
    };
    struct Announced {
        LogOffsets offsets;
        std::uint64_t round;
    };

    State state_ = State::probing;
    LogId log_;
    std::uint64_t requested_by_ = 0;
    Offset next_, acknowledged_, told_watermark_;
    std::uint32_t placement_ = 0;
    std::uint64_t round_ = 0;
    std::uint64_t heard_ms_ = 0;
    std::deque<Sent> in_flight_;
    std::size_t in_flight_bytes_ = 0;
    Lane lane_ = Lane::peer;
    std::uint64_t keeps_lane_until_ms_ = 0;
    std::uint64_t resend_after_ms_ = 0;
    bool awaits_truncation_ = false;
    bool waits_for_window_ = false;
    bool is_throttled_ = false;
    bool is_reading_ = false;
    Offset read_from_, end_at_read_;  // where the newest read began, and where the log ended then
    std::optional<Announced> announced_;
};

}  // namespace sedge::node
