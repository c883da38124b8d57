// Counts the connections that a port has refused, by reason, and logs them at a bounded rate. Event loop only.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sedge::node {

enum class Refusal : std::uint8_t {
    plain_text,        // the peer has no keys, and the port needs them
    no_keys_here,      // the peer wants CURVE or another mechanism, and the port has no keys
    wrong_mesh_key,    // the peer's CURVE server key is not this port's
    unknown_key,       // the peer's own key is not allowed here
    not_authorized,    // the key's user lacks the permission for this socket
    connection_quota,  // the user has too many connections
    revoked,           // the key of an open connection is no longer allowed
    unchecked,         // libzmq finished a handshake without asking the ZAP handler
    malformed,         // the peer broke the handshake's protocol
    incomplete,        // the peer hung up or fell silent
};
inline constexpr std::size_t kRefusalReasons = static_cast<std::size_t>(Refusal::incomplete) + 1;
using RefusalCounts = std::array<std::uint64_t, kRefusalReasons>;

// The value of the label and log field `reason`.
std::string_view to_string(Refusal reason);

class RefusalLog {
  public:
    static constexpr std::uint64_t kLineIntervalMs = 10'000;  // for each reason

    // Fields that are not known stay empty.
    struct Peer {
        std::string address = {};
        std::string user = {};
        std::string public_key = {};
    };

    void add(Refusal reason, Peer latest, std::uint64_t connections = 1);
    // Writes a line `connection_refused` for each reason that has occurred since its last line, if one is due.
    void flush(std::uint16_t port, std::uint64_t now_ms);

    const RefusalCounts& counts() const { return counts_; }

  private:
    struct Line {
        std::uint64_t connections = 0;
        std::uint64_t due_ms = 0;
        Peer latest;
    };

    RefusalCounts counts_{};
    std::array<Line, kRefusalReasons> lines_;
};

}  // namespace sedge::node
