// An MQTT broker as the far side of a link. Both directions share one connection, as No Local and some services need.
// Pure.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "node/gateway/far_systems/mqtt/mqtt_intake.h"
#include "node/gateway/far_systems/mqtt/mqtt_push.h"
#include "node/gateway/far_systems/mqtt/mqtt_subscriptions.h"

namespace sedge::gateway::link {

class MqttSystem final : public FarSystem {
  public:
    MqttSystem(FarContext context, std::unique_ptr<FarWorld> world)
        : context_(std::move(context)), world_(std::move(world)) {}

    std::unique_ptr<FarSocket> dial(const std::string& address) override;
    void poll(Moment& moment) override;
    void add_to(LinkStatus& status, std::uint64_t now_ms) const override;

  private:
    class Socket;

    const FarContext context_;
    const std::unique_ptr<FarWorld> world_;
    MqttPushMemory pushed_{context_};
    MqttSubscriptions subscriptions_{context_, *world_};
    MqttIntake intake_{context_, *world_};
    std::uint16_t keep_alive_s_ = 0;
    std::string version_;  // of the last connection
};

}  // namespace sedge::gateway::link
