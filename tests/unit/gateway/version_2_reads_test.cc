// The gateways on logs with transactions and compaction.
#include "schema/batch/batch_assembly.h"
#include "tests/unit/gateway/bridged_mesh.h"

namespace sedge::gateway {
namespace {

void append_at(BridgedMesh& world, Offset offset, const Buffer& batch) {
    ProduceRequest request;
    request.topic = kTopic;
    request.partition = PartitionIndex{0};
    request.at_offset = offset;
    REQUIRE(world.until([&] { return node::MeshShell::error(world.mesh.ask(0, request, batch)) == ErrorCode::ok; }));
}

TEST_CASE("PUSH passes offsets without records, commits behind them, and sends no aborted record",
          "[version_2_reads]") {
    BridgedMesh world(1);
    world.create_topic(1);
    BatchBuilder builder(Codec::snappy);
    builder.skip(2);
    builder.add(1'000, std::nullopt, as_bytes("first"));
    builder.skip(3);
    builder.add(1'000, std::nullopt, as_bytes("second"));
    append_at(world, Offset{0}, builder.finish());
    append_at(world, Offset{7}, make_hole({}, 5, {}));
    auto& push = world.add(SocketKind::push);
    const PeerId peer = push.socket.connect();
    const auto has_committed = [&](std::uint64_t offset) {
        return world.until([&] { return push.socket.deliver(peer), world.committed() == offset; }, 5'000);
    };
    REQUIRE(has_committed(12));

    append_at(world, Offset{12}, make_hole({}, 1, {}));
    REQUIRE(has_committed(13));

    // The coordinator does not know this producer, and has its transaction aborted.
    builder.set_producer(ProducerId{7}, 0, 0);
    builder.set_transactional();
    builder.add(1'000, std::nullopt, as_bytes("aborted"));
    append_at(world, Offset{13}, builder.finish());
    REQUIRE(has_committed(15));
    CHECK(push.socket.delivered == std::vector<Frames>{{"first"}, {"second"}});
    CHECK(push.bridge->status().discontinuities.count == 0);
}

TEST_CASE("a message without a key does not stall the input of a compacted topic", "[version_2_reads]") {
    BridgedMesh world(1);
    world.create_topic(1);
    const AlterTopicRequest compact{kTopic, {{"cleanup", "compact"}}};
    REQUIRE(world.until([&] { return std::holds_alternative<TopicResponse>(world.ask(compact)); }));
    auto& pull = world.add(SocketKind::pull);
    for (const Frames& each : {Frames{"a", "1"}, Frames{"no key"}, Frames{"b", "2"}}) pull.socket.offer(each);
    REQUIRE(world.until([&] { return pull.bridge->status().records == 2; }, 5'000));
    pull.socket.offer({"alone"});
    REQUIRE(world.until([&] { return pull.bridge->status().malformed.count == 2; }, 5'000));
    CHECK(world.stored() == std::vector<std::vector<Frames>>{{{"a", "1"}, {"b", "2"}}});
    CHECK(pull.bridge->status().pending_records == 0);
}

}  // namespace
}  // namespace sedge::gateway
