#include "node/core/replication/election/election_pacer.h"

#include <catch2/catch.hpp>
#include <utility>

namespace sedge::node {
namespace {

constexpr std::size_t kPacedAtFirst = 4;

PartitionId paced_partition(std::uint8_t topic, std::uint32_t index) {
    PartitionId id{{}, PartitionIndex{index}};
    id.topic.bytes[0] = topic;
    return id;
}

struct PacedElections {
    void want(const PartitionId& partition) {
        if (!pacer.admit(partition)) return;
        pacer.on_proposed();
        ++running;
        last_admitted = partition;
    }
    void want_topic(std::uint32_t partitions) {
        for (std::uint32_t index = 0; index < partitions; ++index) want(paced_partition(1, index));
    }
    void decide(std::size_t count, std::uint64_t took_ms) {
        for (; count > 0; --count, --running) pacer.on_decided(took_ms);
        while (const auto next = pacer.next()) want(*next);
    }

    ElectionPacer pacer{kPacedAtFirst};
    std::size_t running = 0;
    PartitionId last_admitted;
};

}  // namespace

TEST_CASE_METHOD(PacedElections, "the limit doubles while changes do not queue, on a long link too", "[pacer]") {
    const std::uint64_t took_ms = GENERATE(2u, 800u);
    want_topic(10'000);
    want_topic(10'000);  // a partition waits once, however often it asks
    CHECK(running == kPacedAtFirst);
    CHECK(pacer.waiting() == 10'000);
    decide(running, took_ms);
    CHECK(running == 2 * kPacedAtFirst);
    for (int round = 0; round < 10; ++round) decide(running, took_ms);
    CHECK(running == ElectionPacer::kMaxLimit);

    SECTION("and falls when they do") {
        decide(running, 2 * took_ms + 300);
        CHECK(running == kPacedAtFirst);
    }
    SECTION("and starts low again after all are decided") {
        while (running > 0) decide(running, took_ms);
        want_topic(100);
        CHECK(running == kPacedAtFirst);
    }
}

TEST_CASE_METHOD(PacedElections, "a small topic does not wait for a wide one", "[pacer]") {
    want_topic(1'000);
    want(paced_partition(2, 0));
    decide(1, 2);
    CHECK(last_admitted == paced_partition(2, 0));
}

TEST_CASE_METHOD(PacedElections, "a partition that no longer needs its turn leaves it to the next", "[pacer]") {
    want_topic(100);
    pacer.on_decided(2);
    std::size_t offered = 0;
    while (pacer.next()) ++offered;
    CHECK(offered == 100 - kPacedAtFirst);
    CHECK(pacer.waiting() == 0);
}

TEST_CASE_METHOD(PacedElections, "a leadership transfer keeps its place until it ends or times out", "[pacer]") {
    for (std::uint32_t index = 0; index < ElectionPacer::kMaxHandovers; ++index)
        REQUIRE(pacer.admit_handover(0, paced_partition(1, index), 1'000));
    CHECK(!pacer.admit_handover(10, paced_partition(2, 0), 1'000));
    pacer.end_handover(paced_partition(1, 0));
    CHECK(pacer.admit_handover(10, paced_partition(2, 0), 1'000));
    CHECK(!pacer.admit_handover(999, paced_partition(2, 1), 1'000));
    CHECK(pacer.admit_handover(1'000, paced_partition(2, 1), 1'000));
    want_topic(100);
    CHECK(!pacer.admit_handover(5'000, paced_partition(2, 2), 1'000));  // elections go first
}

}  // namespace sedge::node
