// The bytes of an accepted connection, over TLS or not, for a listener of any protocol. Only on the thread of its
// socket.
//
// One read and one write may be under way at a time. The stream must outlive its operations, so a callback should hold
// the stream's owner.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "node/io/config/tls_context.h"
#include "node/io/net/stream_socket.h"
#include "node/io/net/tls_client.h"

namespace sedge::node {

class ServerStream {
  public:
    using Done = std::function<void(bool is_ok)>;

    explicit ServerStream(StreamSocket socket);
    ~ServerStream();
    ServerStream(const ServerStream&) = delete;
    ServerStream& operator=(const ServerStream&) = delete;

    // Waits for the client's first byte, and completes a handshake if it begins one and `tls` is not null. The
    // caller decides by is_tls() what a client without TLS may do.
    void begin(std::shared_ptr<const TlsContext> tls, Done done);
    // Reports 0 bytes at the end of the input, or after an error.
    void read(std::span<char> buffer, std::function<void(std::size_t)> done);
    // Writes all of `bytes`, which must stay valid until `done`.
    void write(std::string_view bytes, Done done);
    // Writes what the socket takes at once, and reports how much; 0 after an error. Not over TLS.
    void write_some(std::string_view bytes, std::function<void(std::size_t)> done);
    // Ends the output, when no write is under way. Reading goes on. `owner` is held until that is done.
    void end_output(std::shared_ptr<void> owner);
    // Operations that are under way fail.
    void close();

    bool is_tls() const { return tls_ != nullptr; }
    std::optional<ClientCertificate> certificate() const;
    // After begin() has failed with is_tls().
    std::string handshake_failure() const;
    // As "10.0.0.3:40112", and without the port.
    const std::string& address() const { return address_; }
    std::string host() const { return address_.substr(0, address_.rfind(':')); }
    bool is_from_loopback() const { return address_.starts_with("127.") || address_.starts_with("[::1]:"); }

  private:
    struct Tls;

    StreamSocket socket_;
    const std::string address_;
    std::unique_ptr<Tls> tls_;
    unsigned char first_byte_ = 0;
};

}  // namespace sedge::node
