#include <algorithm>

#include "node/gateway/plain_sockets/pub_bridge.h"
#include "node/gateway/plain_sockets/push_bridge.h"
#include "tests/unit/gateway/bridged_mesh.h"

namespace sedge::gateway {
namespace {

// The values that `peer` gets within a second.
Frames take_values(BridgedMesh& world, BridgedMesh::Gateway& gateway, PeerId peer) {
    for (int ms = 0; ms < 1'000; ++ms) {
        world.step();
        gateway.socket.deliver(peer);
    }
    Frames values;
    for (const Frames& message : std::exchange(gateway.socket.delivered, {})) values.push_back(message.back());
    return values;
}

constexpr StallTimeouts kShortTimeouts{1'500, 4'000};

BridgedMesh::Gateway& add_impatient_push(BridgedMesh& world) {
    auto& push = world.add(SocketKind::push);
    const GroupMembership::Options group{"g", "member", std::string(kTopic)};
    push.bridge = std::make_unique<PushBridge>(push.channel, push.socket, group, StartAt::beginning, kShortTimeouts);
    return push;
}

TEST_CASE("PUB starts at the end, and at the beginning of a topic that is created later", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(2);
    world.produce("k", "old");
    auto& pub = world.add(SocketKind::pub);
    const PeerId subscriber = pub.socket.connect();
    CHECK(take_values(world, pub, subscriber).empty());
    world.produce("k", "new");
    CHECK(take_values(world, pub, subscriber) == Frames{"new"});
    world.delete_topic();
    world.create_topic(5);
    for (const char* value : {"a", "b", "c"}) world.produce("k", value);
    CHECK(take_values(world, pub, subscriber) == Frames{"a", "b", "c"});
}

TEST_CASE("a subscriber that pauses delays no other, and gets the burst from the log", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1);
    auto& pub = world.add(SocketKind::pub);
    const PeerId stalled = pub.socket.connect();
    const PeerId fast = pub.socket.connect();
    world.pass(50);
    Frames sent;
    for (std::size_t i = 1; i <= 40; ++i) {
        world.produce("k", sent.emplace_back(std::to_string(i) + std::string(512U << 10, 'x')));
        REQUIRE(world.until([&] { return pub.socket.deliver(fast), pub.socket.delivered.size() == i; }, 10));
    }
    CHECK(pub.socket.queued_bytes(stalled) < PubBridge::kMaxQueuedBytes);
    pub.socket.delivered.clear();
    const bool has_all = take_values(world, pub, stalled) == sent;
    CHECK(has_all);
    CHECK(pub.bridge->status().overflowed.count == 0);
}

TEST_CASE("a subscriber that stays behind misses messages, and gets new ones again", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1);
    auto& pub = world.add(SocketKind::pub);
    const PeerId stalled = pub.socket.connect();
    const PeerId fast = pub.socket.connect();
    world.pass(50);
    for (std::size_t i = 0; i < 2 * SubscriberBacklog::kMaxRecords; ++i) {
        world.produce("k", std::string(17U << 10, 'x'));
        pub.socket.take(fast);
        world.step();
    }
    CHECK(pub.bridge->status().overflowed.count >= SubscriberBacklog::kMaxRecords);
    take_values(world, pub, stalled);
    world.produce("k", "new");
    CHECK(take_values(world, pub, stalled) == Frames{"new"});
}

TEST_CASE("many subscribers that never read cost one that pauses no message", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1);
    auto& pub = world.add(SocketKind::pub);
    for (std::size_t i = 0; i < 100; ++i) pub.socket.connect();
    const PeerId reader = pub.socket.connect(), fast = pub.socket.connect();
    world.pass(50);
    std::size_t fast_messages = 0;
    for (int burst = 0; burst < 3; ++burst) {
        for (int i = 0; i < 6; ++i) {
            world.produce("k", std::string(512U << 10, 'x'));
            world.pass(10);
            fast_messages += pub.socket.take(fast).size();
        }
        CHECK(take_values(world, pub, reader).size() == 6);
    }
    CHECK(fast_messages + take_values(world, pub, fast).size() == 18);
    CHECK(pub.bridge->status().overflowed.count == 0);
}

