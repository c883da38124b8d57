// What a listener learns about a TLS client.
#pragma once

#include <optional>
#include <string>

struct ssl_st;

namespace sedge::node {

// The first byte that every TLS client sends.
inline constexpr unsigned char kTlsHandshakeRecord = 0x16;

// nullopt without a verified client certificate. Else its common name, which is empty if it has none or several.
std::optional<std::string> certificate_name(const ssl_st& connection);

}  // namespace sedge::node
