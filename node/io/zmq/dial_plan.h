// Chooses the protection for each attempt to connect to one peer. Pure.
//
// Every round begins with the best protection, and steps down only when the peer has refused it. A peer that restarts
// breaks its connections, so a link moves to CURVE or to the new key as soon as both ends have them.
#pragma once

#include <cstdint>
#include <string_view>

#include "node/io/config/socket_security.h"

namespace sedge::node {

enum class DialRefusal : std::uint8_t {
    none,  // the attempt succeeded, or failed for another reason
    peer_has_no_keys,
    peer_needs_keys,
    wrong_key,  // the peer has another server key, or does not know ours
};

// For messages: "the peer " and this.
std::string_view describe(DialRefusal refusal);

class DialPlan {
  public:
    explicit DialPlan(const SocketSecurity& security);

    Protection protection() const { return protection_; }
    void on_connected();
    // An attempt has failed, or a connection has broken. Returns how long to wait before the next attempt.
    std::uint32_t on_ended(DialRefusal refusal);

    // Why the peer refuses all that this side can offer. A peer that dies in a handshake looks like a refusal, so it
    // counts only once it has repeated.
    DialRefusal refusal() const { return refused_rounds_ >= kRoundsToBelieve ? refusal_ : DialRefusal::none; }

  private:
    static constexpr int kRoundsToBelieve = 3;

    const Protection preferred_;
    const bool has_previous_keys_;
    const bool allows_plain_;
    Protection protection_;
    DialRefusal refusal_ = DialRefusal::none;
    int refused_rounds_ = 0;
};

}  // namespace sedge::node
