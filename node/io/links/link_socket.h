// One attempt of a link to talk to one address of its far mesh. It says in an operator's words why the attempt has
// failed. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/links/link_board.h"
#include "node/gateway/links/far_socket.h"
#include "node/io/links/far_dealer.h"
#include "node/io/links/far_dial.h"
#include "node/io/zmq/message_packing.h"

namespace sedge::node {

class LinkSocket final : public gateway::link::FarSocket {
  public:
    // `shared` and `means` must outlive the socket. `address` is "HOST:PORT".
    LinkSocket(const FarDealer::Shared& shared, const DialMeans& means, const AssignedLink& link, std::string address,
               const std::optional<ClientKeys>& keys);

    void send(gateway::EncodedRequest request) override;
    void send_packed(gateway::EncodedRequest request) override;
    std::optional<gateway::link::FarResponse> receive() override;
    std::uint64_t bytes_moved() override;
    std::optional<LinkStall> failure() override;

  private:
    void advance();
    void adopt(int fd);
    void follow_dealer();
    void fail(const char* reason, const std::string& message);
    void fail_in_handshake();
    void fail_for_mechanism();

    const FarDealer::Shared& shared_;
    const std::string address_;
    const std::optional<ClientKeys> keys_;
    const bool has_proxy_;
    FarDial dial_;
    std::unique_ptr<FarDealer> dealer_;
    MessagePacker packer_;
    std::vector<gateway::EncodedRequest> unsent_;  // until the handshake is done
    bool is_established_ = false;
    std::optional<LinkStall> failure_;
};

}  // namespace sedge::node
