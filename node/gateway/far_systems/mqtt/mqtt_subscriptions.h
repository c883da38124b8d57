// A link's subscriptions in its session at the broker. Pure.
//
// A session that still has them is not subscribed again, because MQTT 3.1.1 would repeat all retained messages.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/far_systems/mqtt/mqtt_connection.h"

namespace sedge::gateway::link {

class MqttSubscriptions {
  public:
    explicit MqttSubscriptions(const FarContext& context) : context_(context) {}

    // The broker has accepted a connection.
    void on_open(bool has_session, std::uint64_t wall_ms);
    void poll(Moment& moment, MqttConnection& connection);
    void on_suback(std::uint64_t now_ms, const mqtt::Suback& suback);
    // True once each filter has had its response on this connection, or needs none.
    bool is_settled() const { return is_settled_ && asked_.empty(); }
    void add_to(LinkStatus& status) const;

  private:
    struct Filter {
        bool is_granted = false;
        std::optional<LinkStall> stall{};
    };

    const FarContext& context_;
    std::map<std::string, Filter> filters_;
    std::map<mqtt::PacketId, std::vector<std::string>> asked_;
    std::uint64_t ask_ms_ = 0;
    bool is_settled_ = false;
    LinkGaps gaps_;
};

}  // namespace sedge::gateway::link
