// The connection of a link to its far mesh, as the I/O layer provides it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/session/request_channel.h"
#include "schema/links.h"
#include "schema/sites.h"

namespace sedge::gateway::link {

class FarSystem;
class Moment;
struct FarContext;

// The frames of a response.
struct FarResponse {
    SharedBytes header;
    std::vector<SharedBytes> frames{};
};

// Stands for one TCP connection: it keeps the order of requests, and loses no message without reporting a failure.
// Destroying it closes the connection at once and discards what is unsent. No method blocks.
class FarSocket {
  public:
    virtual ~FarSocket() = default;

    // Queues the request, also before the connection is established. The runner bounds the queue.
    virtual void send(EncodedRequest request) = 0;
    // The same, but the socket may compress the request against the earlier ones that it got this way.
    virtual void send_packed(EncodedRequest request) { send(std::move(request)); }
    virtual std::optional<FarResponse> receive() = 0;
    // The bytes that were received, plus those that the peer has acknowledged; 0 if unknown. Only its changes matter:
    // they show that a long message is still moving. The runner asks about once a second while a response is due.
    virtual std::uint64_t bytes_moved() = 0;
    // Set once the connection is refused or broken, or its handshake has failed. The runner fills `since_ms`, destroys
    // the socket, and dials again after a pause.
    virtual std::optional<LinkStall> failure() = 0;
    // After a failure: true if the socket has risked it to find a record that the far side does not take.
    virtual bool was_testing() const { return false; }
    // The far side has said that it will not respond before this monotonic time.
    virtual std::uint64_t throttled_until_ms() const { return 0; }
    // True once after the socket has replaced a connection by itself, and has begun to read over it. The response comes
    // in a later poll(), and may be of a source that was put back.
    virtual bool take_reopened_source() { return false; }
    // For a socket that has work of its own. True if it then has a response or a failure.
    virtual bool poll(Moment& /*moment*/) { return false; }
};

// With the link's own key, or with its invitation's.
enum class DialAs : std::uint8_t { user, invitee };

class Dialer {
  public:
    // `address` is one of `link.remotes`. Never null: a socket that cannot be opened reports a failure.
    virtual std::unique_ptr<FarSocket> dial(const LinkDefinition& link, const std::string& address, DialAs who) = 0;
    // For a link that does not lead to a mesh. Never null.
    virtual std::unique_ptr<FarSystem> far_system(const FarContext& context) = 0;
    // What only the machine knows: `disk_free_bytes`, and this link's `wire_bytes`.
    virtual SiteUsage usage(const LinkDefinition& /*link*/) { return {}; }

  protected:
    ~Dialer() = default;
};

}  // namespace sedge::gateway::link
