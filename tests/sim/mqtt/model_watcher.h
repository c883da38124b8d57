// A subscriber with a clean session, which may get messages of QoS 0 before they are stored.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/mqtt/model_device.h"

namespace sedge::sim {

class ModelWatcher {
  public:
    ModelWatcher(MqttWorld& world, const DeviceStreams& streams, std::size_t number);

    // Closes the connection, and makes no other until come_back().
    void leave();
    void come_back() { is_away_ = false; }
    const std::string& name() const { return name_; }
    // It must get a stored message of QoS 0 that was sent after its last SUBACK, unless its node has told health that a
    // relayed one has overtaken this one.
    bool lacks(const std::string& topic, const LoggedRecord& record) const;

  private:
    void on_time();
    void connect();
    void on_packet(const mq::Packet& packet);
    void on_publish(const mq::Publish& publish);

    MqttWorld& world_;
    const DeviceStreams& streams_;
    Random random_;
    const std::string name_;
    std::shared_ptr<MqttSocket> socket_;
    std::uint64_t heard_ms_ = 0, dialed_ms_ = 0;
    bool is_away_ = false, is_provisional_ = false;
    // Of the present connection.
    std::size_t node_ = 0;
    std::optional<DeviceStreams> at_suback_;
    std::map<std::string, std::set<std::uint64_t>> received_;
};

}  // namespace sedge::sim
