#include "tests/sim/mqtt/model_newcomer.h"

namespace sedge::sim {

ModelNewcomer::ModelNewcomer(MqttWorld& world, const DeviceStreams& streams)
    : world_(world), streams_(streams), random_(world.time.random.fork()) {
    on_time();
}

void ModelNewcomer::leave() {
    wind_down();
    if (socket_) socket_->close();
}

std::string ModelNewcomer::state() const {
    if (!socket_) return {};
    return "a new subscriber lacks " +
           (owed_.empty() || !is_subscribed_ ? "its SUBACK" : "the retained " + owed_.begin()->first);
}

void ModelNewcomer::on_time() {
    world_.time.later(random_.magnitude(100'000, 1'500'000), [this] { on_time(); });
    if (socket_ && (host_.expired() || (is_subscribed_ && owed_.empty()))) socket_->close();
    if (socket_ && !socket_->is_open()) socket_.reset();
    if (!socket_ && !is_winding_down_) connect();
}

// During an outage it is granted only QoS 0, which promises nothing.
void ModelNewcomer::connect() {
    const auto node = static_cast<std::size_t>(random_.below(world_.site.size()));
    if (world_.host(node) == nullptr) return;
    world_.time.note("a new subscriber dials n" + std::to_string(node + 1));
    host_ = world_.host(node)->weak_from_this();
    socket_ = world_.host(node)->dial(mq::Version::v5);
    is_subscribed_ = false;
    last_.clear();
    for (const auto& [topic, stream] : streams_) {
        if (topic.starts_with("r/") && stream.acknowledged != 0) owed_[topic] = stream.acknowledged;
    }
    socket_->on_packet = [this](const mq::Packet& packet) {
        if (const auto* publish = std::get_if<mq::Publish>(&packet)) return on_publish(*publish);
        const auto* suback = std::get_if<mq::Suback>(&packet);
        if (suback == nullptr) return;
        is_subscribed_ = suback->reasons.front() == static_cast<mq::Reason>(mq::QoS::at_least_once);
        if (!is_subscribed_) socket_->close();
    };
    socket_->send(mq::Connect{});
    socket_->send(mq::Subscribe{1, {{"r/#", mq::QoS::at_least_once}}});
}

// Records from behind an open transaction may come before the retained message.
void ModelNewcomer::on_publish(const mq::Publish& publish) {
    socket_->send(mq::Puback{publish.id});
    const std::string topic(publish.topic);
    const std::uint64_t number = std::stoull(std::string(as_text(publish.payload)));
    const std::string what = "a new subscriber gets " + std::string(publish.retain ? "the retained " : "") + topic +
                             " " + std::to_string(number);
    world_.time.note(what);
    if (const auto owed = owed_.find(topic); owed != owed_.end() && number >= owed->second) owed_.erase(owed);
    if (publish.retain && owed_.contains(topic)) violated(what + ", although a later one was acknowledged");
    const bool may_be_repeated = topic.ends_with('1') && streams_.at(topic).repeated.contains(number);
    if (number < last_[topic] && !may_be_repeated) violated(what + " behind " + std::to_string(last_[topic]));
    last_[topic] = number;
    if (publish.retain) world_.time.mark("retained messages under faults");
}

}  // namespace sedge::sim
