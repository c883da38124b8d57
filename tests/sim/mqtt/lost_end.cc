#include "tests/sim/mqtt/lost_end.h"

#include <algorithm>

#include "tests/sim/mqtt/model_program.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

class LostEnd {
  public:
    explicit LostEnd(MqttWorld& world) : world_(world), random_(world.time.random.fork()) {}
    ~LostEnd() {
        for (const auto& socket : sockets_) socket->vanish();
    }
    LostEnd(const LostEnd&) = delete;
    LostEnd& operator=(const LostEnd&) = delete;

    void play();

  private:
    using Texts = std::vector<std::string>;

    std::size_t running_node();
    std::shared_ptr<MqttSocket> connect(std::string_view id, Texts& got);
    void request(MqttSocket& socket, const mq::Packet& packet);
    void come_or_go();
    Texts publish(const std::string& prefix);
    void return_to_old_disk(std::size_t holder);
    void recover_from(std::size_t stale, std::size_t holder);

    MqttWorld& world_;
    Random random_;
    std::string topic_ = "lossy";
    std::vector<std::shared_ptr<MqttSocket>> sockets_;
    std::shared_ptr<MqttSocket> subscriber_;
    Texts got_, retained_;
    bool has_response_ = false;
};

std::size_t LostEnd::running_node() {
    for (;;) {
        const auto node = static_cast<std::size_t>(random_.below(world_.site.size()));
        if (world_.host(node) != nullptr) return node;
    }
}

std::shared_ptr<MqttSocket> LostEnd::connect(std::string_view id, Texts& got) {
    MqttSocket& socket = *sockets_.emplace_back(world_.host(running_node())->dial(mq::Version::v5));
    socket.on_packet = [this, &socket, &got](const mq::Packet& packet) {
        const auto* publish = std::get_if<mq::Publish>(&packet);
        has_response_ = has_response_ || (publish == nullptr && !std::holds_alternative<mq::Disconnect>(packet));
        if (publish == nullptr) return;
        socket.send(mq::Puback{publish->id});
        const std::string payload(as_text(publish->payload));
        if (std::ranges::count(got, payload) == 0) got.push_back(payload);
    };
    mq::Connect packet{mq::Version::v5, id, id.empty()};
    if (!id.empty()) packet.properties.session_expiry_s = 3600;
    request(socket, packet);
    return sockets_.back();
}

void LostEnd::request(MqttSocket& socket, const mq::Packet& packet) {
    has_response_ = false;
    socket.send(packet);
    require(world_.until([this] { return has_response_; }), "a mesh that has lost records serves its clients");
}

void LostEnd::come_or_go() {
    if (random_.one_in(2)) return;
    subscriber_->close();
    if (random_.one_in(2)) subscriber_ = connect("patient", got_);
}

LostEnd::Texts LostEnd::publish(const std::string& prefix) {
    come_or_go();
    Texts payloads;
    const auto publisher = connect({}, retained_);
    for (const std::uint64_t count = random_.between(1, 8); payloads.size() < count;) {
        const std::string& payload = payloads.emplace_back(prefix + std::to_string(payloads.size()));
        if (payloads.size() == 1 || random_.one_in(2)) {
            request(*publisher, mq::Publish{"l/a", as_bytes(payload), mq::QoS::at_least_once, true, false, 1});
        } else {
            require(world_.ask(retained_record(topic_, "l/a", payload)).error() == nullptr, "a record is stored");
        }
    }
    publisher->close();
    world_.pass(random_.magnitude(10, 4'000));
    return payloads;
}

void LostEnd::return_to_old_disk(std::size_t holder) {
    world_.pass(2'000);
    const MeshBackup saved = world_.site.node(holder).backup();
    for (std::uint64_t restarts = random_.below(3); restarts > 0; --restarts) {  // in epochs that the copy lacks
        world_.end(holder, false);
        world_.site.start(holder);
        world_.pass(10'000);
    }
    publish("lost ");
    world_.pass(2'000);  // the peers hear how far the disk has come
    world_.end(holder, false);
    random_.one_in(3) ? world_.site.node(holder).wipe() : world_.site.node(holder).put_back(saved);
    world_.site.start(holder);
    world_.time.mark("old disks");
}

void LostEnd::recover_from(std::size_t stale, std::size_t holder) {
    world_.end(stale, false);
    world_.pass(5'000);
    publish("lost ");
    world_.end(holder, false);
    world_.site.start(stale);
    world_.pass(10'000);
    const Status status = world_.ask(RecoverTopicRequest{"lossy", {}, true}).status();
    if (!status.ok()) violated("a topic is not recovered: " + status.message);
    world_.site.start(holder);
    world_.time.mark("topics recovered");
}

void LostEnd::play() {
    const auto replicas = static_cast<std::uint32_t>(random_.between(1, 2));
    const gateway::Reply created = world_.ask(CreateTopicRequest{topic_, 1, replicas, {{"min_insync", "1"}}});
    require(created.error() == nullptr && world_.ask(AddMqttRuleRequest{"l/#", topic_}).error() == nullptr,
            "a rule is added");
    std::vector<std::size_t> nodes;
    for (const std::string& name : std::get<TopicResponse>(created.body).topic.partitions.at(0).replicas)
        nodes.push_back(std::stoul(name.substr(1)) - 1);
    world_.pass(3'000);
    const mq::Subscribe subscribe{1, {{"l/#", mq::QoS::at_least_once}}};
    subscriber_ = connect("patient", got_);
    request(*subscriber_, subscribe);
    publish("kept ");
    replicas == 1 ? return_to_old_disk(nodes.at(0)) : recover_from(nodes.at(0), nodes.at(1));
    world_.pass(10'000);
    Texts expected = publish("new ");
    if (random_.one_in(2)) {
        topic_ = "sound";
        require(world_.ask(AddMqttRuleRequest{"l/#", topic_}).error() == nullptr, "a rule is replaced");
        world_.pass(3'000);
        for (std::string& each : publish("new, moved ")) expected.push_back(std::move(each));
    }
    if (!subscriber_->is_open()) subscriber_ = connect("patient", got_);
    request(*connect({}, retained_), subscribe);
    world_.until([&] { return !got_.empty() && got_.back() == expected.back() && !retained_.empty(); });
    std::erase_if(got_, [](const std::string& each) { return !each.starts_with("new"); });
    require(got_ == expected, "a subscriber gets the records that replace lost ones, in order");
    require(retained_ == Texts{expected.back()}, "a record that replaces lost ones is retained");
}

}  // namespace

void play_lost_end(MqttWorld& world) { LostEnd(world).play(); }

}  // namespace sedge::sim
