// What a node demands of a client of HTTP, Kafka or MQTT before any user is known (docs/reference/security.md). Pure.
#pragma once

#include <cstdint>

namespace sedge::gateway {

struct LoginRules {
    bool has_keys = false;
    bool has_client_ca = false;
    bool allows_anonymous = false;  // --allow-plain, while a mesh is being secured
    bool allows_plaintext = false;  // other machines may log in without TLS
};

enum class LoginDemand : std::uint8_t {
    none,         // the node has no users, and the client may do everything
    optional,     // the client may log in, or else do everything
    user,         // the client must log in
    tls,          // refused
    certificate,  // refused
};

inline constexpr const char* kNeedsTlsText = "a secured node serves other machines only over TLS";
inline constexpr const char* kNeedsCertificateText =
    "this node serves only clients with a certificate of its --tls-client-ca";

// `is_private`: the connection has TLS, or comes from this machine.
inline LoginDemand login_demand(const LoginRules& rules, bool is_private, bool has_certificate) {
    if (!rules.has_keys) return rules.has_client_ca && !has_certificate ? LoginDemand::certificate : LoginDemand::none;
    if (rules.allows_anonymous) return LoginDemand::optional;
    return is_private || rules.allows_plaintext ? LoginDemand::user : LoginDemand::tls;
}

}  // namespace sedge::gateway
