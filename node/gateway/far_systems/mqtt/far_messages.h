// Turns a link's records into the messages for its broker, and knows which of them the broker would refuse. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/gateway/far_systems/mqtt/mqtt_connection.h"
#include "schema/batch/batch_assembly.h"
#include "schema/remote/remote_profiles.h"

namespace sedge::gateway::link {

class FarMessages {
  public:
    // `terms` outlives this object.
    FarMessages(const FarContext& context, const BrokerTerms& terms);

    Status check(const RecordView& record, const BatchExtension& way, const mqtt::Moment& now);
    // Without a packet id; nullopt if it has expired and is not retained. Valid until the next call, and as long as the
    // record.
    std::optional<mqtt::Publish> make(const RecordView& record, const BatchExtension& way, const mqtt::Moment& now);

  private:
    const FarContext& context_;
    const BrokerTerms& terms_;
    const RemoteProfile profile_;
    const std::string prefix_, device_;
    std::string topic_, marks_;
};

}  // namespace sedge::gateway::link
