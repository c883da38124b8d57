#include "node/core/log/partition.h"

#include <catch2/catch.hpp>

#include "node/core/log/replica_log.h"
#include "node/core/log/replica_role.h"

using namespace sedge;
using namespace sedge::node;

namespace {

BatchHeader batch_of(std::uint64_t producer, Offset base) {
    BatchHeader batch;
    batch.base_offset = base;
    batch.count = 1;
    batch.producer_id = ProducerId{producer};
    return batch;
}

}  // namespace

TEST_CASE("a new partition remembers its producers, however many others have", "[partition]") {
    Partition partition({TopicId{{1}}, PartitionIndex{0}});
    std::size_t known_producers = 1000;
    const ProducerLimits limits{1000, 1000, 1'000'000, 2};
    for (std::uint64_t producer = 1; producer <= 3; ++producer) partition.on_append(batch_of(producer, partition.end), {}, limits, known_producers);
    CHECK(partition.producers.find(ProducerId{1}) == nullptr);
    CHECK(partition.producers.find(ProducerId{2}) != nullptr);
    CHECK(partition.producers.find(ProducerId{3}) != nullptr);
    CHECK(known_producers == 1002);
}

TEST_CASE("of damage that retention has partly passed only the rest is given up", "[partition]") {
    Partition partition({TopicId{{1}}, PartitionIndex{0}});
    std::size_t known_producers = 0;
    partition.begin_log(LogId{1}, Offset{0}, known_producers);
    partition.end = partition.high_watermark = Offset{200};
    partition.log->damage.push_back({Offset{90}, Offset{150}});
    partition.move_start(Offset{110});
    REQUIRE(partition.log->damage.size() == 1);
    CHECK(partition.log->damage[0].from == Offset{110});
    partition.give_up(Offset{90}, Offset{100});  // as another replica may say that has more of the log
    CHECK(partition.log->lost.empty());
    partition.give_up(Offset{100}, Offset{150});
    CHECK(partition.log->lost == std::vector<ReplicaLog::Lost>{{Offset{110}, Offset{150}}});
    CHECK(partition.log->damage.empty());
}
