#include "node/io/http/http_connection.h"

#include <utility>

#include "node/gateway/http/http_limits.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

// Closing a socket with unread input resets the connection, and the client may lose the response. So the rest of a
// refused body is read and dropped, for this long at most.
constexpr std::uint64_t kLingerMs = 2'000;

}  // namespace

HttpConnection::HttpConnection(HttpListener& listener, std::uint64_t number, StreamSocket socket)
    : StreamConnection(listener, number, std::move(socket), gateway::http_limits::kHeadTimeoutMs),
      http_(listener),
      active_ms_(now_ms()) {}

// --- Opening and closing ---

void HttpConnection::on_opened(const std::shared_ptr<const TlsContext>& tls) {
    gateway::HttpPeer peer{stream().is_from_loopback(), tls != nullptr};
    if (const auto certificate = stream().certificate()) peer.certificate_name = certificate->name;
    if (tls) peer.certificate_covers = [tls](std::string_view host) { return tls->covers_host(host); };
    session_.emplace(http_.policy(), std::move(peer), *this, channel(), active_ms_);
    advance();
}

void HttpConnection::on_failed_handshake(const std::string& cause) {
    http_.log_failed_handshake(stream().address(), cause);
}

void HttpConnection::linger() {
    lingers_until_ms_ = now_ms() + kLingerMs;
    wake_at(*lingers_until_ms_);
    stream().end_output(shared_from_this());
    read();
}

void HttpConnection::on_stopping() {
    if (!session_) return;
    session_->on_stopping();
    advance();
}

// The connection that was idle longest goes, and one with an API request last.
std::uint64_t HttpConnection::eviction_rank() const { return active_ms_ + (has_api_request() ? kNeverEvicted / 2 : 0); }

void HttpConnection::close_if_hoarding(std::uint64_t now_ms) {
    if (buffered_bytes() > gateway::http_limits::kSmallBytes && !session_->is_waiting_for_node() &&
        now_ms >= active_ms_ + gateway::http_limits::kStalledAfterMs) {
        close();
    }
}

// --- Running the session, which rests during a charge ---

void HttpConnection::advance() {
    if (is_closed() || is_charging()) return;
    if (lingers_until_ms_) return now_ms() >= *lingers_until_ms_ ? close() : wake_at(*lingers_until_ms_);
    if (has_quotas() && uncharged_bytes_ != 0)
        return charge_input(std::exchange(uncharged_bytes_, 0), after_charge(&HttpConnection::advance));
    const Now now = http_.now();
    wake_at(session_->poll(now.monotonic_ms, now.wall_ms));
    if (session_->has_failed()) return close();
    submit_requests();
    if (piece_.empty() && session_->has_ended()) return linger();
    if (piece_.empty()) {
        piece_ = session_->take_output(kPieceBytes);
        if (!piece_.empty()) charge_output(piece_.size(), after_charge(&HttpConnection::write_piece));
    }
    if (session_->wants_input()) read();
    if (http_.memory().used_bytes() != 0) http_.count_memory();
    http_.check_drained();
}

std::function<void()> HttpConnection::after_charge(void (HttpConnection::*then)()) {
    return [this, then, since_ms = now_ms()] {
        if (has_quotas()) session_->postpone_deadline(now_ms() - since_ms);
        (this->*then)();
    };
}

void HttpConnection::read() {
    if (std::exchange(is_reading_, true)) return;
    stream().read(input_, [this, self = shared_from_this()](std::size_t bytes) {
        is_reading_ = false;
        if (is_closed()) return;
        if (lingers_until_ms_) return bytes == 0 ? close() : read();
        bytes == 0 ? session_->on_end_of_input() : session_->on_input({input_.data(), bytes});
        uncharged_bytes_ += bytes;
        active_ms_ = now_ms();
        advance();
    });
}

void HttpConnection::write_piece() {
    stream().write(piece_, [this, self = shared_from_this()](bool is_ok) {
        if (!is_ok) return close();
        piece_.clear();
        active_ms_ = now_ms();
        advance();
    });
    // The timer may have fired during a charge.
    if (has_quotas()) advance();
}

// --- The session's environment ---

gateway::HttpResponse HttpConnection::monitoring_page(std::string_view path) {
    has_memory();  // these pages are never refused, but clients that do not read them are closed
    if (!http_.policy().monitors_by_user()) {
        const bool is_open = http_.policy().monitoring == gateway::HttpPolicy::Monitoring::open;
        const bool sees_names = is_open || !session_->is_request_of_other_site();
        if (!sees_names && path == "/metrics")
            return {403, "text/plain", "this is no name of the node; if it should be, give it with --http-host\n"};
        return http_.board().answer(path, now_ms(), {sees_names});
    }
    return http_.board().answer(path, now_ms(), session_->is_request_of_user() ? viewer_ : Viewer{});
}

std::uint64_t HttpConnection::random_number() { return random_bits(); }

void HttpConnection::on_response(int status) {
    withdraw_requests();
    http_.count_response(status);
    active_ms_ = now_ms();
}

void HttpConnection::hash_password(const std::string& password) {
    http_.surroundings().passwords.derive(http_.thread(), password,
                                          while_open([this](const Result<std::vector<ScramVerifier>>& verifiers) {
                                              session_->on_password_hashed(verifiers);
                                              advance();
                                          }));
}

void HttpConnection::log_in(const gateway::Credentials& credentials) {
    Claim claim = credentials.password ? Claim{credentials.user, Claim::Password{*credentials.password}}
                                       : Claim::of(stream().certificate().value());
    StreamConnection::log_in(std::move(claim), [this](const LoginOutcome& outcome) {
        viewer_ = outcome.viewer;
        session_->on_login(outcome.status);
        advance();
    });
}

void HttpConnection::on_revoked() {
    session_->on_revoked();
    advance();
}

}  // namespace sedge::node
