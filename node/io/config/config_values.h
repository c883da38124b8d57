// The values that a configuration can have, read from text. Errors are the end of a sentence: `"x" is not a size, for example 64MB`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "schema/status.h"

namespace sedge::node {

inline Status invalid_config(std::string message) { return {ErrorCode::invalid_config, std::move(message)}; }

struct HostPort {
    std::string host;  // a name or an address; IPv6 without brackets
    std::uint16_t port = 0;

    bool operator==(const HostPort&) const = default;
};

// "127.0.0.1:7701", "[::1]:7701", "*:7701" (every address). invalid_config otherwise.
Result<HostPort> parse_host_port(std::string_view text);
inline bool is_wildcard(const HostPort& address) { return address.host == "*" || address.host == "0.0.0.0" || address.host == "::"; }
// With brackets around an IPv6 address.
std::string to_string(const HostPort& address);

// Where a node listens for others than clients unless it is told otherwise: so many ports above theirs.
inline constexpr std::uint16_t kPeerPortDistance = 1, kStreamPortDistance = 2, kHttpPortDistance = 79;
// The same host, so many ports above; port 0 (any) stays.
HostPort port_above(const HostPort& address, std::uint16_t distance);

// Decimal digits only, between `least` and `most`.
Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t least, std::uint64_t most);
// "1048576", "64KB", "16MB", "1GB", "1GiB": powers of 1024.
Result<std::uint64_t> parse_bytes(std::string_view text);
// "500ms", "10s", "30m", "12h", "7d".
Result<std::uint64_t> parse_time_span_ms(std::string_view text);
// "true" or "false" (also 1/0, yes/no, on/off).
Result<bool> parse_bool(std::string_view text);

}  // namespace sedge::node
