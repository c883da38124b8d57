// The two ways in which registers lose their values (docs/design/replication.md). Both raise a floor in the set of
// voters. A value whose ballot is not above its floor is *void*: every node treats it as absent, wherever it turns up.
//
// A round of forgetting is a change of the voters that keeps the voters (voter_change.cc). It announces a floor, has
// every value that is still needed chosen again above that floor, and then commits the floor. It needs a majority
// only, because a node that was away learns the floor before its old values can count.
//
// A round may include the users, whose registers have a floor of their own. It then keeps the claim of a key only if
// the user that it has read holds that key.
//
// A forced quorum raises the floor of all registers without a majority. One node writes the survivors' values above
// it, and becomes the only voter.
//
// Invariants:
//  - a proposer's ballots are above every floor that it knows, announced or committed;
//  - an acceptor that has dropped a value rejects proposers that do not know the floor;
//  - no other node hears of a forced quorum before it is durable.
#pragma once

#include <cstdint>
#include <map>

#include "node/core/consensus/registers.h"

namespace sedge::node {

class Registers::Forgetting {
  public:
    explicit Forgetting(State& state) : s_(state) {}
    // Without rules no register is forgettable.
    void connect(const ForgettingRules& rules) { rules_ = &rules; }

    // --- Floors ---
    bool is_forgettable(const RegisterKey& key) const { return rules_ != nullptr && rules_->is_forgettable(key); }
    // The highest ballot counter that is void in this register.
    std::uint64_t floor_of(const RegisterKey& key) const;
    bool is_void(const RegisterKey& key, const Ballot& ballot) const { return ballot.counter <= floor_of(key); }
    // Moves this node's ballots above the floors, and drops what has become void.
    void sweep();
    // The set of voters has just changed from `before`.
    void on_voters(const VoterSet& before);
    // The job's change, guarded so that it never writes a forgotten value again.
    Change guard(const RegisterKey& key, Change change);

    // --- A round of forgetting ---
    // Removes the keys that need no copy from an acceptor's list, and replaces each claim by its claimant.
    void drop_unneeded(Fenced& fenced) const;
    // Empty unless the register is a dependent one.
    std::string owner_of(const RegisterKey& key) const { return rules_->owner_of(key); }
    std::string owner_in(const RegisterKey& key, const RegisterValue& value) const {
        return rules_->owner_in(key, value);
    }
    RegisterKey claim_in(const RegisterKey& key, const RegisterValue& value) const {
        return rules_->claim_in(key, value);
    }
    // See Registers::discard_void().
    void discard_void(const RegisterKey& key);

    // --- A forced quorum ---
    void force(const std::map<RegisterKey, RegisterValue>& values, std::uint64_t force_id);
    // True from force() until its entries are durable. The registers send and handle nothing meanwhile.
    bool is_storing_force() const { return is_storing_force_; }
    // Takes the only message that counts meanwhile: the one by which the journal reports those entries.
    void on_message_while_storing(std::uint64_t now_ms, NodeId from, PeerKind kind);
    // False if `next` belongs to a generation that does not descend from this node's.
    bool may_adopt(const VoterSet& next);
    bool is_outranked() const { return is_outranked_; }

  private:
    void keep_own_values(const VoterSet& before);

    State& s_;
    const ForgettingRules* rules_ = nullptr;
    bool is_storing_force_ = false;
    bool is_outranked_ = false;
};

}  // namespace sedge::node
