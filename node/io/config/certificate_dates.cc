#include "node/io/config/certificate_dates.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <atomic>
#include <chrono>

#include "node/io/config/tls_context.h"

namespace sedge::node {
namespace {

std::atomic<std::uint64_t>& latest_trusted_ms() {
    static std::atomic<std::uint64_t> wall_ms{0};
    return wall_ms;
}

std::uint64_t start_ms_of(const X509* certificate) {
    return certificate == nullptr ? 0 : unix_ms_of(*X509_get0_notBefore(certificate));
}

std::uint64_t floor_ms_of(X509_STORE_CTX& check) {
    const auto* connection =
        static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(&check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    return std::max(latest_trusted_ms().load(),
                    start_ms_of(connection == nullptr ? nullptr : SSL_get_certificate(connection)));
}

bool is_clock_below(std::uint64_t wall_ms) {
    return std::chrono::system_clock::now().time_since_epoch() < std::chrono::milliseconds(wall_ms);
}

int check_again_by_floor(int is_valid, X509_STORE_CTX* check) {
    if (is_valid == 1 || X509_STORE_CTX_get_error(check) != X509_V_ERR_CERT_NOT_YET_VALID) return is_valid;
    const std::uint64_t floor_ms = floor_ms_of(*check);
    if (!is_clock_below(floor_ms)) return 0;
    const bool has_expired = unix_ms_of(*X509_get0_notAfter(X509_STORE_CTX_get_current_cert(check))) <= floor_ms;
    X509_STORE_CTX_set_error(check, has_expired ? X509_V_ERR_CERT_HAS_EXPIRED : X509_V_OK);
    return has_expired ? 0 : 1;
}

}  // namespace

void set_latest_trusted_time(std::uint64_t wall_ms) { latest_trusted_ms() = wall_ms; }

std::uint64_t time_for_expiry_ms(const ssl_ctx_st& context, std::uint64_t wall_ms) {
    const std::uint64_t start_ms = start_ms_of(SSL_CTX_get0_certificate(&context));
    return wall_ms >= start_ms ? wall_ms : std::max(latest_trusted_ms().load(), start_ms);
}

void verify_peers_by_floor(ssl_ctx_st& context) { SSL_CTX_set_verify(&context, SSL_VERIFY_PEER, check_again_by_floor); }

}  // namespace sedge::node
