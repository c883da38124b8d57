// What a member of a consumer group says to the mesh, when, and what it may take for its own. A pure state machine, so that it is tested without
// sockets; internal to libsedge.
//
// Invariant: owns() is true only while no other member can have been given the partitions. That is so for the time of the session, counted from
// when the newest heartbeat was sent that has been answered.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "schema/response.h"
#include "schema/status.h"

namespace sedge {

class GroupSession {
  public:
    // `draw_name`: for each time that it joins, a name that nobody has. `max_poll_interval_ms`: it leaves when on_poll() does not come for so long;
    // 0: it stays.
    GroupSession(std::uint32_t session_ms, std::uint32_t max_poll_interval_ms, std::uint64_t now_ms, std::function<std::string()> draw_name)
        : session_ms_(session_ms), max_poll_interval_ms_(max_poll_interval_ms), draw_name_(std::move(draw_name)), member_(draw_name_()),
          polled_ms_(now_ms) {}

    struct Heartbeat {
        std::string member;
        std::uint64_t epoch = 0;  // 0: it joins
        std::uint32_t max_wait_ms = 0;
        std::uint64_t sent_ms = 0;
        bool leaves = false;
    };
    // The one that is to be sent now, if any; on_answer() has to follow.
    std::optional<Heartbeat> next(std::uint64_t now_ms);
    std::uint64_t next_ms() const;
    // How late an answer may be, beyond what it was to wait.
    std::uint32_t patience_ms() const;
    void on_answer(std::uint64_t now_ms, const Heartbeat& asked, const Status& status, const GroupHeartbeatResponse& told);

    // The application asks for records. True: the member had left, and next() has something to send.
    bool on_poll(std::uint64_t now_ms);

    // What the member was told last, and whether it still has to act on it: to let go of what is not in there, and begin what is new.
    const GroupHeartbeatResponse& told() const { return told_; }
    bool has_news() const { return told_.epoch != acted_on_; }
    // `epoch`: of the answer that it has acted on, even if there is a newer one by now.
    void acted(std::uint64_t epoch) {
        acted_on_ = epoch;
        next_ms_ = 0;
    }
    std::uint64_t acted_on() const { return acted_on_; }
    bool owns(std::uint64_t now_ms) const { return now_ms < owns_until_ms_; }

    const std::string& member() const { return member_; }
    // Why the mesh does not take the heartbeats; ok if it does.
    const Status& failure() const { return failure_; }
    // Returns, once, a failure that no retry can cure: a missing permission, unusable keys, or `fenced`. No heartbeat is sent until it was taken,
    // and none at all after `fenced`.
    Status take_refusal() { return std::exchange(refusal_, {}); }

  private:
    bool is_abandoned(std::uint64_t now_ms) const { return max_poll_interval_ms_ != 0 && now_ms >= polled_ms_ + max_poll_interval_ms_; }
    bool is_silent() const { return has_left_ || is_asking_ || !refusal_.ok() || failure_.code == ErrorCode::fenced; }
    void forget();

    const std::uint32_t session_ms_;
    const std::uint32_t max_poll_interval_ms_;
    const std::function<std::string()> draw_name_;
    std::string member_;
    GroupHeartbeatResponse told_;
    std::uint64_t acted_on_ = 0;
    std::uint64_t owns_until_ms_ = 0;
    std::uint64_t next_ms_ = 0;
    std::uint64_t polled_ms_;
    bool is_asking_ = false;
    bool has_left_ = false;
    Status failure_;
    Status refusal_;
};

}  // namespace sedge
