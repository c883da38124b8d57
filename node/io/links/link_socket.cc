#include "node/io/links/link_socket.h"

#include <unistd.h>

#include <system_error>
#include <utility>

#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kZmtpGreetingBytes = 64;

}  // namespace

LinkSocket::LinkSocket(const FarDealer::Shared& shared, const DialMeans& means, const AssignedLink& link,
                       std::string address, const std::optional<ClientKeys>& keys)
    : shared_(shared),
      address_(std::move(address)),
      keys_(keys),
      has_proxy_(!link.definition.remote.proxy.empty()),
      dial_(means, address_, link) {
    advance();
    if (failure_) shared_.on_news();
}

void LinkSocket::send(gateway::EncodedRequest request) {
    if (failure_) return;
    if (is_established_) return dealer_->send(std::move(request));
    unsent_.push_back(std::move(request));
}

void LinkSocket::send_packed(gateway::EncodedRequest request) {
    std::vector<SharedBytes> body{SharedBytes(nullptr, request.body)};
    packer_.pack(coarse_monotonic_ms(), Packing::all_frames, request.header, body);
    if (body.empty()) request.body.clear();
    send(std::move(request));
}

std::optional<gateway::link::FarResponse> LinkSocket::receive() {
    advance();
    return dealer_ ? dealer_->receive() : std::nullopt;
}

std::uint64_t LinkSocket::bytes_moved() {
    const TcpDial::Traffic traffic = dial_.traffic();
    return traffic.received_bytes + traffic.acknowledged_bytes;
}

std::optional<LinkStall> LinkSocket::failure() {
    advance();
    return failure_;
}

void LinkSocket::advance() {
    if (failure_) return;
    try {
        if (const std::optional<int> fd = dial_.take()) adopt(*fd);
        failure_ = dial_.failure();
        if (dealer_) follow_dealer();
    } catch (const std::system_error& error) {
        fail("unreachable", "cannot connect to " + address_ + ": " + error.code().message());
    } catch (const zmq::error_t& error) {
        fail("unreachable", "cannot open a socket for " + address_ + ": " + error.what());
    }
}

void LinkSocket::adopt(int fd) {
    try {
        dealer_ = std::make_unique<FarDealer>(shared_, keys_);
    } catch (...) {
        ::close(fd);
        throw;
    }
    dealer_->adopt(fd);
}

void LinkSocket::follow_dealer() {
    using enum FarDealer::State;
    switch (dealer_->update()) {
        case handshaking: return;
        case established:
            is_established_ = true;
            dial_.on_success();
            for (gateway::EncodedRequest& request : std::exchange(unsent_, {})) dealer_->send(std::move(request));
            return;
        case broken: return fail("unreachable", "the connection to " + address_ + " has ended");
        case hung_up: return fail_in_handshake();
        case mechanism_mismatch: return fail_for_mechanism();
        case unknown_key:
            return fail("unknown_user", address_ +
                                            " knows no user with the link's key; if that is a client port, add one " +
                                            "with `sedge user add NAME --public-key='" +
                                            (keys_ ? to_z85(keys_->own.public_key) : "") + "'`");
        case connection_quota:
            return fail("busy", "the link's user has reached its quota of connections at " + address_);
        case malformed: return fail("not_sedge", address_ + " is not the client port of a Sedge node");
    }
}

// A server with another key cannot read our HELLO, and hangs up. It has then sent only its greeting; TCP counts the end
// of the connection as one more byte.
void LinkSocket::fail_in_handshake() {
    const std::uint64_t bytes = dial_.traffic().received_bytes;
    if (keys_ && (bytes == kZmtpGreetingBytes || bytes == kZmtpGreetingBytes + 1)) {
        return fail("wrong_mesh_key", address_ +
                                          " hangs up on the link's mesh key, so its mesh probably has another; " +
                                          "check --remote-mesh-key");
    }
    fail("unreachable", address_ + " closes the connection in the handshake; check that it is a node's client port" +
                            (has_proxy_ ? ", and that the proxy does not insist on TLS" : ""));
}

void LinkSocket::fail_for_mechanism() {
    if (keys_) return fail("remote_has_no_keys", "the mesh at " + address_ + " has no keys, but the link uses them");
    fail("remote_needs_keys",
         "the mesh at " + address_ + " needs keys; create the link with --remote-mesh-key and --remote-identity");
}

void LinkSocket::fail(const char* reason, const std::string& message) {
    failure_ = LinkStall{reason, message};
    unsent_.clear();
}

}  // namespace sedge::node
