// Runs the classic groups by Kafka's rules; classic_group.h has their states.
//
// Every change of a group is stored before a response shows it. A successor therefore continues in the same state and
// generation, and only restarts the timers. The waiting requests, and the ids of members that have yet to join with
// them, are not stored: those clients repeat their requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/groups/group_eviction.h"
#include "node/core/groups/group_store.h"
#include "schema/classic_groups.h"

namespace sedge::node {

class ClassicCoordinator {
  public:
    // The first rebalance of an empty group waits this long after each new member, so that members which start
    // together get into one generation.
    static constexpr std::uint64_t kInitialDelayMs = 500;

    ClassicCoordinator(GroupStore& store, const GroupEviction& eviction, std::uint64_t random_seed)
        : store_(store), eviction_(eviction), random_(random_seed) {}

    // Call it once all records are restored.
    void begin(std::uint64_t now_ms);

    // Each of these replies, now or later, unless it returns an error.
    Status join(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request);
    Status sync(std::uint64_t now_ms, const GroupAsker& from, const SyncGroupRequest& request);
    Status heartbeat(std::uint64_t now_ms, const GroupAsker& from, const ClassicHeartbeatRequest& request);
    Status leave(std::uint64_t now_ms, const GroupAsker& from, const LeaveGroupRequest& request);
    // Does nothing if there is no such member.
    void renew_session(std::uint64_t now_ms, std::string_view group, std::string_view member);
    // The next tick removes the members of these users, which are given as in member_owner.h.
    using UserTest = std::function<bool(std::uint64_t user)>;
    void end_sessions_of(std::uint64_t now_ms, const UserTest& is_removed);

    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const { return next_tick_ms_; }

    // Ends the waiting joins and syncs for which `check` returns an error, and adds them to `rejected`.
    using WaitingCheck = std::function<Status(const GroupAsker&, std::string_view group)>;
    void reject_waiting(const WaitingCheck& check, std::vector<std::pair<GroupAsker, Status>>& rejected);

  private:
    // A join while the group is joining, or a sync while it is syncing.
    struct Waiting {
        GroupAsker from;
        std::uint64_t until_ms = 0;
    };
    struct Session {
        std::uint64_t ends_ms = 0;  // does not apply while a request waits
        std::optional<Waiting> waiting{};
        bool owes_sync = false;
    };
    // The volatile state of one group. It has a session for each member.
    struct Timers {
        std::map<std::string, Session, std::less<>> sessions;
        std::map<std::string, std::uint64_t, std::less<>> promised_ids;  // with the time at which each lapses
        std::uint64_t deadline_ms = 0;                                   // for the joins, then for the syncs
        std::uint64_t delay_ends_ms = 0;                                 // see kInitialDelayMs
    };

    Status check_join(const JoinGroupRequest& request) const;
    Status check_member_limits(std::string_view group) const;
    std::string draw_member_id(const JoinGroupRequest& request);
    Status promise_id(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request);
    Status add_member(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request,
                      const std::string& id);
    Status rejoin(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request);
    Status replace_static(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request,
                          const std::string& old_id);
    void await_generation(std::uint64_t now_ms, const GroupAsker& from, const JoinGroupRequest& request,
                          std::string_view id);
    void complete_join_if_due(std::uint64_t now_ms, std::string_view name);
    Status store_assignments(std::uint64_t now_ms, const SyncGroupRequest& request);
    Status remove_members(std::uint64_t now_ms, std::string_view name, const std::vector<std::string>& ids);

    // Stores the group unless it is unchanged, and adapts the timers. After an error nothing has changed.
    // `may_grow`: the limits on size apply.
    Status change(std::uint64_t now_ms, std::string_view name, const ClassicGroup& next, bool may_grow);
    void adapt_timers(std::uint64_t now_ms, std::string_view name, ClassicState before);
    void review(std::uint64_t now_ms, const std::string& name, Timers& timers);
    void wait(Session& session, const GroupAsker& from, std::uint64_t until_ms);
    void end_wait(Session& session, ResponseBody response);
    bool take_promised_id(std::string_view name, std::string_view id);
    const ClassicGroup& group_of(std::string_view name) const { return store_.group(name).classic; }
    Timers& timers_of(std::string_view name);
    Session& session_of(std::string_view name, std::string_view id);
    void wake_at(std::uint64_t ms) { next_tick_ms_ = std::min(next_tick_ms_, ms); }

    GroupStore& store_;
    const GroupEviction& eviction_;
    Random random_;
    std::map<std::string, Timers, std::less<>> timers_;
    std::size_t promised_ids_ = 0;  // over all groups
    std::uint64_t next_tick_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
