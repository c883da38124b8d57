// A device with a persistent session that follows the specification, and remembers what it has sent and got.
//
// Device D publishes the numbers 1, 2, 3 ... in streams: "t/D/0" to "t/D/2" with that QoS, and "r/D/1" and "r/D/2"
// retained. Its Nth connection has the retained will "off N" on "w/D", and publishes "on N" there.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

struct DeviceStream {
    std::uint64_t sent = 0;
    std::uint64_t acknowledged = 0;
    std::vector<std::uint64_t> connections{};  // in which each number was first sent
    std::set<std::uint64_t> repeated{};
};
using DeviceStreams = std::map<std::string, DeviceStream>;  // of all devices, by topic

class ModelDevice {
  public:
    enum class Role : std::uint8_t { publisher, subscriber, share_member };
    enum class Ending : std::uint8_t { none, abnormal, disconnect };

    ModelDevice(MqttWorld& world, DeviceStreams& streams, std::size_t number, Role role);

    const std::string& name() const { return name_; }
    Role role() const { return role_; }
    mq::QoS subscription_qos() const { return subscription_qos_; }

    // Of a share's member. A subscriber always does.
    void demand_order() { demands_order_ = true; }
    // Ends the connection in one of several ways. The device comes back at some node.
    void disturb();
    bool is_at(std::size_t node) const { return socket_ && node_ == node; }
    // Closes the connection, and makes no other until come_back().
    void leave();
    void come_back() { away_until_ms_ = 0; }
    // It publishes nothing new, and causes no more faults.
    void wind_down() { is_winding_down_ = true; }
    // Loses power for good.
    void die();
    bool is_idle() const;
    // What it waits for.
    std::string state() const;

    // By topic: the last number that was sent before the SUBACK arrived. Nothing until then.
    const std::optional<std::map<std::string, std::uint64_t>>& subscribed_after() const { return subscribed_after_; }
    const std::map<std::string, std::set<std::uint64_t>>& received() const { return received_; }
    // Of the connections that got a CONNACK.
    const std::map<std::uint64_t, Ending>& connections() const { return connections_; }

  private:
    struct Outgoing {
        mq::PacketId id = 0;
        mq::QoS qos = mq::QoS::at_most_once;
        std::string topic;
        std::string payload;
        bool is_released = false;
    };

    void on_time();
    void connect();
    void drop(Ending ending);
    void publish_next();
    void publish(const std::string& topic, std::string payload, mq::QoS qos);
    void transmit(const Outgoing& message, bool is_repeat);
    void on_packet(const mq::Packet& packet);
    void on_connack(const mq::Connack& connack);
    void on_acknowledged(mq::PacketId id, mq::QoS qos, mq::Reason reason);
    void on_publish(const mq::Publish& publish);

    MqttWorld& world_;
    DeviceStreams& streams_;
    Random random_;
    const std::string name_;
    const Role role_;
    const mq::Version version_;
    const mq::QoS subscription_qos_;
    const std::uint16_t receive_maximum_;
    std::shared_ptr<MqttSocket> socket_;
    std::vector<std::weak_ptr<MqttSocket>> unanswered_;  // the attempts that it has given up
    std::size_t node_ = 0;                               // of socket_
    std::uint64_t attempt_ = 0;
    std::uint64_t heard_ms_ = 0, pinged_ms_ = 0, away_until_ms_ = 0;
    bool is_online_ = false, is_winding_down_ = false, is_dead_ = false, demands_order_ = false;
    mq::PacketId last_id_ = 0;
    std::list<Outgoing> outgoing_;
    std::set<mq::PacketId> held_ids_;    // of QoS 2 deliveries, until their PUBREL
    std::set<mq::PacketId> unfinished_;  // the same, of this connection only
    std::optional<std::map<std::string, std::uint64_t>> subscribed_after_;
    std::map<std::string, std::set<std::uint64_t>> received_;
    std::map<std::string, std::uint64_t> last_numbers_;  // that this connection has got, by topic
    std::map<std::uint64_t, Ending> connections_;
};

}  // namespace sedge::sim
