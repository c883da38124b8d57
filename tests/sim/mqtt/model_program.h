// Sets and clears the retained messages "w/shared/N" from all nodes at once, by the native protocol with a wrong clock
// and by MQTT, and waits for nothing. The audit compares the result with the log.
#pragma once

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

class ModelProgram {
  public:
    // `topic` has those MQTT topics for the whole run.
    ModelProgram(MqttWorld& world, std::string topic);

    void set_paused(bool is_paused) { is_paused_ = is_paused; }

  private:
    void on_time();
    void write(std::size_t node, const std::string& name);

    MqttWorld& world_;
    const std::string topic_;
    Random random_;
    std::uint64_t count_ = 0;
    bool is_paused_ = false;
};

// The result refers to the arguments.
ProduceRequest retained_record(std::string_view topic, std::string_view name, std::string_view value);

}  // namespace sedge::sim