TEST_CASE("PUB reads more partitions than may wait at a node", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1'100);
    auto& pub = world.add(SocketKind::pub);
    const PeerId subscriber = pub.socket.connect();
    world.pass(1'500);
    for (int i = 0; i < 30; ++i) world.produce(std::to_string(i), "v");
    CHECK(take_values(world, pub, subscriber).size() == 30);
    CHECK(!pub.bridge->status().stall);
}

TEST_CASE("PUSH waits for a peer, and continues where its group has stopped", "[output_bridges]") {
    const bool starts_at_end = GENERATE(false, true);
    BridgedMesh world(1);
    world.create_topic(1);
    world.produce("k", "old");
    auto& push = world.add(SocketKind::push, 0, "g", starts_at_end);
    world.pass(1'000);
    const auto group = std::get<DescribeGroupResponse>(world.ask(DescribeGroupRequest{"g"}));
    CHECK(group.members.empty());
    CHECK(group.offsets.size() == 1);
    world.produce("k", "new");
    CHECK(take_values(world, push, push.socket.connect()) == (starts_at_end ? Frames{"new"} : Frames{"old", "new"}));

    world.produce("k", "undelivered");
    world.pass(100);
    world.stop(push);
    CHECK(world.committed() == 2);
    auto& next = world.add(SocketKind::push, 0, "g", starts_at_end);
    CHECK(take_values(world, next, next.socket.connect()) == Frames{"undelivered"});
}

TEST_CASE("PUSH gives another peer what a broken connection had not delivered", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1);
    for (const char* value : {"a", "b", "c", "d"}) world.produce("k", value);
    auto& push = world.add(SocketKind::push);
    const PeerId stalled = push.socket.connect();
    const PeerId working = push.socket.connect();
    CHECK(take_values(world, push, working) == Frames{"b", "d"});
    CHECK(world.committed() == 0);
    push.socket.disconnect(stalled);
    CHECK(take_values(world, push, working) == Frames{"a", "c"});
    CHECK(world.committed() == 4);
}

TEST_CASE("PUSH reports a stalled peer, and gives its records to an idle one", "[output_bridges]") {
    const bool resumes = GENERATE(false, true);
    BridgedMesh world(1);
    world.create_topic(1);
    for (const char* value : {"a", "b", "c", "d"}) world.produce("k", value);
    auto& push = add_impatient_push(world);
    const PeerId stalled = push.socket.connect();
    const PeerId working = push.socket.connect();
    CHECK(take_values(world, push, working) == Frames{"b", "d"});
    CHECK(push.bridge->status().stall);
    CHECK(take_values(world, push, working) == Frames{"a", "c"});
    CHECK(world.committed() == 4);
    CHECK(!push.bridge->status().stall);
    CHECK(push.bridge->status().stalled_peers.count == 1);

    for (const char* value : {"e", "f"}) world.produce("k", value);
    CHECK(take_values(world, push, working) == Frames{"e", "f"});
    if (resumes) {
        CHECK(take_values(world, push, stalled) == Frames{"a", "c"});
        for (const char* value : {"g", "h"}) world.produce("k", value);
        CHECK(take_values(world, push, stalled).size() == 1);
    } else {
        push.socket.disconnect(stalled);
        CHECK(take_values(world, push, working).empty());
    }
}

TEST_CASE("PUSH waits longer for a stalled peer while the others are busy", "[output_bridges]") {
    BridgedMesh world(1);
    world.create_topic(1);
    for (int i = 0; i < 20; ++i) world.produce("k", "v");
    auto& push = add_impatient_push(world);
    push.socket.connect();
    const PeerId slow = push.socket.connect();
    for (int second = 1; second <= 5; ++second) {
        world.pass(990);
        push.socket.deliver(slow, 1);
        world.step();
        CHECK(push.bridge->status().stalled_peers.count == (second == 5 ? 1U : 0U));
    }
    take_values(world, push, slow);
    CHECK(world.committed() == 20);
}

TEST_CASE("PUSH drops the offsets of a topic that is recreated during a rebalance", "[output_bridges]") {
    BridgedMesh world(3);
    world.create_topic(2);
    auto& first = world.add(SocketKind::push, 0);
    const PeerId worker = first.socket.connect();
    const auto produce = [&](int count, const char* value) {
        for (int i = 0; i < count; ++i) world.produce(std::to_string(i), value);
    };
    world.pass(3'000);
    produce(6, "old");
    REQUIRE(take_values(world, first, worker).size() == 6);
    produce(6, "undelivered");  // the handover waits for these
    auto& second = world.add(SocketKind::push, 1);
    const PeerId other = second.socket.connect();
    REQUIRE(world.until(
        [&] { return std::get<DescribeGroupResponse>(world.ask(DescribeGroupRequest{"g"})).members.size() == 2; }));
    world.pass(100);
    world.delete_topic();
    world.pass(100);
    Offset highest_fetched;
    world.on_request = [&](const RequestBody& request, Buffer&) {
        const auto* fetch = std::get_if<FetchRequest>(&request);
        if (fetch != nullptr) highest_fetched = std::max(highest_fetched, fetch->offset);
    };
    world.create_topic(2);
    world.pass(3'000);
    CHECK(highest_fetched.value == 0);

    produce(20, "new");
    CHECK(std::ranges::count(take_values(world, first, worker), "new") +
              std::ranges::count(take_values(world, second, other), "new") ==
          20);
    CHECK(world.committed() == 20);
}

TEST_CASE("PUSH follows a recreated topic from its beginning", "[output_bridges]") {
    const bool is_idle_meanwhile = GENERATE(false, true);
    BridgedMesh world(1);
    world.create_topic(1);
    auto& push = world.add(SocketKind::push, 0, "g", true);
    PeerId worker = push.socket.connect();
    world.pass(500);
    for (const char* value : {"a", "b"}) world.produce("k", value);
    CHECK(take_values(world, push, worker) == Frames{"a", "b"});
    if (is_idle_meanwhile) push.socket.disconnect(worker);
    world.pass(2 * IdleGrace::kIdleMs);
    world.delete_topic();
    world.create_topic(2);
    for (const char* value : {"c", "d", "e"}) world.produce("k", value);
    if (is_idle_meanwhile) worker = push.socket.connect();
    CHECK(take_values(world, push, worker) == Frames{"c", "d", "e"});
    CHECK(world.committed() == 3);
}

TEST_CASE("PUSH sockets in one group share the partitions of the nodes that have peers", "[output_bridges]") {
    BridgedMesh world(3);
    world.create_topic(4);
    auto& first = world.add(SocketKind::push, 0);
    auto& second = world.add(SocketKind::push, 1);
    const PeerId staying = first.socket.connect();
    const PeerId leaving = second.socket.connect();
    world.pass(3'000);
    for (int i = 0; i < 20; ++i) world.produce(std::to_string(i), std::to_string(i));
    const std::size_t of_first = take_values(world, first, staying).size();
    const std::size_t of_second = take_values(world, second, leaving).size();
    CHECK((of_first != 0 && of_second != 0 && of_first + of_second == 20));

    second.socket.disconnect(leaving);
    world.pass(IdleGrace::kIdleMs);
    for (int i = 0; i < 20; ++i) world.produce(std::to_string(i), "later");
    CHECK(take_values(world, first, staying) == Frames(20, "later"));
}

TEST_CASE("PUSH rereads the offsets that a truncated log has given to other records", "[output_bridges]") {
    const std::size_t new_records = GENERATE(1U, 5U);
    BridgedMesh world(1);
    world.create_topic(1);
    for (const char* value : {"a", "b"}) world.produce("k", value);
    const auto older_disk = world.mesh.copy_disk(0);
    for (const char* value : {"lost", "lost", "lost"}) world.produce("k", value);
    const Epoch epoch = std::get<TopicResponse>(world.ask(DescribeTopicRequest{kTopic})).topic.partitions[0].epoch;
    world.mesh.kill(0);
    world.mesh.put_back(0, older_disk);
    world.mesh.start(0);
    for (std::size_t i = 0; i < new_records; ++i) world.produce("k", "new");
    world.ask(CommitOffsetsRequest{"g", "", 0, {{kTopic, PartitionIndex{0}, Offset{5}, epoch}}});

    auto& push = world.add(SocketKind::push);
    CHECK(take_values(world, push, push.socket.connect()) == Frames(new_records, "new"));
    CHECK(push.bridge->status().discontinuities.count == 1);
    CHECK(world.committed() == 2 + new_records);
}

TEST_CASE("PUSH repeats nothing when an older disk lacks the last epoch that it has read", "[output_bridges]") {
    BridgedMesh world(3);
    world.pass(5'000);
    const auto created = std::get<TopicResponse>(world.ask(CreateTopicRequest{kTopic, 3, 1, {}}));
    const auto held =
        std::ranges::find(created.topic.partitions, std::vector<std::string>{"c"}, &PartitionInfo::replicas);
    const auto produce = [&](const char* value) {
        ProduceRequest request = node::plain_record(kTopic, value);
        request.partition = PartitionIndex{static_cast<std::uint32_t>(held - created.topic.partitions.begin())};
        world.pass(10'000);
        world.ask(request);
    };
    auto& push = world.add(SocketKind::push);
    const PeerId worker = push.socket.connect();
    produce("kept");
    world.mesh.kill(2);
    const auto older_disk = world.mesh.copy_disk(2);
    world.mesh.start(2);
    produce("lost");
    CHECK(take_values(world, push, worker) == Frames{"kept", "lost"});
    world.mesh.kill(2);
    world.mesh.put_back(2, older_disk);
    world.mesh.start(2);
    produce("new");
    CHECK(take_values(world, push, worker) == Frames{"new"});
}

}  // namespace
}  // namespace sedge::gateway
