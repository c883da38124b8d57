// The faults of the MQTT simulation, and what its operator does meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <string_view>

#include "tests/sim/mqtt/model_device.h"

namespace sedge::sim {

class MqttFaults {
  public:
    struct Kinds {
        bool moves_messages = false;  // rules change, and topics grow
        bool deletes_topic = false;   // the topic "spare", to which no device writes
        bool lasts_long = false;      // some faults outlast every wait of the engine
        bool steps_clocks = false;
        bool has_late_nodes = false;  // messages move often, and each time some node learns late of one part of that
    };

    MqttFaults(MqttWorld& world, std::list<ModelDevice>& devices, Kinds kinds)
        : world_(world), devices_(devices), random_(world.time.random.fork()), kinds_(kinds) {}

    // Begins faults for about so long, and returns when the long ones are over too.
    void run(std::uint64_t duration_ms);
    // Ends the faults that last, and sets the clocks right.
    void heal();
    // No further fault begins.
    void end() { is_over_ = true; }
    // Sends the request, and does not wait for its outcome.
    void operate(std::size_t node, const RequestBody& request);

  private:
    void inject(std::uint64_t until_ms);
    void inject_at(std::size_t node);
    std::uint64_t draw_duration_us();
    void overtake_writes(std::size_t node);
    void move_unnoticed(std::uint64_t until_ms);
    void delay_reads(std::size_t node, std::string_view topic, std::uint64_t duration_us);
    void disturb_device();
    void crash(std::size_t node);
    void step_clocks(std::size_t node);
    void compact();
    void move_messages(std::size_t node);

    MqttWorld& world_;
    std::list<ModelDevice>& devices_;
    Random random_;
    const Kinds kinds_;
    std::uint64_t long_fault_ends_ms_ = 0;
    bool is_over_ = false;
};

}  // namespace sedge::sim
