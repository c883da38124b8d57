#include "node/io/http/http_connection.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/gateway/http_api/http_limits.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

// Closing a socket with unread input resets the connection, and the client may lose the response. So the rest of a
// refused body is read and dropped, for this long at most.
constexpr std::uint64_t kLingerMs = 2'000;

}  // namespace

HttpConnection::HttpConnection(HttpService& service, std::uint64_t number, StreamSocket socket)
    : service_(service),
      stream_(std::move(socket)),
      timer_(service.thread().context()),
      client_{number, stream_.address()},
      active_ms_(service.now().monotonic_ms) {}

template <class Callback>
auto HttpConnection::while_open(Callback callback) {
    return [weak = weak_from_this(), callback = std::move(callback)](const auto&... arguments) {
        if (const auto self = weak.lock(); self && !self->is_closed_) callback(arguments...);
    };
}

// --- Opening and closing ---

void HttpConnection::start() {
    wake_at(active_ms_ + gateway::http_limits::kHeadTimeoutMs);
    const auto tls = service_.surroundings().tls.get();
    stream_.begin(tls, [self = shared_from_this(), tls](bool is_ok) { self->on_begun(tls, is_ok); });
}

void HttpConnection::on_begun(const std::shared_ptr<const TlsContext>& tls, bool is_ok) {
    if (is_closed_) return;
    if (!is_ok && stream_.is_tls()) service_.count_failed_handshake();
    if (!is_ok) return close();
    gateway::HttpPeer peer{stream_.is_from_loopback(), stream_.is_tls(), stream_.client_name()};
    if (peer.is_tls) peer.certificate_covers = [tls](std::string_view host) { return tls->covers_host(host); };
    session_.emplace(service_.policy(), std::move(peer), *this, channel_, active_ms_);
    advance();
}

void HttpConnection::linger() {
    is_lingering_ = true;
    wake_at(service_.now().monotonic_ms + kLingerMs);
    stream_.end_output(shared_from_this());
    read();
}

void HttpConnection::close() {
    if (std::exchange(is_closed_, true)) return;
    stream_.close();
    timer_.cancel();
    flow_in_.reset();
    flow_out_.reset();
    service_.port().withdraw(client_.number);
    if (has_seat_) service_.port().release(client_.number);
    service_.on_closed(client_.number);
}

void HttpConnection::on_stopping() {
    if (!session_) return;
    session_->on_stopping();
    advance();
}

bool HttpConnection::is_hoarding(std::uint64_t now_ms) const {
    return buffered_bytes() > gateway::http_limits::kSmallBytes && !session_->is_waiting_for_node() &&
           now_ms >= active_ms_ + gateway::http_limits::kStalledAfterMs;
}

// --- Running the session ---

void HttpConnection::advance() {
    if (is_closed_ || is_lingering_ || is_charging_) return;
    if (flow_in_ && uncharged_bytes_ != 0)
        return charge(*flow_in_, std::exchange(uncharged_bytes_, 0), &HttpConnection::advance);
    const Now now = service_.now();
    wake_at(session_->poll(now.monotonic_ms, now.wall_ms));
    if (session_->has_failed()) return close();
    while (channel_.has_request()) service_.port().submit(client_, channel_.take_request());
    if (piece_.empty() && session_->has_ended()) return linger();
    if (piece_.empty()) write_next();
    if (session_->wants_input()) read();
    service_.check_drained();
}

void HttpConnection::wake_at(std::uint64_t time_ms) {
    timer_.expires_after(std::chrono::milliseconds(time_ms - std::min(time_ms, service_.now().monotonic_ms)));
    timer_.async_wait([this, self = shared_from_this(), wait = ++waits_](asio::error_code) {
        if (wait != waits_ || is_closed_) return;
        session_ && !is_lingering_ ? advance() : close();
    });
}

