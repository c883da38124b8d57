#include "tests/sim/mqtt/model_watcher.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint16_t kWatcherKeepAliveS = 3;
constexpr std::uint64_t kWatcherPatienceMs = 2'500;

}  // namespace

ModelWatcher::ModelWatcher(MqttWorld& world, const DeviceStreams& streams, std::size_t number)
    : world_(world), streams_(streams), random_(world.time.random.fork()), name_("w" + std::to_string(number)) {
    on_time();
}

void ModelWatcher::on_time() {
    world_.time.later(random_.magnitude(100'000, 900'000), [this] { on_time(); });
    if (socket_ && world_.time.clock.now_ms() >= heard_ms_ + kWatcherPatienceMs) {
        socket_->close();
        socket_.reset();
    }
    if (socket_ && at_suback_) socket_->send(mq::Pingreq{});
    if (!socket_ && !is_away_) connect();
}

void ModelWatcher::connect() {
    const auto node = static_cast<std::size_t>(random_.below(world_.site.size()));
    EngineHost* const host = world_.host(node);
    if (host == nullptr) return;
    world_.time.note(name_ + " dials n" + std::to_string(node + 1));
    node_ = node;
    at_suback_.reset();
    received_.clear();
    dialed_ms_ = heard_ms_ = world_.time.clock.now_ms();
    socket_ = host->dial(mq::Version::v5);
    socket_->on_packet = [this](const mq::Packet& packet) { on_packet(packet); };
    socket_->on_closed = [this] { socket_.reset(); };
    socket_->send(
        mq::Connect{mq::Version::v5, "", true, static_cast<std::uint16_t>(kWatcherKeepAliveS * world_.around.speed)});
    socket_->send(mq::Subscribe{1, {{random_.one_in(2) ? "t/#" : "t/+/0"}}});
}

void ModelWatcher::leave() {
    if (socket_) socket_->close();
    socket_.reset();
    is_away_ = true;
}

void ModelWatcher::on_packet(const mq::Packet& packet) {
    heard_ms_ = world_.time.clock.now_ms();
    if (std::holds_alternative<mq::Suback>(packet)) {
        world_.time.note(name_ + " has subscribed");
        at_suback_ = streams_;
        // In an outage, a subscription is granted before its topics can be read.
        is_provisional_ = heard_ms_ >= dialed_ms_ + mq::kOutageMs / world_.around.speed;
    }
    if (const auto* publish = std::get_if<mq::Publish>(&packet)) on_publish(*publish);
}

// Messages of different connections may have met different nodes, and so have no order.
void ModelWatcher::on_publish(const mq::Publish& publish) {
    const std::string topic(publish.topic);
    if (!topic.ends_with('0')) return;
    const std::uint64_t number = std::stoull(std::string(as_text(publish.payload)));
    const std::string what = name_ + " gets " + topic + " " + std::to_string(number);
    world_.time.note(what);
    std::set<std::uint64_t>& numbers = received_[topic];
    const auto [place, is_new] = numbers.insert(number);
    if (!is_new) violated(what + " twice");
    const std::vector<std::uint64_t>& connections = streams_.at(topic).connections;
    const auto later = std::next(place);
    const auto connection_of = [&](std::uint64_t each) { return connections.at(static_cast<std::size_t>(each - 1)); };
    if (later != numbers.end() && connection_of(*later) == connection_of(number)) violated(what + " out of order");
}

bool ModelWatcher::lacks(const std::string& topic, const LoggedRecord& record) const {
    if (!socket_ || !at_suback_ || is_provisional_) return false;
    world_.time.mark("watchers checked");
    const std::uint64_t number = std::stoull(record.value);
    if (at_suback_->contains(record.key) && number <= at_suback_->at(record.key).sent) return false;
    if (received_.contains(record.key) && received_.at(record.key).contains(number)) return false;
    const std::string place = topic + "/" + std::to_string(record.partition) + "@" + std::to_string(record.offset);
    return !world_.around.overtaken.contains({node_, place});
}

}  // namespace sedge::sim
