// An MQTT broker with one session, as far as a link can tell.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "tests/sim/far/far_bug.h"
#include "tests/sim/far/far_net.h"

namespace sedge::sim {

class MqttModel {
  public:
    struct Terms {
        bool has_version_5 = true;
        std::uint16_t receive_maximum = 20;
        std::size_t max_payload_bytes = SIZE_MAX;  // it hangs up at a larger one, or with `names_refusals` refuses it
        bool names_refusals = false;
        bool ignores_no_local = false;  // as AWS IoT Core does
        bool has_qos_2 = false;         // the session's former client has subscribed with it
    };
    struct Message {
        std::string topic, payload;
        std::vector<std::pair<std::string, std::string>> properties{};
        bool is_odd = false;  // it has invalid properties, which Mosquitto passes on
    };

    MqttModel(Timeline& time, FarBug bug, const Terms& terms) : time_(time), bug_(bug), terms_(terms) {}

    void accept(const std::shared_ptr<FarPeer>& peer);
    // From another client. False if the session has no subscription for it.
    bool publish(const Message& message);
    bool has_filter(std::string_view filter) const { return filters_.contains(filter); }
    // A mistake in the ACL. Only version 5 would tell the link.
    void forbid_all(bool is_forbidden) { is_forbidden_ = is_forbidden && terms_.has_version_5; }
    // It crashes, and comes back with the session but without its filters.
    void forget_filters();
    // What the link has published, in the order of its arrival.
    const std::vector<Message>& received() const { return received_; }

  private:
    struct Client {
        std::shared_ptr<FarPeer> peer;
        gateway::mqtt::PacketDecoder decoder{};
        gateway::mqtt::Version version = gateway::mqtt::Version::v5;
        bool is_forbidden = false;
    };
    struct Queued {
        Message message;
        gateway::mqtt::PacketId id = 0;
        bool is_sent = false;
    };

    void on_packet(const std::shared_ptr<Client>& client, const gateway::mqtt::Packet& packet);
    void on_connect(const std::shared_ptr<Client>& client, const gateway::mqtt::Connect& connect);
    void on_publish(const Client& client, const gateway::mqtt::Publish& publish);
    void deliver();
    static void send(const Client& client, const gateway::mqtt::Packet& packet);

    Timeline& time_;
    const FarBug bug_;
    const Terms terms_;
    std::shared_ptr<Client> current_;
    std::map<std::string, bool, std::less<>> filters_;  // with No Local
    std::deque<Queued> queue_;
    gateway::mqtt::PacketId last_id_ = 0;
    std::vector<Message> received_;
    bool is_forbidden_ = false, has_session_ = false;
};

}  // namespace sedge::sim
