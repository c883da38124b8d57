// Connects one HttpSession to its socket, its timer, its user and the event loop. HTTP thread only.
#pragma once

#include <array>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/gateway/http_api/http_session.h"
#include "node/io/http/http_service.h"
#include "node/io/net/server_stream.h"
#include "node/io/quota/remote_flow.h"

namespace sedge::node {

// Socket operations own the connection. Callbacks that pass through other threads do not, so it dies on this thread.
class HttpConnection final : public gateway::HttpEnvironment, public std::enable_shared_from_this<HttpConnection> {
  public:
    HttpConnection(HttpService& service, std::uint64_t number, StreamSocket socket);

    void start();
    // The caller must hold the connection.
    void close();
    void on_native_response(Send& response);
    void on_revoked();
    void on_stopping();

    bool has_api_request() const { return session_ && session_->has_api_request(); }
    // Also while a quota holds up a piece of the response.
    bool is_waiting_for_node() const { return session_ && (session_->is_waiting_for_node() || is_charging_); }
    std::size_t buffered_bytes() const { return session_ ? session_->buffered_bytes() : 0; }
    // When the client last sent or took bytes.
    std::uint64_t active_ms() const { return active_ms_; }
    // True if it holds much memory for a client that neither sends nor reads.
    bool is_hoarding(std::uint64_t now_ms) const;

  private:
    static constexpr std::size_t kPieceBytes = 16U << 10;

    gateway::HttpResponse monitoring_page(std::string_view path) override;
    Status check_capacity() override { return service_.check_capacity(); }
    bool has_memory() override { return service_.has_memory(*this); }
    void log_in(const gateway::Credentials& credentials) override;
    void hash_password(const std::string& password) override;
    std::uint64_t random_number() override;
    void on_response(int status) override;

    // Wraps a callback, which is skipped if the connection has closed.
    template <class Callback>
    auto while_open(Callback callback);
    void on_begun(const std::shared_ptr<const TlsContext>& tls, bool is_ok);
    void advance();
    void read();
    void write_next();
    void write_piece();
    void linger();
    void wake_at(std::uint64_t time_ms);
    void charge(RemoteFlow& flow, std::size_t bytes, void (HttpConnection::*then)());
    void on_login_found(const gateway::Credentials& credentials, const std::optional<Login>& login);
    void admit(const Principal& principal);
    void finish_login(const Status& status);

    HttpService& service_;
    ServerStream stream_;
    asio::steady_timer timer_;
    ThreadedPort::Client client_;
    gateway::RequestChannel channel_;
    std::optional<gateway::HttpSession> session_;  // from the first byte, or the end of the TLS handshake
    std::array<char, kPieceBytes> input_{};
    std::string piece_;                             // being written
    std::optional<RemoteFlow> flow_in_, flow_out_;  // of a user
    std::size_t uncharged_bytes_ = 0;               // read, but not yet counted against a quota
    std::uint64_t active_ms_;
    std::uint64_t waits_ = 0;  // tells the timer's current wait from cancelled ones
    bool is_reading_ = false;
    bool is_charging_ = false;  // the session rests meanwhile
    bool is_lingering_ = false;
    bool has_seat_ = false;
    bool is_closed_ = false;
};

}  // namespace sedge::node
