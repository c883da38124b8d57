// The shares of a checkpoint: partitions, compacted logs, aborted ranges and cursors.
#include "node/core/log/checkpoint_budget.h"

#include <string>

#include "node/core/log/checkpoint.h"
#include "node/core/log/origins/origin_index.h"
#include "tests/unit/core/support/copied_batches.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kBudgetSegmentBytes = 16U << 20;  // as in MeshShell

// Each transaction has one batch at an even offset, and its marker behind it.
void abort_transactions(Partition& log, std::uint64_t count) {
    std::size_t producers = 0;
    BatchHeader batch;
    batch.count = 1;
    batch.is_transactional = true;
    batch.producer_id = ProducerId{UINT64_MAX};
    for (std::uint64_t i = 0; i < 2 * count; ++i) {
        batch.base_offset = log.high_watermark = log.end;
        batch.is_empty = i % 2 == 1;
        batch.marker = batch.is_empty ? Marker::abort : Marker::none;
        batch.producer_epoch = static_cast<std::uint32_t>(i / 2);
        log.on_append(batch, {}, {10, 10, 1'000}, producers);
    }
}

}  // namespace

TEST_CASE("a checkpoint sums up the aborted ranges beyond their share, and forgets none", "[checkpoint_budget]") {
    constexpr std::uint32_t kLogs = 50;
    constexpr std::uint64_t kAborts = 32;
    Catalogue catalogue, restored;
    for (const auto& log : catalogue.add({TopicId{{1}}, "t", kLogs, 1, {}}).partitions)
        abort_transactions(*log, kAborts);
    const std::uint64_t share = GENERATE(0U, 170U, 1'600U);
    const Buffer checkpoint = encode_checkpoint(catalogue, share);
    CHECK(checkpoint.size() <= encode_checkpoint(catalogue, 0).size() + share * checkpoint_budget::kAbortedRangeBytes);
    REQUIRE(decode_checkpoint(checkpoint, restored).ok());
    for (const auto& log : restored.find("t")->partitions) {
        REQUIRE(log->transactions->aborted().ranges().size() == share / kLogs);
        for (std::uint64_t i = 0; i < kAborts; ++i) REQUIRE(log->may_have_aborted(Offset{2 * i}, Offset{2 * i + 1}));
    }
}

TEST_CASE("a compacted partition counts with its entry towards the partition limit", "[checkpoint_budget]") {
    using namespace checkpoint_budget;
    constexpr auto kCompacted =
        static_cast<std::uint32_t>(partition_bytes(kBudgetSegmentBytes) / (kPartitionBytes + kCompactedBytes));
    MeshShell mesh(1);
    mesh.pass(100);
    const auto error_of = [&mesh](const RequestBody& request) { return MeshShell::error(mesh.ask(0, request)); };
    CHECK(error_of(create_request("t", kCompacted + 1, {{"cleanup", "compact"}})) == ErrorCode::invalid_config);
    REQUIRE(error_of(create_request("t", kCompacted)) == ErrorCode::ok);
    REQUIRE(error_of(create_request("u", 2)) == ErrorCode::ok);
    CHECK(error_of(AlterTopicRequest{"t", {{"cleanup", "compact"}}}) == ErrorCode::invalid_config);
    REQUIRE(error_of(DeleteTopicRequest{"u"}) == ErrorCode::ok);
    REQUIRE(error_of(AlterTopicRequest{"t", {{"cleanup", "compact"}}}) == ErrorCode::ok);
    CHECK(error_of(create_request("u", 2)) == ErrorCode::invalid_config);
    const std::string more = std::to_string(kCompacted + 1);
    CHECK(error_of(AlterTopicRequest{"t", {{"partitions", more}}}) == ErrorCode::invalid_config);
}

TEST_CASE("the cursors that a node admits fit their share, of which one topic gets half", "[checkpoint_budget]") {
    constexpr std::uint64_t kSegmentBytes = 1U << 20;
    Catalogue catalogue;
    const auto& logs = catalogue.add({TopicId{{1}}, "t", 3, 1, {}}).partitions;
    const std::size_t bytes_before = encode_checkpoint(catalogue).size();
    const std::string mesh_id(limits::kMaxMeshIdBytes, 'm'), topic(GENERATE(1U, 249U), 's');
    CursorStep step{mesh_id, topic, {}, {UINT32_MAX}, {}, {{UINT64_MAX}, {UINT32_MAX}, UINT64_MAX}};
    OriginIndex index;
    std::size_t history_bytes = 0;  // they have a share of their own
    FairShares shares;
    for (std::size_t i = 0; index.admit(*logs[i % 3], step, kSegmentBytes, catalogue, shares, FairShares::kNoUser).ok();
         ++i, --step.partition.value) {
        const OriginTable change = OriginTable().change_by({.step = step}, Offset{UINT64_MAX - 1}, 1, UINT64_MAX);
        const std::size_t plain_bytes = OriginTable::stored_bytes(mesh_id, topic),
                          encoded_bytes = change.encode().size();
        REQUIRE(encoded_bytes <= plain_bytes + OriginTable::kHistoryBytes);
        history_bytes += encoded_bytes - std::min(encoded_bytes, plain_bytes);
        logs[i % 3]->on_cursor_moved(change);
        index.update(*logs[i % 3]);
    }
    const std::size_t bytes = encode_checkpoint(catalogue).size() - bytes_before - history_bytes;
    CHECK(bytes <= checkpoint_budget::cursor_bytes(kSegmentBytes) / 2);
    CHECK(bytes > checkpoint_budget::cursor_bytes(kSegmentBytes) / 4);
    CHECK(index
              .admit(*catalogue.add({TopicId{{2}}, "u", 1, 1, {}}).partitions[0], step, kSegmentBytes, catalogue,
                     shares, FairShares::kNoUser)
              .ok());
    index.remove(logs[0]->id);
    CHECK(index.admit(*logs[1], step, kSegmentBytes, catalogue, shares, FairShares::kNoUser).ok());
}
