#include "node/io/net/server_stream.h"

#include <asio/ssl/error.hpp>
#include <asio/ssl/stream.hpp>
#include <asio/write.hpp>
#include <utility>

namespace sedge::node {
namespace {

// One type of handler for all operations, so that Asio's templates are instantiated once.
using Completion = std::function<void(asio::error_code, std::size_t)>;

}  // namespace

struct ServerStream::Tls {
    Tls(StreamSocket& socket, std::shared_ptr<const TlsContext> loaded)
        : context(std::move(loaded)), stream(socket, context->context()) {}

    std::shared_ptr<const TlsContext> context;
    asio::ssl::stream<StreamSocket&> stream;
    unsigned long handshake_error = 0;  // OpenSSL's
};

ServerStream::ServerStream(StreamSocket socket) : socket_(std::move(socket)), address_(remote_address(socket_)) {
    set_tcp_options(socket_, {});
}

ServerStream::~ServerStream() = default;

void ServerStream::begin(std::shared_ptr<const TlsContext> tls, Done done) {
    const auto on_first_byte = [this, tls = std::move(tls), done = std::move(done)](asio::error_code error,
                                                                                    std::size_t) {
        if (error || !socket_.is_open()) return done(false);
        if (!tls || first_byte_ != kTlsHandshakeRecord) return done(true);
        tls_ = std::make_unique<Tls>(socket_, tls);
        tls_->stream.async_handshake(asio::ssl::stream_base::server, [this, done](asio::error_code failure) {
            if (failure.category() == asio::error::get_ssl_category())
                tls_->handshake_error = static_cast<unsigned>(failure.value());
            done(!failure);
        });
    };
    socket_.async_receive(asio::buffer(&first_byte_, 1), StreamSocket::message_peek, Completion(on_first_byte));
}

void ServerStream::read(std::span<char> buffer, std::function<void(std::size_t)> done) {
    Completion completion = [done = std::move(done)](asio::error_code error, std::size_t bytes) {
        done(error ? 0 : bytes);
    };
    if (tls_) return tls_->stream.async_read_some(asio::buffer(buffer.data(), buffer.size()), std::move(completion));
    socket_.async_read_some(asio::buffer(buffer.data(), buffer.size()), std::move(completion));
}

void ServerStream::write(std::string_view bytes, Done done) {
    Completion completion = [done = std::move(done)](asio::error_code error, std::size_t) { done(!error); };
    if (tls_) return asio::async_write(tls_->stream, asio::buffer(bytes), std::move(completion));
    asio::async_write(socket_, asio::buffer(bytes), std::move(completion));
}

void ServerStream::write_some(std::string_view bytes, std::function<void(std::size_t)> done) {
    socket_.async_write_some(asio::buffer(bytes),
                             Completion([done = std::move(done)](asio::error_code error, std::size_t written) {
                                 done(error ? 0 : written);
                             }));
}

void ServerStream::end_output(std::shared_ptr<void> owner) {
    if (tls_) return tls_->stream.async_shutdown([owner = std::move(owner)](asio::error_code) {});
    asio::error_code ignored;
    socket_.shutdown(StreamSocket::shutdown_send, ignored);
}

void ServerStream::close() {
    asio::error_code ignored;
    socket_.close(ignored);
}

std::optional<ClientCertificate> ServerStream::certificate() const {
    return tls_ ? client_certificate(*tls_->stream.native_handle()) : std::nullopt;
}

std::string ServerStream::handshake_failure() const {
    return handshake_failure_text(*tls_->stream.native_handle(), tls_->handshake_error);
}

}  // namespace sedge::node
