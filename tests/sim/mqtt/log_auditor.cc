#include "tests/sim/mqtt/log_auditor.h"

#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// With fast waits, a node gives up on a client within a fraction of a second.
constexpr int kAuditorAttempts = 50;

std::shared_ptr<MqttSocket> connect_auditor(MqttWorld& world) {
    auto socket =
        world.host(static_cast<std::size_t>(world.time.random.below(world.site.size())))->dial(mq::Version::v5);
    mq::Connect connect{mq::Version::v5, "auditor", false};
    connect.properties.session_expiry_s = UINT32_MAX;
    socket->send(connect);
    return socket;
}

}  // namespace

void subscribe_auditor(MqttWorld& world) {
    bool is_subscribed = false;
    for (int attempt = 0; attempt < kAuditorAttempts && !is_subscribed; ++attempt) {
        const auto socket = connect_auditor(world);
        socket->on_packet = [&](const mq::Packet& packet) {
            const auto* suback = std::get_if<mq::Suback>(&packet);
            if (suback == nullptr) return;
            is_subscribed = !mq::is_failure(suback->reasons.front());
            socket->close();
        };
        mq::SubscribeEntry entry{"#", mq::QoS::at_least_once};
        entry.retain_handling = mq::RetainHandling::do_not_send;
        socket->send(mq::Subscribe{1, {entry}});
        world.until([&] { return !socket->is_open(); });
        socket->close();
    }
    require(is_subscribed, "a new mesh takes a subscriber");
}

Payloads read_as_auditor(MqttWorld& world, std::size_t expected) {
    Payloads got;
    std::size_t count = 0;
    bool is_accepted = false;
    for (int attempt = 0; attempt < kAuditorAttempts && !is_accepted; ++attempt) {
        const auto socket = connect_auditor(world);
        socket->on_packet = [&](const mq::Packet& packet) {
            if (const auto* connack = std::get_if<mq::Connack>(&packet)) {
                is_accepted = !mq::is_failure(connack->reason);
                require(!is_accepted || connack->session_present, "an absent subscriber keeps its session");
            }
            const auto* publish = std::get_if<mq::Publish>(&packet);
            if (publish == nullptr) return;
            got[std::string(publish->topic)].emplace_back(as_text(publish->payload));
            ++count;
            socket->send(mq::Puback{publish->id});
        };
        world.until([&] { return !socket->is_open() || (is_accepted && count >= expected); });
        socket->close();
    }
    return got;
}

}  // namespace sedge::sim
