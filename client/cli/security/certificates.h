// Issues X.509 certificates with P-256 keys, through OpenSSL.
#pragma once

#include <string>
#include <vector>

#include "schema/status.h"

namespace sedge::cli {

inline constexpr int kAuthorityDays = 30 * 365;

struct PemPair {
    std::string certificate;
    std::string key;
    std::string expires{};  // the day, as 2030-01-31
};

struct CertificateOrder {
    std::string user{};                // for a client certificate
    std::vector<std::string> hosts{};  // for a server certificate
    int days = 0;
};

// An IP address, or a DNS name whose first label may be *.
bool is_certificate_host(const std::string& host);

// Both make a new key, and fail with invalid_config. A certificate never outlasts its authority.
Result<PemPair> make_authority();
Result<PemPair> issue_certificate(const PemPair& authority, const CertificateOrder& order);

}  // namespace sedge::cli
