#include "node/core/requests/offset_gaps.h"

#include <catch2/catch.hpp>

#include "node/core/log/replica_log.h"

namespace sedge::node {
namespace {

Buffer smallest_batch_with_a_record() {
    BatchBuilder builder;
    builder.add(0, std::nullopt, std::nullopt);
    return builder.finish();
}

SharedBytes frame_of_batches(std::initializer_list<Buffer> batches) {
    Buffer frame;
    for (const Buffer& batch : batches) frame.insert(frame.end(), batch.begin(), batch.end());
    return SharedBytes::take(std::move(frame));
}

}  // namespace

TEST_CASE("a response ends before the first gap", "[offset_gaps]") {
    const Buffer record = smallest_batch_with_a_record();
    Buffer gap = make_lost_batch(5);
    stamp_batch(gap, Offset{10}, 0, Epoch{1});

    std::vector batches{frame_of_batches({record}), frame_of_batches({record, gap, record}), frame_of_batches({gap})};
    CHECK_FALSE(cut_at_gap(batches));
    REQUIRE(batches.size() == 2);
    CHECK(batches.back().size() == record.size());

    batches = {frame_of_batches({record, record}), frame_of_batches({gap, record})};
    CHECK_FALSE(cut_at_gap(batches));
    REQUIRE(batches.size() == 1);
    CHECK(batches.back().size() == 2 * record.size());

    batches = {frame_of_batches({gap, record})};
    CHECK(cut_at_gap(batches) == Offset{15});
}

TEST_CASE("the gaps of replicated logs share a part of the segment", "[offset_gaps]") {
    Partition partition({});
    partition.log = std::make_unique<ReplicaLog>();
    partition.log->lost.resize(100);
    CHECK(check_gap_count(partition, 8U << 20U, 10).ok());
    CHECK_FALSE(check_gap_count(partition, 8U << 20U, 1'000).ok());
    partition.log->lost.resize(4'096);
    CHECK_FALSE(check_gap_count(partition, 1U << 30U, 1).ok());
}

}  // namespace sedge::node
