// A client that subscribes anew again and again, and checks its retained messages: it gets each stream "r/#" that had
// an acknowledged message, none older than that, and no stream goes back unless its device has repeated a message.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "tests/sim/mqtt/model_device.h"

namespace sedge::sim {

class ModelNewcomer {
  public:
    ModelNewcomer(MqttWorld& world, const DeviceStreams& streams);

    // It ends its subscription once that has all its streams, and makes no other until come_back().
    void wind_down() { is_winding_down_ = true; }
    void leave();
    void come_back() { is_winding_down_ = false; }
    // What it still waits for; empty if it has no connection.
    std::string state() const;

  private:
    void on_time();
    void connect();
    void on_publish(const mq::Publish& publish);

    MqttWorld& world_;
    const DeviceStreams& streams_;
    Random random_;
    std::shared_ptr<MqttSocket> socket_;
    std::weak_ptr<EngineHost> host_;
    std::map<std::string, std::uint64_t> owed_, last_;  // numbers by stream
    bool is_subscribed_ = false, is_winding_down_ = false;
};

}  // namespace sedge::sim
