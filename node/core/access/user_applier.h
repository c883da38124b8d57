// Keeps the UserDirectory equal to the users' registers, and has this node's acceptor store each value that it applies,
// whether or not the node votes. A restarted node therefore knows its users before it reaches any peer, and takes no
// older value from a peer that was away (see Registers::remember()).
//
// A voter's disk may also hold a value that was accepted but never chosen. So a restored value counts as unconfirmed
// until the node learns the chosen one, and the node asks the voters if no peer reports it. A value that adds a user is
// stored as tentative, and counts only once it is known to be chosen, because a rival may still win the name.
//
// A node that has missed a round of forgetting holds void values, of living and of removed users alike. It asks the
// voters about these at once, and drops each user whose register is empty.
#pragma once

#include <cstdint>
#include <set>

#include "node/core/access/user_directory.h"
#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"

namespace sedge::node {

class UserApplier final : public Part {
  public:
    // Peers usually report the chosen values within this time.
    static constexpr std::uint64_t kConfirmAfterMs = 5'000;
    static constexpr std::size_t kMaxConfirming = 16;

    UserApplier(UserDirectory& users, Cluster& cluster) : users_(users), cluster_(cluster) {}

    void on_start(const Startup& startup) override { load(startup.now); }
    // Restores the users from the acceptor's state; again after a forced quorum.
    void load(Now now);
    // `key` is a user's register, and `value` is chosen.
    void on_user_register(const RegisterKey& key, ByteView value);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    void apply(const RegisterKey& key, ByteView value);
    void apply_chosen(const RegisterKey& key, ByteView value);
    void on_floor(Now now);
    void confirm(Now now, const RegisterKey& key);
    void on_empty(const RegisterKey& key);

    UserDirectory& users_;
    Cluster& cluster_;
    std::set<RegisterKey> unconfirmed_;  // without those that are being confirmed
    std::set<RegisterKey> void_;         // the same for the users whose values are void
    std::size_t confirming_ = 0;
    std::uint64_t confirm_from_ms_ = 0;
    std::uint64_t void_from_ms_ = 0;
    std::uint64_t floor_ = 0;  // of the users, when on_floor() last ran
};

}  // namespace sedge::node
