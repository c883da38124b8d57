#include "node/gateway/far_systems/far_systems.h"

#include <utility>

#include "node/gateway/far_systems/kafka/kafka_system.h"
#include "node/gateway/far_systems/mqtt/mqtt_system.h"

namespace sedge::gateway::link {

std::unique_ptr<FarSystem> make_far_system(const FarContext& context, std::unique_ptr<FarWorld> world) {
    if (remote_kind_of(context.link) == RemoteKind::kafka)
        return std::make_unique<KafkaSystem>(context, std::move(world));
    return std::make_unique<MqttSystem>(context, std::move(world));
}

}  // namespace sedge::gateway::link
