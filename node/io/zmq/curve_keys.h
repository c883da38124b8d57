// The key pair of a mesh for CURVE encryption (ZeroMQ RFC 26).
#pragma once

#include <string>

namespace sedge::node {

// Every node uses this pair as a server, and as a client of other nodes. Both keys are 40 characters of Z85.
// No ZAP handler is installed, so a node accepts any client that knows the public key.
struct CurveKeys {
    std::string public_key;
    std::string secret_key;
};

}  // namespace sedge::node
