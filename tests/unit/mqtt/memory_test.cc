// While memory is short, clients wait in turn. Only one that makes no progress is disconnected.
#include <algorithm>
#include <list>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "node/io/quota/memory_pool.h"
#include "tests/unit/mqtt/scripted_client.h"

namespace sedge::sim {
namespace {

constexpr std::size_t kPictureBytes = 300'000;

struct SmallNode {
    node::MemoryPool pool{8U << 20U};
    node::PortMemory share{pool};
    MqttWorld world{4, 1, {.memory = &share}};  // this seed gives the node segments that hold a large message
    std::list<ScriptedClient> clients;

    std::string picture(std::size_t number) const { return std::to_string(number) + std::string(kPictureBytes, 'x'); }
    Buffer upload(std::size_t number) const {
        Buffer packet;
        mq::encode(packet, mq::Version::v5, mq::Publish{"a", as_bytes(picture(number)), kQos1, false, false, 1});
        return packet;
    }
    ScriptedClient& add_subscriber(const std::string& filter, bool reads) {
        ScriptedClient& client = clients.emplace_back(world, clean_connect(""));
        client.subscribe({filter});
        client.socket->set_reading(reads);
        return client;
    }
};

void send_in_pieces(ScriptedClient& client, ByteView bytes) {
    constexpr std::size_t kPieceBytes = 8'192;
    for (; !bytes.empty(); bytes = bytes.subspan(std::min(kPieceBytes, bytes.size())))
        client.socket->send_bytes(Buffer(std::from_range, bytes.first(std::min(kPieceBytes, bytes.size()))));
}

TEST_CASE("large uploads take turns", "[memory]") {
    SmallNode node;
    for (int count = 0; count < 60; ++count) node.clients.emplace_back(node.world, clean_connect(""));
    for (ScriptedClient& each : node.clients) send_in_pieces(each, ByteView(node.upload(1)).first(kPictureBytes / 2));
    node.world.pass(mq::kStalledMs / 2);
    for (ScriptedClient& each : node.clients) send_in_pieces(each, ByteView(node.upload(1)).subspan(kPictureBytes / 2));
    std::size_t peak_bytes = 0;
    CHECK(node.world.until([&] {
        peak_bytes = std::max(peak_bytes, node.share.used_bytes());
        return std::ranges::all_of(node.clients, [](const ScriptedClient& each) { return each.responses.contains(1); });
    }));
    CHECK(peak_bytes < node.share.limit_bytes());
    CHECK(node.pool.disconnects == 0);
}

TEST_CASE("a client that stops within a packet is disconnected only when others wait", "[memory]") {
    SmallNode node;
    const auto add_stalled = [&node](int count) {
        for (; count > 0; --count) {
            send_in_pieces(node.clients.emplace_back(node.world, clean_connect("")),
                           ByteView(node.upload(1)).first(kPictureBytes));
        }
    };
    add_stalled(2);
    node.world.pass(2 * mq::kStalledMs);
    CHECK(node.pool.disconnects == 0);
    add_stalled(8);
    ScriptedClient camera(node.world, clean_connect("camera")), sensor(node.world, clean_connect("sensor"));
    node.world.pass(1'000);
    send_in_pieces(camera, node.upload(2));
    Buffer medium;
    mq::encode(medium, mq::Version::v5, mq::Publish{"a", Buffer(40'000), kQos1, false, false, 1});
    send_in_pieces(sensor, medium);
    CHECK(node.world.until([&] { return sensor.responses.contains(1); }, 1'000));
    CHECK(node.world.until([&] { return camera.responses.contains(1); }, 4 * mq::kStalledMs));
    CHECK(node.clients.front().closed_for == mq::Reason::quota_exceeded);
    CHECK(node.pool.disconnects >= 2);
}

TEST_CASE("a large message for many slow subscribers is in memory once", "[memory]") {
    SmallNode node;
    ScriptedClient& panel = node.add_subscriber("alarm", true);
    for (int count = 0; count < 100; ++count) node.add_subscriber("firmware", false);
    REQUIRE(panel.publish("firmware", node.picture(1)) == mq::Reason::success);
    panel.publish("alarm", "1");
    CHECK(panel.take(1) == Texts{"1"});
    node.world.pass(2 * mq::kStalledMs);
    CHECK(counters_of(node.world).buffered_bytes < 2 * kPictureBytes);
    for (ScriptedClient& each : node.clients) each.socket->set_reading(true);
    node.world.pass(100);
    CHECK(std::ranges::all_of(node.clients, [](const ScriptedClient& each) { return each.messages.size() == 1; }));
    CHECK(counters_of(node.world).buffered_bytes == 0);
}

TEST_CASE("different large messages leave in turns, and small ones pass them", "[memory]") {
    const bool do_they_read_again = GENERATE(true, false);
    SmallNode node;
    ScriptedClient panel(node.world, clean_connect("panel"));
    panel.subscribe({"alarm"});
    constexpr std::size_t kDevices = 10;
    for (std::size_t each = 0; each < kDevices; ++each) node.add_subscriber(std::to_string(each), each + 1 == kDevices);
    for (std::size_t each = 0; each < kDevices; ++each) panel.publish(std::to_string(each), node.picture(each));
    panel.publish("alarm", "1");
    CHECK(panel.take(1) == Texts{"1"});
    CHECK(counters_of(node.world).buffered_bytes < node.share.limit_bytes() / 2);
    ScriptedClient& last = node.clients.back();
    CHECK(last.messages.empty());

    for (ScriptedClient& each : node.clients) each.socket->set_reading(do_they_read_again || &each == &last);
    REQUIRE(node.world.until([&] { return !last.messages.empty(); }, do_they_read_again ? 1'000 : 2 * mq::kStalledMs));
    const bool is_its_own = last.messages.front().payload == node.picture(kDevices - 1);
    CHECK(is_its_own);
    CHECK((node.pool.disconnects == 0) == do_they_read_again);
}

TEST_CASE("large and small messages of QoS 2 keep their order behind the session's write", "[memory]") {
    SmallNode node;
    ScriptedClient publisher(node.world, clean_connect("p"));
    const Texts sent{std::string(40'000, 'a'), "b", std::string(50'000, 'c'), std::string(50'000, 'c'), "d"};
    ScriptedClient(node.world, lasting_connect("s")).subscribe({"t", kQos2});
    for (const std::string& each : sent) publisher.publish("t", each, kQos2);
    const bool has_all = ScriptedClient(node.world, lasting_connect("s")).take(sent.size()) == sent;
    CHECK(has_all);
}

}  // namespace
}  // namespace sedge::sim
