// A topic loses its last records, and gives their offsets to new ones.
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

// One topic lies on one node, which gets an old disk. The sessions have three replicas.
class ForgetfulWorld : public MqttWorld {
  public:
    explicit ForgetfulWorld(std::string_view topic = "mqtt") : MqttWorld(1, 3), topic_(topic) {
        const gateway::Reply created = ask(CreateTopicRequest{topic, 1, 1, {}});
        holder_ = std::stoul(std::get<TopicResponse>(created.body).topic.partitions.at(0).replicas.at(0).substr(1)) - 1;
    }

    std::size_t other_node() const { return (holder_ + 1) % 3; }
    Texts publish(const std::string& prefix, std::size_t count) {
        Texts payloads;
        while (payloads.size() < count)
            produce_natively(*this, topic_, "t/a", payloads.emplace_back(prefix + std::to_string(payloads.size())));
        return payloads;
    }
    void save_disk() {
        pass(2'000);
        saved_ = site.node(holder_).backup();
    }
    void return_to_saved_disk() {
        end(holder_, true);
        site.node(holder_).put_back(saved_.value_or(MeshBackup()));
        site.start(holder_);
        pass(15'000);
    }

  private:
    const std::string topic_;
    std::size_t holder_ = 0;
    std::optional<MeshBackup> saved_;
};

}  // namespace

TEST_CASE("an absent session gets all records that have replaced lost ones", "[history]") {
    const std::string filter = GENERATE("t/#", "$share/g/t/#");
    const bool has_got_any = GENERATE(false, true);
    const std::size_t new_records = GENERATE(3U, 12U);
    CAPTURE(filter, has_got_any, new_records);
    ForgetfulWorld world;
    world.publish("kept ", 2);
    world.save_disk();
    if (!has_got_any) world.publish("lost ", 8);
    {
        ScriptedClient device(world, lasting_connect("d"), world.other_node());
        device.subscribe({filter, kQos1});
        if (has_got_any) REQUIRE(device.take(world.publish("lost ", 8).size()).size() == 8);
        device.disconnect();
    }
    world.pass(3'000);
    world.return_to_saved_disk();
    const Texts expected = world.publish("new ", new_records);
    CHECK(ScriptedClient(world, lasting_connect("d"), world.other_node()).take(new_records) == expected);
}

TEST_CASE("a cursor beyond a lost end has not passed a later seam", "[history]") {
    const std::string filter = GENERATE("t/#", "$share/g/t/#");
    ForgetfulWorld world;
    world.publish("kept ", 2);
    world.save_disk();
    {
        ScriptedClient device(world, lasting_connect("d"), world.other_node());
        device.subscribe({filter, kQos1});
        REQUIRE(device.take(world.publish("lost ", 8).size()).size() == 8);
        device.disconnect();
    }
    world.pass(3'000);
    world.return_to_saved_disk();
    ScriptedClient publisher(world, lasting_connect("p"), world.other_node());
    publisher.publish("t/a", "before");
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    world.pass(3'000);
    publisher.publish("t/a", "after");
    world.around.response_delay_us = [](std::size_t, const RequestBody& body) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&body);
        return fetch != nullptr && fetch->topic == "mqtt" ? 200'000 : 0;
    };
    CHECK(ScriptedClient(world, lasting_connect("d"), world.other_node()).take(2) == Texts{"before", "after"});
}

TEST_CASE("a subscriber that has never read a topic gets the records that replace lost ones below a seam",
          "[history]") {
    const std::string filter = GENERATE("t/#", "$share/g/t/#");
    const std::size_t new_records = GENERATE(3U, 12U);
    CAPTURE(filter, new_records);
    ForgetfulWorld world("moved");
    world.publish("foreign ", 2);
    world.save_disk();
    world.publish("lost ", 8);
    {
        ScriptedClient device(world, lasting_connect("d"), world.other_node());
        device.subscribe({filter, kQos1});
        device.disconnect();
    }
    world.pass(3'000);
    ScriptedClient publisher(world, lasting_connect("p"), world.other_node());
    publisher.publish("t/a", "before");
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    world.pass(3'000);
    world.return_to_saved_disk();
    Texts expected = world.publish("new ", new_records);
    expected.insert(expected.begin(), "before");
    world.around.response_delay_us = [](std::size_t, const RequestBody& body) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&body);
        return fetch != nullptr && fetch->topic == "mqtt" ? 200'000 : 0;
    };
    CHECK(ScriptedClient(world, lasting_connect("d"), world.other_node()).take(expected.size()) == expected);
}

TEST_CASE("a connected subscriber gets them too, if its node hears of the loss only afterwards", "[history]") {
    ForgetfulWorld world;
    ScriptedClient device(world, lasting_connect("d"), world.other_node());
    device.subscribe({"t/#", kQos1});
    REQUIRE(device.take(world.publish("kept ", 2).size()).size() == 2);
    world.save_disk();
    REQUIRE(device.take(world.publish("lost ", 8).size()).size() == 8);
    const std::uint64_t deaf_until_us = world.time.clock.now_us() + 40'000'000;
    world.around.response_delay_us = [&](std::size_t, const RequestBody& request) -> std::uint64_t {
        const auto* fetch = std::get_if<FetchRequest>(&request);
        if (fetch == nullptr || fetch->topic != "mqtt") return 0;
        return deaf_until_us - std::min(deaf_until_us, world.time.clock.now_us());
    };
    world.pass(11'000);
    world.return_to_saved_disk();
    const Texts expected = world.publish("new ", 12);
    CHECK(device.take(12) == expected);
}

TEST_CASE("a replaced leader's short log does not let a subscriber cross a seam", "[history]") {
    MqttWorld world(1, 3);
    const gateway::Reply created = world.ask(CreateTopicRequest{"mqtt", 1, 3, {}});
    const FetchResponse short_log{Offset{0}, Offset{1}, Offset{1}, {}, std::get<TopicResponse>(created.body).topic.id};
    const auto asks_replaced_leader = [](std::size_t node, const RequestBody& body) {
        const auto* fetch = std::get_if<FetchRequest>(&body);
        return node == 0 && fetch != nullptr && fetch->topic == "mqtt" && fetch->offset == Offset{1};
    };
    world.around.response_delay_us = [&](std::size_t node, const RequestBody& body) -> std::uint64_t {
        return asks_replaced_leader(node, body) ? 200'000 : 0;
    };
    world.around.scripted_response = [&](std::size_t node, const RequestBody& body) {
        return asks_replaced_leader(node, body) ? std::optional<ResponseBody>(short_log) : std::nullopt;
    };
    ScriptedClient subscriber(world, lasting_connect("s"), 0), publisher(world, lasting_connect("p"), 1);
    subscriber.subscribe({"t/#", kQos1});
    publisher.publish("t/a", "1");
    REQUIRE(subscriber.take(1) == Texts{"1"});
    publisher.publish("t/a", "2");
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    world.pass(3'000);
    publisher.publish("t/a", "3");
    world.pass(3'000);
    world.around.scripted_response = {};
    CHECK(subscriber.take(2) == Texts{"2", "3"});
}

TEST_CASE("a subscriber crosses a seam whose last records are lost and not replaced", "[history]") {
    ForgetfulWorld world;
    ScriptedClient(world, lasting_connect("d"), world.other_node()).subscribe({"t/#", kQos1});
    world.pass(3'000);
    world.publish("kept ", 1);
    world.save_disk();
    world.publish("lost ", 8);
    ScriptedClient publisher(world, lasting_connect("p"), world.other_node());
    REQUIRE(world.ask(AddMqttRuleRequest{"t/#", "moved"}).error() == nullptr);
    world.pass(3'000);
    publisher.publish("t/a", "moved");
    world.return_to_saved_disk();
    CHECK(ScriptedClient(world, lasting_connect("d"), world.other_node()).take(2) == Texts{"kept 0", "moved"});
}

}  // namespace sedge::sim
