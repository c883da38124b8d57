// An MQTT client for tests, on a simulated mesh. Its calls let the time pass until they are done.
#pragma once

#include <catch2/catch.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/mqtt/mqtt_world.h"

namespace sedge::sim {

using Texts = std::vector<std::string>;

inline constexpr mq::QoS kQos0 = mq::QoS::at_most_once, kQos1 = mq::QoS::at_least_once, kQos2 = mq::QoS::exactly_once;

struct GotMessage {
    std::string topic;
    std::string payload;
    mq::QoS qos = kQos0;
    bool retain = false;
    bool duplicate = false;
    mq::PacketId id = 0;
    std::optional<std::uint32_t> expiry_s{};
    std::vector<std::uint32_t> subscription_ids{};
    Texts properties{};  // "name=value"
};

inline mq::Connect clean_connect(std::string_view id, mq::Version version = mq::Version::v5) { return {version, id}; }

inline mq::Connect lasting_connect(std::string_view id, std::uint32_t expiry_s = 3600) {
    mq::Connect connect{mq::Version::v5, id, false};
    connect.properties.session_expiry_s = expiry_s;
    return connect;
}

inline mq::Connect as_user(mq::Connect connect, std::string_view user) {
    connect.user_name = user;
    return connect;
}

inline mq::Connect with_will(mq::Connect connect, std::string_view topic, std::uint32_t delay_s = 0) {
    connect.will = mq::Will{topic, as_bytes("gone"), kQos1};
    connect.will->properties.will_delay_s = delay_s;
    return connect;
}

class ScriptedClient {
  public:
    ScriptedClient(MqttWorld& world, const mq::Connect& connect, std::size_t node = 0, bool waits = true)
        : socket(world.host(node)->dial(connect.version)), world_(world) {
        socket->on_packet = [this](const mq::Packet& packet) { on_packet(packet); };
        socket->send(connect);
        if (waits) REQUIRE(world_.until([&] { return connack.has_value(); }, 40'000));
    }
    ~ScriptedClient() { socket->close(); }
    ScriptedClient(const ScriptedClient&) = delete;
    ScriptedClient& operator=(const ScriptedClient&) = delete;

    // Nothing if the node closes the connection instead.
    std::optional<mq::Reason> request(const mq::Packet& packet, mq::PacketId id) {
        responses.erase(id);
        socket->send(packet);
        REQUIRE(world_.until([&] { return responses.contains(id) || !socket->is_open(); }));
        return responses.contains(id) ? std::optional(responses[id]) : std::nullopt;
    }
    std::optional<mq::Reason> publish(std::string_view topic, std::string_view payload, mq::QoS qos = kQos1,
                                      bool retain = false, const mq::Properties& properties = {}) {
        const mq::PacketId id = ++last_id_;
        const auto reason = request(mq::Publish{topic, as_bytes(payload), qos, retain, false, id, properties}, id);
        return qos == kQos2 && reason == mq::Reason::success ? request(mq::Pubrel{id}, id) : reason;
    }
    std::optional<mq::Reason> subscribe(const mq::SubscribeEntry& entry, std::uint32_t identifier = 0) {
        mq::Subscribe packet{++last_id_, {entry}};
        if (identifier != 0) packet.properties.subscription_ids = {identifier};
        return request(packet, packet.id);
    }
    void disconnect() {
        socket->send(mq::Disconnect{});
        await_close();
    }
    std::optional<mq::Reason> await_close() {
        REQUIRE(world_.until([&] { return !socket->is_open(); }));
        return closed_for;
    }
    // The payloads that have arrived since the last call, once there are `count` and the mesh has been quiet.
    Texts take(std::size_t count) {
        world_.until([&] { return messages.size() >= taken_ + count; });
        world_.pass(300);
        Texts payloads;
        for (; taken_ < messages.size(); ++taken_) payloads.push_back(messages[taken_].payload);
        return payloads;
    }

    const std::shared_ptr<MqttSocket> socket;
    std::optional<mq::Reason> connack;
    std::optional<mq::Reason> closed_for;
    bool session_present = false;
    bool acknowledges = true;
    std::size_t pongs = 0;
    std::vector<GotMessage> messages;
    std::map<mq::PacketId, mq::Reason> responses;

  private:
    void on_packet(const mq::Packet& packet) {
        std::visit([this](const auto& body) { on(body); }, packet);
    }
    void on(const mq::Connack& packet) { connack = packet.reason, session_present = packet.session_present; }
    void on(const mq::Disconnect& packet) { closed_for = packet.reason; }
    void on(const mq::Suback& packet) { responses[packet.id] = packet.reasons.front(); }
    void on(const mq::Unsuback& packet) { responses[packet.id] = packet.reasons.at(0); }
    void on(const mq::Pingresp& /*packet*/) { ++pongs; }
    void on(const mq::Pubrel& packet) { socket->send(mq::Pubcomp{packet.id}); }
    template <std::uint8_t kType>
    void on(const mq::Acknowledgement<kType>& packet) {
        responses[packet.id] = packet.reason;
    }
    void on(const mq::Publish& packet) {
        const mq::Properties& given = packet.properties;
        GotMessage message{std::string(packet.topic),
                           std::string(as_text(packet.payload)),
                           packet.qos,
                           packet.retain,
                           packet.duplicate,
                           packet.id,
                           given.message_expiry_s,
                           given.subscription_ids};
        for (const auto& [name, value] : given.user_properties) {
            message.properties.push_back(std::string(name) + "=" + std::string(value));
        }
        if (given.response_topic) message.properties.push_back("response:" + std::string(*given.response_topic));
        if (given.correlation_data) message.properties.push_back("correlation:" + std::string(*given.correlation_data));
        messages.push_back(std::move(message));
        if (acknowledges && packet.qos == kQos1) socket->send(mq::Puback{packet.id});
        if (acknowledges && packet.qos == kQos2) socket->send(mq::Pubrec{packet.id});
    }
    void on(const auto& /*other*/) {}

    MqttWorld& world_;
    mq::PacketId last_id_ = 0;
    std::size_t taken_ = 0;
};

inline void produce_natively(MqttWorld& world, std::string_view topic, std::optional<std::string_view> key,
                             std::string_view value) {
    ProduceRequest request;
    request.topic = topic;
    if (key) request.key = as_bytes(*key);
    request.value = as_bytes(value);
    REQUIRE(world.ask(request).error() == nullptr);
}

inline mq::MqttCounters counters_of(MqttWorld& world, std::size_t node = 0) {
    return world.host(node)->broker().counters();
}

}  // namespace sedge::sim
