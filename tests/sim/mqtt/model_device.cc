#include "tests/sim/mqtt/model_device.h"

#include <algorithm>
#include <utility>

#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint16_t kDeviceKeepAliveS = 3;
constexpr std::uint64_t kDevicePingMs = 1'000;
constexpr std::size_t kDeviceWindow = 6;
// Few, so that they are reused soon.
constexpr mq::PacketId kDevicePacketIds = 12;

}  // namespace

ModelDevice::ModelDevice(MqttWorld& world, DeviceStreams& streams, std::size_t number, Role role)
    : world_(world),
      streams_(streams),
      random_(world.time.random.fork()),
      name_("d" + std::to_string(number)),
      role_(role),
      version_(random_.one_in(2) ? mq::Version::v5 : mq::Version::v311),
      subscription_qos_(random_.one_in(3) ? mq::QoS::at_least_once : mq::QoS::exactly_once),
      receive_maximum_(static_cast<std::uint16_t>(random_.magnitude(2, 40))) {
    world_.time.later(random_.below(300'000), [this] { on_time(); });
}

bool ModelDevice::is_idle() const {
    const bool is_in_touch = is_online_ && world_.time.clock.now_ms() < heard_ms_ + 2 * kDevicePingMs;
    return is_dead_ || (is_in_touch && outgoing_.empty() && held_ids_.empty() &&
                        (role_ == Role::publisher || subscribed_after_.has_value()));
}

std::string ModelDevice::state() const {
    return name_ + (is_online_ ? " is online" : " is offline") + " with " + std::to_string(outgoing_.size()) +
           " unfinished publishes and " + std::to_string(held_ids_.size()) + " unfinished deliveries";
}

// --- The connection ---

void ModelDevice::on_time() {
    if (is_dead_) return;
    world_.time.later(random_.magnitude(20'000, 300'000), [this] { on_time(); });
    const std::uint64_t now_ms = world_.time.clock.now_ms();
    const std::uint64_t patience_ms = is_winding_down_ ? 12'000 : 2'500;
    if (socket_ && now_ms >= heard_ms_ + patience_ms) {
        random_.one_in(2) ? socket_->vanish() : socket_->close();
        drop(Ending::abnormal);
    }
    if (!socket_ && now_ms >= away_until_ms_) connect();
    if (!is_online_) return;
    if (now_ms >= pinged_ms_ + kDevicePingMs) {
        pinged_ms_ = now_ms;
        socket_->send(mq::Pingreq{});
    }
    for (std::uint64_t burst = random_.between(1, 3); burst > 0; --burst) publish_next();
}

void ModelDevice::connect() {
    const auto node = static_cast<std::size_t>(random_.below(world_.site.size()));
    if (world_.host(node) == nullptr) return;
    world_.time.note(name_ + " dials n" + std::to_string(node + 1) + ", attempt " + std::to_string(attempt_ + 1));
    node_ = node;
    socket_ = world_.host(node)->dial(version_);
    socket_->on_packet = [this](const mq::Packet& packet) { on_packet(packet); };
    socket_->on_closed = [this] { drop(Ending::abnormal); };
    heard_ms_ = world_.time.clock.now_ms();
    const std::string topic = "w/" + name_, will = "off " + std::to_string(++attempt_);
    socket_->label = {name_, attempt_};
    mq::Connect packet{version_, name_, false, static_cast<std::uint16_t>(kDeviceKeepAliveS * world_.around.speed)};
    packet.will = mq::Will{topic, as_bytes(will), mq::QoS::exactly_once, true};
    packet.properties.session_expiry_s = static_cast<std::uint32_t>(3600 * world_.around.speed);
    packet.properties.receive_maximum = receive_maximum_;
    socket_->send(packet);
}

void ModelDevice::drop(Ending ending) {
    world_.time.note(name_ + " loses its connection");
    if (socket_ && !is_online_) unanswered_.push_back(socket_);
    if (std::exchange(is_online_, false)) connections_[attempt_] = ending;
    socket_.reset();
    unfinished_.clear();
    last_numbers_.clear();
}

void ModelDevice::disturb() {
    if (!socket_ || is_winding_down_) return;
    const std::uint64_t way = random_.below(is_online_ ? 3 : 2);
    if (way == 2) socket_->send(mq::Disconnect{});
    way == 0 ? socket_->vanish() : socket_->close();
    drop(way == 2 ? Ending::disconnect : Ending::abnormal);
    if (random_.one_in(4)) away_until_ms_ = world_.time.clock.now_ms() + random_.magnitude(100, 6'000);
}

void ModelDevice::leave() {
    if (socket_) socket_->close();
    drop(Ending::abnormal);
    away_until_ms_ = kNever;
}

void ModelDevice::die() {
    if (socket_) socket_->vanish();
    drop(Ending::abnormal);
    is_dead_ = true;
}

// --- Publishing ---

void ModelDevice::publish_next() {
    if (role_ != Role::publisher || is_winding_down_ || outgoing_.size() >= kDeviceWindow) return;
    const std::uint64_t qos = random_.below(3);
    const std::string topic = (qos > 0 && random_.one_in(4) ? "r/" : "t/") + name_ + "/" + std::to_string(qos);
    streams_[topic].connections.push_back(attempt_);
    publish(topic, std::to_string(++streams_[topic].sent), static_cast<mq::QoS>(qos));
}

void ModelDevice::publish(const std::string& topic, std::string payload, mq::QoS qos) {
    Outgoing message{0, qos, topic, std::move(payload)};
    if (qos != mq::QoS::at_most_once) {
        const auto ids = static_cast<mq::PacketId>(std::max<std::size_t>(kDevicePacketIds, outgoing_.size() + 1));
        do {
            last_id_ = static_cast<mq::PacketId>(last_id_ % ids + 1);
        } while (std::ranges::count(outgoing_, last_id_, &Outgoing::id) > 0);
        message.id = last_id_;
        outgoing_.push_back(message);
    }
    transmit(message, false);
}

void ModelDevice::transmit(const Outgoing& message, bool is_repeat) {
    if (message.is_released) return socket_->send(mq::Pubrel{message.id});
    socket_->send(mq::Publish{message.topic, as_bytes(message.payload), message.qos, !message.topic.starts_with("t/"),
                              is_repeat, message.id});
}

void ModelDevice::on_acknowledged(mq::PacketId id, mq::QoS qos, mq::Reason reason) {
    const auto message = std::ranges::find(outgoing_, id, &Outgoing::id);
    require(message != outgoing_.end() && message->qos == qos && !message->is_released && !mq::is_failure(reason),
            "each publish gets one acknowledgement");
    if (!message->topic.starts_with("w/")) {
        DeviceStream& stream = streams_[message->topic];
        require(std::stoull(message->payload) == ++stream.acknowledged, "acknowledgements come in order");
    }
    if (qos == mq::QoS::at_least_once) return void(outgoing_.erase(message));
    message->is_released = true;
    transmit(*message, false);
}

// --- Packets ---

// Now and then the connection breaks at exactly this step, before or after the device has acted.
void ModelDevice::on_packet(const mq::Packet& packet) {
    heard_ms_ = world_.time.clock.now_ms();
    require(is_online_ != std::holds_alternative<mq::Connack>(packet), "CONNACK comes first, and once");
    if (random_.one_in(400)) disturb();
    if (!socket_) return;
    if (const auto* connack = std::get_if<mq::Connack>(&packet)) {
        on_connack(*connack);
    } else if (const auto* publish = std::get_if<mq::Publish>(&packet)) {
        on_publish(*publish);
    } else if (const auto* puback = std::get_if<mq::Puback>(&packet)) {
        on_acknowledged(puback->id, mq::QoS::at_least_once, puback->reason);
    } else if (const auto* pubrec = std::get_if<mq::Pubrec>(&packet)) {
        on_acknowledged(pubrec->id, mq::QoS::exactly_once, pubrec->reason);
    } else if (const auto* pubcomp = std::get_if<mq::Pubcomp>(&packet)) {
        const auto erased =
            outgoing_.remove_if([&](const Outgoing& each) { return each.id == pubcomp->id && each.is_released; });
        require(erased == 1, "PUBCOMP answers a PUBREL");
    } else if (const auto* pubrel = std::get_if<mq::Pubrel>(&packet)) {
        held_ids_.erase(pubrel->id);
        unfinished_.erase(pubrel->id);
        socket_->send(mq::Pubcomp{pubrel->id});
    } else if (const auto* suback = std::get_if<mq::Suback>(&packet)) {
        if (mq::is_failure(suback->reasons.front())) {
            socket_->close();
            return drop(Ending::abnormal);
        }
        subscribed_after_.emplace();
        for (const auto& [topic, stream] : streams_) (*subscribed_after_)[topic] = stream.sent;
    }
    if (random_.one_in(400)) disturb();
}

void ModelDevice::on_connack(const mq::Connack& connack) {
    if (mq::is_failure(connack.reason)) return world_.time.mark("connects refused");
    if (!connections_.empty() && !connack.session_present) violated(name_ + " has lost its session");
    world_.time.note(name_ + " is online");
    world_.time.mark(connack.session_present ? "sessions resumed" : "sessions begun");
    is_online_ = true;
    connections_[attempt_] = Ending::none;
    std::erase_if(unanswered_, [](const std::weak_ptr<MqttSocket>& each) { return each.expired(); });
    for (const std::weak_ptr<MqttSocket>& each : unanswered_) each.lock()->overtaken_by = attempt_;
    for (const Outgoing& each : outgoing_) {
        world_.time.mark(each.is_released ? "PUBRELs repeated by devices" : "publishes repeated by devices");
        if (each.topic.starts_with("r/")) streams_[each.topic].repeated.insert(std::stoull(each.payload));
        transmit(each, true);
    }
    publish("w/" + name_, "on " + std::to_string(attempt_), mq::QoS::exactly_once);
    if (role_ == Role::publisher || subscribed_after_) return;
    socket_->send(
        mq::Subscribe{UINT16_MAX, {{role_ == Role::subscriber ? "t/#" : "$share/g/t/+/1", subscription_qos_}}});
}

void ModelDevice::on_publish(const mq::Publish& publish) {
    if (publish.duplicate) world_.time.mark("deliveries repeated");
    if (publish.qos == mq::QoS::at_least_once) socket_->send(mq::Puback{publish.id});
    if (publish.qos == mq::QoS::exactly_once) {
        socket_->send(mq::Pubrec{publish.id});
        unfinished_.insert(publish.id);
        require(version_ == mq::Version::v311 || unfinished_.size() <= receive_maximum_, "the Receive Maximum holds");
        if (!held_ids_.insert(publish.id).second) return world_.time.mark("repeats recognized by their id");
    }
    const std::string topic(publish.topic);
    const std::uint64_t number = std::stoull(std::string(as_text(publish.payload)));
    const std::string what = name_ + " gets " + topic + " " + std::to_string(number);
    world_.time.note(what);
    std::set<std::uint64_t>& numbers = received_[topic];
    const bool is_new = numbers.insert(number).second;
    if (number > streams_[topic].sent) violated(what + ", which nobody has sent");
    if (!is_new && publish.qos != mq::QoS::at_least_once) violated(what + " twice");
    // A late copy of an older QoS 1 message is new to a device that subscribed in between. QoS 0 may be late too.
    const bool is_promised = subscribed_after_ && number > (*subscribed_after_)[topic] && !topic.ends_with('0');
    if (is_new && is_promised && (role_ == Role::subscriber || demands_order_) && number != *numbers.rbegin())
        violated(what + " out of order");
    // Whoever repeats a message also repeats those behind it. A late copy stands alone.
    const std::uint64_t last = std::exchange(last_numbers_[topic], number);
    if (is_promised && role_ == Role::subscriber && topic.ends_with('1') && last > (*subscribed_after_)[topic] &&
        number > last + 1)
        violated(what + " behind a late copy of " + std::to_string(last));
    world_.time.mark(role_ == Role::subscriber ? "deliveries" : "shared deliveries");
}

}  // namespace sedge::sim
