// One attempt of a link to talk to one address of its far mesh: resolves the host, connects, and says in an operator's
// words why the attempt has failed. It has no time-out beyond that of the host name. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/link/far_socket.h"
#include "node/io/link/far_dealer.h"
#include "node/io/link/tcp_dial.h"
#include "node/io/zmq/peer_names.h"

namespace sedge::node {

class LinkSocket final : public gateway::link::FarSocket {
  public:
    // `shared` and `names` must outlive the socket. `address` is "HOST:PORT".
    LinkSocket(const FarDealer::Shared& shared, PeerNames& names, std::string address,
               const std::optional<ClientKeys>& keys);
    ~LinkSocket() override;
    LinkSocket(const LinkSocket&) = delete;
    LinkSocket& operator=(const LinkSocket&) = delete;

    void send(gateway::EncodedRequest request) override;
    std::optional<gateway::link::FarResponse> receive() override;
    std::uint64_t bytes_moved() override;
    std::optional<LinkStall> failure() override;

  private:
    void advance();
    void resolve();
    void follow_dealer();
    void fail(const char* reason, const std::string& message);
    void fail_in_handshake();
    void fail_for_mechanism();
    std::string named_endpoint() const { return "tcp://" + address_; }

    const FarDealer::Shared& shared_;
    PeerNames& names_;
    const std::string address_;
    const std::optional<ClientKeys> keys_;
    const std::uint64_t resolve_until_ms_;
    std::string numeric_endpoint_;
    std::optional<TcpDial> tcp_;
    std::unique_ptr<FarDealer> dealer_;
    std::vector<gateway::EncodedRequest> unsent_;  // until the handshake is done
    bool is_established_ = false;
    std::optional<LinkStall> failure_;
};

}  // namespace sedge::node
