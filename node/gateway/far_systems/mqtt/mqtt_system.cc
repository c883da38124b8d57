#include "node/gateway/far_systems/mqtt/mqtt_system.h"

#include <vector>

namespace sedge::gateway::link {

class MqttSystem::Socket final : public Translator {
  public:
    Socket(MqttSystem& system, const std::string& address)
        : system_(system),
          connection_(system.context_, *system.world_, address, system.keep_alive_s_),
          push_(system.context_, *system.world_, system.pushed_, connection_, answers()) {
        system.intake_.forget_packet_ids();
    }

    std::uint64_t bytes_moved() override { return connection_.bytes_moved(); }
    std::optional<LinkStall> failure() override { return connection_.failure(); }
    bool was_testing() const override { return push_.is_testing(); }

  private:
    void on_request(const Request& request, Buffer body) override;
    void advance(Moment& moment) override;
    void follow_opening();
    void on_packet(std::uint64_t now_ms, const mqtt::Packet& packet);
    void greet();

    MqttSystem& system_;
    MqttConnection connection_;
    MqttPush push_;
    std::vector<std::uint64_t> hellos_;
    bool is_open_ = false, has_greeted_ = false;
};

void MqttSystem::Socket::on_request(const Request& request, Buffer body) {
    const std::uint64_t id = request.correlation_id;
    if (const auto* produce = std::get_if<ProduceRequest>(&request.body))
        return push_.on_produce(id, *produce, std::move(body));
    if (const auto* history = std::get_if<OriginHistoryRequest>(&request.body)) return push_.on_history(id, *history);
    if (const auto* describe = std::get_if<DescribeTopicRequest>(&request.body))
        return answers().respond(id, any_target(describe->topic));
    if (!std::holds_alternative<HelloRequest>(request.body))
        return answers().reject(id, {ErrorCode::bad_request, "MQTT has no such request"});
    hellos_.push_back(id);
    if (has_greeted_) connection_.queue(mqtt::Pingreq{});
}

void MqttSystem::Socket::advance(Moment& moment) {
    system_.intake_.poll(moment);
    if (system_.intake_.needs_new_connection())
        return connection_.fail("unreachable", "must send the messages again that this mesh could not store");
    if (!system_.intake_.is_busy() || !is_open_)
        connection_.read(
            moment, [&](const mqtt::Packet& packet) { on_packet(moment.now_ms(), packet); },
            [&](const mqtt::Publish& dropped) { system_.intake_.add_lost(dropped); });
    follow_opening();
    if (const auto& failure = connection_.failure(); failure && connection_.has_hung_up())
        push_.on_hang_up(failure->message);
    if (connection_.failure()) return;
    if (is_open_) {
        system_.subscriptions_.poll(moment, connection_);
        // A reply to a pushed message must find its subscription.
        if (!has_greeted_ && system_.subscriptions_.is_settled()) greet();
        // A session that the link has taken over may have subscriptions of QoS 2.
        for (const auto& [id, qos] : system_.intake_.take_stored())
            qos == mqtt::QoS::exactly_once ? connection_.queue(mqtt::Pubrec{id}) : connection_.queue(mqtt::Puback{id});
        push_.poll(moment);
    }
    connection_.flush(moment);
}

void MqttSystem::Socket::follow_opening() {
    if (!connection_.is_open() || std::exchange(is_open_, true)) return;
    system_.subscriptions_.on_open(connection_.terms().has_session);
    system_.version_ = connection_.terms().version == mqtt::Version::v5 ? "5" : "3.1.1";
}

void MqttSystem::Socket::on_packet(std::uint64_t now_ms, const mqtt::Packet& packet) {
    follow_opening();
    if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) return push_.on_puback(*puback);
    if (const auto* suback = std::get_if<mqtt::Suback>(&packet))
        return system_.subscriptions_.on_suback(now_ms, *suback);
    if (const auto* unsuback = std::get_if<mqtt::Unsuback>(&packet))
        return system_.subscriptions_.on_unsuback(*unsuback);
    if (std::holds_alternative<mqtt::Pingresp>(packet)) return has_greeted_ ? greet() : void();
    if (const auto* release = std::get_if<mqtt::Pubrel>(&packet)) return connection_.queue(mqtt::Pubcomp{release->id});
    // Mosquitto repeats it for a publish that the session's former client has left unfinished.
    if (const auto* received = std::get_if<mqtt::Pubrec>(&packet)) return connection_.queue(mqtt::Pubrel{received->id});
    if (std::holds_alternative<mqtt::Pubcomp>(packet)) return;
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet))
        return system_.intake_.add(*publish, connection_.terms().version);
    connection_.fail("not_mqtt", "sends a packet that the link has not asked for");
}

void MqttSystem::Socket::greet() {
    for (const std::uint64_t id : hellos_) answers().greet(id, broker_id_of(system_.context_.link), "MQTT");
    has_greeted_ = has_greeted_ || !hellos_.empty();
    hellos_.clear();
}

std::unique_ptr<FarSocket> MqttSystem::dial(const std::string& address) {
    return std::make_unique<Socket>(*this, address);
}

void MqttSystem::poll(Moment& moment) {
    pushed_.cursors.poll(moment);
    intake_.poll(moment);
}

void MqttSystem::add_to(LinkStatus& status, std::uint64_t now_ms) const {
    status.delivery = "at least once" + (version_.empty() ? "" : ", with MQTT " + version_);
    pushed_.add_to(status, now_ms);
    intake_.add_to(status, now_ms);
    subscriptions_.add_to(status);
}

}  // namespace sedge::gateway::link
