// Any steps of four MQTT clients against the real engine on a simulated node: well-formed packets in any order, raw
// bytes, restarts, and arbitrary records in the topics that the engine reads. The engine must send only well-formed
// packets, and in the end hold no connection and no bytes.
#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/mqtt/session_record.h"
#include "schema/record_batch.h"
#include "tests/fuzz/fuzz_input.h"
#include "tests/sim/mqtt/mqtt_world.h"
#include "tests/sim/violation.h"

using namespace sedge;
using namespace sedge::sim;

namespace {

constexpr std::array<std::string_view, 4> kNames = {"a", "a/b", "r/1", "$x"};
constexpr std::array<std::string_view, 8> kFilters = {"a", "a/#", "+/b", "#", "r/+", "$share/g/#", "$share/g/a", "a#"};
constexpr std::array<std::string_view, 4> kIds = {"", "x", "y", "x"};
constexpr int kMaxSteps = 300;

class FuzzedClients {
  public:
    explicit FuzzedClients(ByteView input)
        : input_(input),
          world_(1, 1, {.rules = {{"r/#", "ruled"}}, .max_packet_bytes = 2048, .partitions = 2, .max_sessions = 6}) {}

    void run() {
        for (int count = 0; count < kMaxSteps && !input_.empty(); ++count) step();
        for (const auto& socket : sockets_) {
            if (socket) socket->close();
        }
        world_.pass(100);
        world_.host(0)->post([](mq::MqttBroker& broker) { broker.stop(); });
        fuzz_require(world_.until([&] { return world_.host(0)->broker().is_stopped(); }, 60'000), "the engine stops");
        const mq::MqttCounters counters = world_.host(0)->broker().counters();
        fuzz_require(counters.connections == 0 && counters.buffered_bytes == 0, "nothing is left");
    }

  private:
    ByteView take(std::size_t size) {
        const ByteView taken = input_.first(std::min(size, input_.size()));
        input_ = input_.subspan(taken.size());
        return taken;
    }
    std::uint8_t below(unsigned limit) {
        const ByteView taken = take(1);
        return static_cast<std::uint8_t>(taken.empty() ? 0 : std::to_integer<unsigned>(taken[0]) % limit);
    }
    bool flag() { return below(2) == 1; }
    mq::QoS qos() { return static_cast<mq::QoS>(below(3)); }
    mq::PacketId id() { return static_cast<mq::PacketId>(1 + below(4)); }

    void step() {
        const std::uint8_t choice = below(64);
        std::shared_ptr<MqttSocket>& socket = sockets_[choice % 4];
        if (!socket || !socket->is_open()) return connect(socket);
        switch (choice / 4) {
            case 0:
            case 1: return publish(*socket);
            case 2:
            case 3:
                return socket->send(mq::Subscribe{
                    id(),
                    {{kFilters[below(8)], qos(), below(8) == 0, flag(), static_cast<mq::RetainHandling>(below(3))}}});
            case 4: return socket->send(mq::Unsubscribe{id(), {kFilters[below(8)]}});
            case 5: return flag() ? socket->send(mq::Puback{id()}) : socket->send(mq::Pubrec{id()});
            case 6: return flag() ? socket->send(mq::Pubrel{id()}) : socket->send(mq::Pubcomp{id()});
            case 7: return flag() ? socket->close() : socket->send(mq::Disconnect{});
            case 8: {
                const ByteView bytes = take(below(255));
                return bytes.empty() ? socket->set_reading(flag()) : socket->send_bytes({bytes.begin(), bytes.end()});
            }
            case 9: return write_record();
            case 10: return change_mesh();
            default: return world_.pass(std::uint64_t{1} << below(11));
        }
    }

    void connect(std::shared_ptr<MqttSocket>& socket) {
        mq::Connect packet{flag() ? mq::Version::v5 : mq::Version::v311, kIds[below(4)], flag(), below(3)};
        if (below(4) == 0) packet.user_name = "ann";
        if (flag()) packet.will = mq::Will{kNames[below(4)], take(below(3)), qos(), flag(), {.will_delay_s = below(2)}};
        packet.properties.session_expiry_s = below(4);
        packet.properties.receive_maximum = id();
        if (below(4) == 0) packet.properties.maximum_packet_size = 30;
        socket = world_.host(0)->dial(packet.version);
        socket->send(packet);
    }

    void publish(MqttSocket& socket) {
        mq::Publish packet{kNames[below(4)], take(below(24)), qos(), flag()};
        if (packet.qos != mq::QoS::at_most_once) packet.id = id();
        if (below(4) == 0) packet.properties.message_expiry_s = below(2);
        if (below(8) == 0) packet.properties.topic_alias = id();
        socket.send(packet);
    }

    void write_record() {
        constexpr std::array<std::string_view, 4> kTopics = {mq::kSessionsTopic, mq::kRetainedTopic, "mqtt", "ruled"};
        constexpr std::array<std::string_view, 4> kKeys = {"c/x@0@1", "s/0/$share/g/#@0@1", "a", "+"};
        constexpr std::array<std::string_view, 4> kHeaders = {"mqtt.qos", "mqtt.response_topic", "mqtt.user.", "h"};
        const ProduceRequest request{kTopics[below(4)], PartitionIndex{}, Acks::all, false, {}, {}, {}, {}, {}};
        const ByteView key = as_bytes(kKeys[below(4)]), value = take(below(255));
        if (const auto state = mq::decode_session_state(value)) {
            fuzz_require(mq::decode_session_state(mq::encode_session("n", 1, {}, &*state)) == state,
                         "a state survives");
        }
        BatchBuilder builder;
        builder.add(world_.time.clock.wall_ms(), key, value, {{kHeaders[below(4)], take(below(4))}});
        world_.ask(request, builder.finish());
    }

    void change_mesh() {
        const std::uint8_t choice = below(8);
        if (choice == 0) {
            world_.end(0, false);
            world_.site.start(0);
        } else if (choice == 1) {
            world_.ask(DeleteTopicRequest{flag() ? "ruled" : mq::kRetainedTopic});
        } else {
            world_.around.users["ann"] = {
                {static_cast<Operation>(below(3)), ResourceKind::topic, flag() ? "*" : "mqtt"}};
            world_.on_access_changed();
        }
    }

    ByteView input_;
    MqttWorld world_;
    std::array<std::shared_ptr<MqttSocket>, 4> sockets_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    try {
        FuzzedClients(fuzz_bytes(data, size)).run();
    } catch (const Violation& found) {
        fuzz_require(false, found.what.c_str());
    }
    return 0;
}
