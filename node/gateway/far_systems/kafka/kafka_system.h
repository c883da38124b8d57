// A Kafka cluster as the far side of a link. Pure.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "node/gateway/far_systems/kafka/kafka_push.h"

namespace sedge::gateway::link {

class KafkaSystem final : public FarSystem {
  public:
    KafkaSystem(FarContext context, std::unique_ptr<FarWorld> world)
        : context_(std::move(context)), world_(std::move(world)) {}

    std::unique_ptr<FarSocket> dial(const std::string& address) override;
    void poll(Moment& moment) override { pushed_.cursors.poll(moment); }
    void add_to(LinkStatus& status, std::uint64_t now_ms) const override;

  private:
    class Socket;

    const FarContext context_;
    const std::unique_ptr<FarWorld> world_;
    BrokerAccess access_{context_, *world_};
    KafkaPushMemory pushed_{context_};
};

}  // namespace sedge::gateway::link
