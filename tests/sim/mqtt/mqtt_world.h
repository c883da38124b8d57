// A simulated mesh with an MQTT engine on each node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/link/site_world.h"
#include "tests/sim/mqtt/engine_host.h"

namespace sedge::sim {

class MqttWorld : public SiteWorld {
  public:
    // Returns when the nodes have formed their mesh.
    MqttWorld(std::uint64_t seed, std::size_t nodes, mq::MqttOptions options = {}, MqttBug bug = MqttBug::none,
              bool is_verbose = false);

    MqttSurroundings around;

    // nullptr while the node is down.
    EngineHost* host(std::size_t node) { return hosts_[node].get(); }

    // A kill closes the node's connections; a power cut does not.
    void end(std::size_t node, bool power_cut);
    // Lets the engine finish first, for at most five seconds, and then calls `then`.
    void stop(std::size_t node, std::function<void()> then);
    // Returns when new nodes of the same names have formed a new mesh.
    void replace_mesh();
    // A node whose wall clock is off says that it is not synchronised.
    void set_clock(std::size_t node, std::int64_t error_ms);
    // From now on the engines' clocks run so many times as fast, which divides all their waits. Call it only once.
    void speed_up_waits(std::uint64_t factor);
    // An empty list of permissions is a user too; erase it from `around.users` to remove it.
    void on_access_changed();

  private:
    void form_mesh();
    void await_stop(std::size_t node, const std::weak_ptr<EngineHost>& stopping, int tries, std::function<void()> then);

    std::vector<std::shared_ptr<EngineHost>> hosts_;
};

}  // namespace sedge::sim
