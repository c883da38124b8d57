// Proposes changes of users to the voters, and owns each proposal until its client has a response.
//
// A change is a compare-and-set of the user's register, repeated if the register held something else. A response that
// changes nothing rests on a read of a majority, so it is never stale.
//
// Invariant: a user's register holds a key only while the key's register (its claim) names that user. So no two users
// have one key, although the registers are independent. A proposal that sets a key
//  1. notes the value of the user's register,
//  2. writes the claim, and
//  3. writes the user's register if that still has the noted value.
// To take over another user's claim, a proposal first rewrites that user's register, unless it holds the key. That
// makes step 3 fail for every proposal which relied on the old claim. A round of forgetting drops the claims that no
// user holds, so step 3 also fails if such a round has begun since step 1.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "node/core/access/access_log.h"
#include "node/core/access/user_edit.h"
#include "node/core/base/part.h"
#include "node/core/base/random.h"
#include "node/core/cluster/cluster.h"
#include "node/core/journal/write_queue.h"

namespace sedge::node {

class UserProposer final : public Part {
  public:
    static constexpr std::size_t kMaxProposals = 1'024;

    UserProposer(const BrokerOptions& options, Responder& responder, WriteQueue& writes, Cluster& cluster,
                 AccessLog& log);

    // Proposals for one user run in the order of their arrival.
    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, UserEdit edit);
    // Cancels the proposals that are overdue.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;
    // The users that the undecided proposals would add.
    std::size_t being_added() const;

  private:
    struct Proposal {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::uint64_t deadline_ms = 0;
        UserEdit edit;
        bool is_started = false;
        bool is_over = false;
        std::optional<std::uint64_t> revoked_until_ms{};  // once the voters have the edit's revocation
        // Of the current attempt:
        RegisterValue expected{};
        UserRecord wanted{};
        bool was_sent = false;                         // voters may have accepted `wanted`
        std::uint64_t floor = 0, announced_floor = 0;  // of the users' registers, when the attempt began
    };
    using Handle = std::shared_ptr<Proposal>;
    using Step = std::function<void(Now, const RegisterValue& chosen)>;

    void start_next(Now now, const std::string& user);
    void attempt(Now now, const Handle& proposal, RegisterValue expected);
    // `released`: a claim that this proposal may replace; empty if there is none.
    void claim_key(Now now, const Handle& proposal, const PublicKey& key, const RegisterValue& released);
    void release_claim(Now now, const Handle& proposal, const PublicKey& key, const RegisterValue& claim);
    void revoke(Now now, const Handle& proposal);
    void write(Now now, const Handle& proposal);
    // Changes a register, and then runs `next` unless the proposal is over.
    void change(Now now, const Handle& proposal, RegisterKey key, Registers::Change function, Step next);
    void finish(Now now, const Handle& proposal, const Result<std::optional<User>>& result, bool changed = false);
    std::uint64_t draw_change_id() { return random_.next() | 1U; }

    Responder& responder_;
    WriteQueue& writes_;
    Cluster& cluster_;
    AccessLog& log_;
    Random random_;
    std::deque<Handle> proposals_;  // oldest first
};

}  // namespace sedge::node
