#include "node/io/net/polled_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <asio/ssl/context.hpp>
#include <cerrno>
#include <utility>

namespace sedge::node {
namespace {

PolledStream::Transfer outcome_of_socket(ssize_t result) {
    if (result > 0) return {static_cast<std::size_t>(result), false};
    return {0, result == 0 || (errno != EAGAIN && errno != EINTR)};
}

}  // namespace

PolledStream::~PolledStream() { SSL_free(tls_); }

PolledStream::Opening PolledStream::peek_opening() const {
    unsigned char first_byte = 0;
    const Transfer peeked = outcome_of_socket(::recv(fd_.get(), &first_byte, 1, MSG_PEEK));
    if (peeked.bytes == 0) return peeked.has_ended ? Opening::ended : Opening::silent;
    return first_byte == kTlsHandshakeRecord ? Opening::tls : Opening::plain;
}

// The connection holds a reference to OpenSSL's context, so a reload may replace `context`.
bool PolledStream::start_tls(const TlsContext& context) {
    return adopt_tls(SSL_new(context.context().native_handle()), SSL_set_accept_state);
}

bool PolledStream::start_tls_as_client(SSL* tls) { return adopt_tls(tls, SSL_set_connect_state); }

bool PolledStream::adopt_tls(SSL* tls, void (*set_role)(SSL*)) {
    tls_ = tls;
    if (tls_ == nullptr || SSL_set_fd(tls_, fd_.get()) != 1) return false;
    SSL_set_mode(tls_, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    set_role(tls_);
    is_in_handshake_ = true;
    return true;
}

PolledStream::Transfer PolledStream::read(MutableBytes space) {
    if (tls_ == nullptr) return outcome_of_socket(::recv(fd_.get(), space.data(), space.size(), 0));
    if (has_tls_failed_) return {0, true};
    std::size_t bytes = 0;
    ERR_clear_error();
    const int result = SSL_read_ex(tls_, space.data(), space.size(), &bytes);
    if (result == 1 || SSL_is_init_finished(tls_) == 1) is_in_handshake_ = false;
    is_read_waiting_for_output_ = result != 1 && SSL_want_write(tls_);
    return outcome_of_tls(result, bytes);
}

PolledStream::Transfer PolledStream::write(ByteView bytes) {
    if (tls_ == nullptr) return outcome_of_socket(::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL));
    if (has_tls_failed_) return {0, true};
    std::size_t written = 0;
    ERR_clear_error();
    const int result = SSL_write_ex(tls_, bytes.data(), bytes.size(), &written);
    return outcome_of_tls(result, written);
}

PolledStream::Transfer PolledStream::outcome_of_tls(int result, std::size_t bytes) {
    if (result == 1) return {bytes, false};
    const int error = SSL_get_error(tls_, result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return {};
    has_tls_failed_ = error != SSL_ERROR_ZERO_RETURN;
    return {0, true};
}

void PolledStream::end_output() {
    if (tls_ != nullptr && !has_tls_failed_ && !is_in_handshake()) SSL_shutdown(tls_);
    SSL_free(std::exchange(tls_, nullptr));
    is_read_waiting_for_output_ = false;
    ::shutdown(fd_.get(), SHUT_WR);
}

bool PolledStream::has_decrypted_input() const { return tls_ != nullptr && SSL_pending(tls_) > 0; }

std::optional<ClientCertificate> PolledStream::certificate() const {
    return tls_ != nullptr ? client_certificate(*tls_) : std::nullopt;
}

std::string PolledStream::handshake_failure() const { return handshake_failure_text(*tls_, ERR_peek_error()); }

}  // namespace sedge::node