void HttpConnection::read() {
    if (std::exchange(is_reading_, true)) return;
    stream_.read(input_, [this, self = shared_from_this()](std::size_t bytes) {
        is_reading_ = false;
        if (is_closed_) return;
        if (is_lingering_) return bytes == 0 ? close() : read();
        bytes == 0 ? session_->on_end_of_input() : session_->on_input({input_.data(), bytes});
        uncharged_bytes_ += bytes;
        active_ms_ = service_.now().monotonic_ms;
        advance();
    });
}

void HttpConnection::write_next() {
    piece_ = session_->take_output(kPieceBytes);
    if (piece_.empty()) return;
    flow_out_ ? charge(*flow_out_, piece_.size(), &HttpConnection::write_piece) : write_piece();
}

void HttpConnection::write_piece() {
    stream_.write(piece_, [this, self = shared_from_this()](bool is_ok) {
        if (!is_ok) return close();
        piece_.clear();
        active_ms_ = service_.now().monotonic_ms;
        advance();
    });
    // The timer may have fired during a charge.
    if (flow_out_) advance();
}

void HttpConnection::charge(RemoteFlow& flow, std::size_t bytes, void (HttpConnection::*then)()) {
    is_charging_ = true;
    flow.charge(bytes, while_open([this, then, since_ms = service_.now().monotonic_ms] {
                    is_charging_ = false;
                    session_->postpone_deadline(service_.now().monotonic_ms - since_ms);
                    (this->*then)();
                }));
}

void HttpConnection::on_native_response(Send& response) {
    channel_.on_response(service_.now().monotonic_ms, response.header, std::move(response.body));
    advance();
}

// --- The session's environment ---

gateway::HttpResponse HttpConnection::monitoring_page(std::string_view path) {
    has_memory();  // these pages are never refused, but clients that do not read them are closed
    return service_.surroundings().board.answer(path, service_.now().monotonic_ms);
}

std::uint64_t HttpConnection::random_number() { return random_bits(); }

void HttpConnection::on_response(int status) {
    while (channel_.has_request()) channel_.take_request();
    service_.port().withdraw(client_.number);
    service_.count_response(status);
    active_ms_ = service_.now().monotonic_ms;
}

void HttpConnection::hash_password(const std::string& password) {
    service_.passwords().derive(password, while_open([this](const Result<std::vector<ScramVerifier>>& verifiers) {
                                    session_->on_password_hashed(verifiers);
                                    advance();
                                }));
}

// --- The user ---

void HttpConnection::log_in(const gateway::Credentials& credentials) {
    flow_in_.reset();
    flow_out_.reset();
    service_.port().find_login(credentials.user,
                               while_open([this, credentials](const Result<std::optional<Login>>& login) {
                                   login.ok() ? on_login_found(credentials, *login) : finish_login(login.status());
                               }));
}

void HttpConnection::on_login_found(const gateway::Credentials& credentials, const std::optional<Login>& login) {
    if (!credentials.password) {
        if (login) return admit(login->principal);
        return finish_login({ErrorCode::not_authorized, "the client certificate names '" +
                                                            std::string(excerpt(credentials.user)) +
                                                            "', but there is no such user"});
    }
    service_.passwords().check({credentials.user, *credentials.password, stream_.host(), login},
                               while_open([this, login](const Status& status) {
                                   status.ok() ? admit(login->principal) : finish_login(status);
                               }));
}

void HttpConnection::admit(const Principal& principal) {
    client_.principal = principal;
    has_seat_ = true;
    service_.port().admit(client_, while_open([this](const Result<UserThrottles>& throttles) {
                              if (throttles.ok() && throttles->in) {
                                  flow_in_.emplace(service_.surroundings().network, service_.thread(), throttles->in);
                                  flow_out_.emplace(service_.surroundings().network, service_.thread(), throttles->out);
                              }
                              finish_login(throttles.ok() ? Status{} : throttles.status());
                          }));
}

void HttpConnection::finish_login(const Status& status) {
    session_->on_login(status);
    advance();
}

void HttpConnection::on_revoked() {
    session_->on_revoked();
    advance();
}

}  // namespace sedge::node
