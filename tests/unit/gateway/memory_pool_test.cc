// The plain sockets' part of the node's memory.
#include "node/io/quota/memory_pool.h"

#include <algorithm>

#include "tests/unit/gateway/bridged_mesh.h"

namespace sedge::gateway {
namespace {

struct CrowdedNode {
    node::MemoryPool pool{6U << 20U};
    node::PortMemory share{pool};
    BridgedMesh world{1};
    std::vector<std::pair<BridgedMesh::Gateway*, PeerId>> readers;
    std::size_t peak_bytes = 0;

    void add_readers(std::size_t count) {
        while (count-- > 0) {
            ZmqEntry entry;
            entry.socket = SocketKind::push;
            entry.group = "g" + std::to_string(readers.size());
            entry.output_memory = &share;
            BridgedMesh::Gateway& gateway = world.add(entry);
            readers.emplace_back(&gateway, gateway.socket.connect());
        }
    }
    // Only the readers from `first` on take their messages.
    bool all_get(const Frames& values, std::size_t first, std::uint64_t limit_ms) {
        const auto active = std::span(readers).subspan(first);
        const auto has_all = [&](const auto& each) {
            return std::ranges::equal(each.first->socket.delivered, values, {},
                                      [](const Frames& message) { return message.back(); });
        };
        return world.until(
            [&] {
                peak_bytes = std::max(peak_bytes, share.used_bytes());
                for (const auto& [gateway, peer] : active) gateway->socket.deliver(peer);
                return std::ranges::all_of(active, has_all);
            },
            limit_ms);
    }
};

TEST_CASE("waiters take their turns in order, and one that leaves its turn unused loses it", "[memory_pool]") {
    WaitingLine line;
    CHECK(line.is_turn_of(1, true, 0));
    for (const WaitingLine::Waiter each : {3U, 2U, 1U}) CHECK_FALSE(line.is_turn_of(each, false, 0));
    CHECK_FALSE(line.is_turn_of(2, true, 10'000));
    CHECK(line.is_turn_of(3, true, 10'001));
    line.leave(3);
    CHECK_FALSE(line.is_turn_of(1, true, 10'002));
    CHECK(line.is_turn_of(1, true, 10'002 + WaitingLine::kOfferMs));
}

TEST_CASE("a port leaves memory for the others, and can go on whatever they hold", "[memory_pool]") {
    node::MemoryPool pool{9'000};
    node::PortMemory first(pool), second(pool);
    first.set_used(first.limit_bytes());
    CHECK(first.limit_bytes() == 6'000);
    CHECK(second.limit_bytes() == 2'000);
    first.set_used(20'000);
    CHECK(second.limit_bytes() == 9'000 / 8);
}

TEST_CASE("stalled readers of small records hold up no other, and get everything later", "[memory_pool]") {
    CrowdedNode crowd;
    crowd.world.create_topic(1);
    Frames values;
    for (int each = 0; each < 150; ++each)
        crowd.world.produce("k", values.emplace_back(std::to_string(each) + std::string(20'000, 'x')));
    crowd.add_readers(12);
    crowd.world.pass(2'000);
    crowd.add_readers(1);
    CHECK(crowd.all_get(values, 12, 5'000));
    CHECK(crowd.all_get(values, 0, 20'000));
    CHECK(crowd.peak_bytes < crowd.share.limit_bytes());
}

TEST_CASE("large records wait in the log for their turn, and the entry says so", "[memory_pool]") {
    constexpr std::size_t kLargeBytes = 700'000;
    CrowdedNode crowd;
    crowd.world.create_topic(1);
    Frames values;
    for (const char each : {'a', 'b', 'c'}) crowd.world.produce("k", values.emplace_back(kLargeBytes, each));
    crowd.add_readers(12);
    crowd.world.pass(3'000);
    CHECK(std::ranges::any_of(crowd.readers, [](const auto& each) {
        return each.first->bridge->status().stall.value_or(Stall()).cause.contains("--max-memory");
    }));
    CHECK(crowd.all_get(values, 0, 20'000));
    CHECK(crowd.peak_bytes < crowd.share.limit_bytes() + 4 * kLargeBytes);
}

}  // namespace
}  // namespace sedge::gateway
