// Applies a user's byte quotas to one MQTT connection. While the user has none, it costs two pointers and no hand-over
// between threads. MQTT thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "node/io/quota/remote_flow.h"
#include "node/io/quota/user_throttles.h"
#include "schema/bytes.h"

namespace sedge::node {

class MqttQuota {
  public:
    // The threads of RemoteFlow, and the task for the MQTT thread when the quota has granted a charge.
    struct Charge {
        NetworkThread& network;
        NetworkThread& home;
        std::function<void()> on_granted;
    };

    explicit MqttQuota(UserThrottles throttles) : throttles_(std::move(throttles)) {}

    bool limits_input() const;
    // Keeps bytes that were read until they are granted, so that a client gains nothing by reconnecting.
    void hold_input(ByteView bytes, Charge charge);
    bool is_holding_input() const { return flows_ && !flows_->held_input.empty(); }
    Buffer take_granted_input();

    // How many of the unsent bytes may be written now. If none, a charge for the next piece is under way.
    std::size_t output_allowance(std::size_t unsent_bytes, Charge charge);
    bool is_holding_output() const { return flows_ && flows_->charged_output_bytes != 0; }
    void on_output_granted();
    void on_written(std::size_t bytes);

  private:
    struct Flows {
        std::optional<RemoteFlow> in, out;
        Buffer held_input;
        std::size_t charged_output_bytes = 0;
        std::size_t granted_output_bytes = 0;
    };

    Flows& flows();

    const UserThrottles throttles_;
    std::unique_ptr<Flows> flows_;
};

}  // namespace sedge::node
