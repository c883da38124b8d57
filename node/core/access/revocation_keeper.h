// Keeps the UserDirectory's revocations of client certificates equal to their registers (docs/design/storage.md).
//
// A name's register holds the time until which its certificates are void. It outlives the user, so that the
// certificate of a removed user does not return with its name. A node applies what it has stored at once after a start,
// because a value that was never chosen only voids what the admin has asked to void.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "node/core/access/user_directory.h"
#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"

namespace sedge::node {

// A node with --tls-client-ca advertises it. Without such a node, removing a user leaves no register.
inline constexpr std::string_view kClientCaLabel = "sedge.client_ca";

RegisterKey revocation_register(std::string_view user);
// The name in the key of such a register; nullopt for any other.
std::optional<std::string_view> user_of_revocation(std::string_view key);
// The change that voids certificates until `until_ms`. `corrects_future`: that is the present for sure, so a much later
// time came from a wrong clock, and is replaced.
Registers::Change revoke_until(std::uint64_t until_ms, bool corrects_future);

class RevocationKeeper final : public Part {
  public:
    RevocationKeeper(UserDirectory& users, Cluster& cluster) : users_(users), cluster_(cluster) {}

    void on_start(const Startup& startup) override { load(startup.now); }
    // Again after a forced quorum.
    void load(Now now);
    // `value` is chosen.
    void on_register(const RegisterKey& key, ByteView value);
    // Reads the stored registers that no peer has reported, so that they reach the nodes that have missed them.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    static constexpr std::uint64_t kConfirmAfterMs = 1'000;
    static constexpr std::size_t kMaxConfirming = 16;

    UserDirectory& users_;
    Cluster& cluster_;
    std::set<RegisterKey> unconfirmed_;
    std::size_t confirming_ = 0;
    std::uint64_t confirm_from_ms_ = 0;
};

}  // namespace sedge::node
