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
    };
    struct Message {
        std::string topic, payload;
    };

    MqttModel(Timeline& time, FarBug bug, const Terms& terms) : time_(time), bug_(bug), terms_(terms) {}

    void accept(const std::shared_ptr<FarPeer>& peer);
    // From another client. False if the session has no subscription for it.
    bool publish(const Message& message);
    bool has_filter(std::string_view filter) const { return filters_.contains(filter); }
    // What the link has published, in the order of its arrival.
    const std::vector<Message>& received() const { return received_; }

  private:
    struct Client {
        std::shared_ptr<FarPeer> peer;
        gateway::mqtt::PacketDecoder decoder{};
        gateway::mqtt::Version version = gateway::mqtt::Version::v5;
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
};

}  // namespace sedge::sim
