// Stores the messages of a PULL or SUB socket in a topic. It receives only while the producer has capacity, so a topic
// that takes no records holds the senders back.
#pragma once

#include <cstdint>
#include <string>

#include "node/gateway/session/producer_session.h"
#include "node/gateway/zmq_plain/bridge.h"

namespace sedge::gateway {

class InputBridge final : public Bridge {
  public:
    InputBridge(RequestChannel& channel, PeerSocket& socket, std::string topic, ProducerId producer_id);

    std::uint64_t poll(std::uint64_t now_ms, std::uint64_t wall_ms) override;
    void stop() override { socket_.finish(); }
    bool has_stopped() const override { return socket_.has_finished() && producer_.counters().queued_records == 0; }
    BridgeStatus status() const override;

  private:
    bool receive(std::uint64_t wall_ms);

    PeerSocket& socket_;
    ProducerSession producer_;
    std::uint64_t malformed_messages_ = 0;
    std::size_t last_malformed_frames_ = 0;
};

}  // namespace sedge::gateway
