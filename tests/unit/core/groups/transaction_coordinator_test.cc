// The TransactionCoordinator by itself: its limits, its expiry, and what a successor reads from its records.
#include "node/core/groups/transactions/transaction_coordinator.h"

#include <catch2/catch.hpp>

namespace sedge::node {
namespace {

struct LoneCoordinator {
    explicit LoneCoordinator(TransactionLimits limits) : coordinator(topics, groups, random, events, limits) {}

    ResponseBody ask(const RequestBody& request, const GroupRoom& room = {}) {
        output = coordinator.on_request(now, {}, request, room);
        return output.log.replies.at(0).body;
    }
    TransactionResponse succeed(const RequestBody& request) { return std::get<TransactionResponse>(ask(request)); }
    ErrorCode fail(const RequestBody& request, const GroupRoom& room = {}) {
        return std::get<ErrorResponse>(ask(request, room)).status.code;
    }

    Now now{1'000, 1'700'000'000'000, true};
    Catalogue topics;
    GroupCoordinator groups{topics, {}};
    Random random{1};
    std::vector<Remark> remarks;
    TransactionEvents events{remarks};
    TransactionCoordinator coordinator;
    TransactionCoordinator::Output output;
};

constexpr TransactionLimits kLoneLimits{.record_bytes = 64u << 10,
                                        .ids = 2,
                                        .id_expiry_ms = 3'600'000,
                                        .completions_per_id = 3,
                                        .last_epoch = 1,
                                        .last_kept_epoch = 1};

EndTransactionRequest commit_by(const TransactionResponse& producer) {
    return {"a", producer.producer_id, producer.epoch, true, {{"t", {}}}};
}

TEST_CASE("an id gets another producer id when its epochs run out", "[transaction_coordinator]") {
    LoneCoordinator lone(kLoneLimits);
    const TransactionResponse first = lone.succeed(InitTransactionsRequest{"a", 1});
    const TransactionResponse last = lone.succeed(commit_by(first));
    const TransactionResponse renewed = lone.succeed(commit_by(last));
    CHECK(renewed.producer_id != first.producer_id);
    CHECK(renewed.epoch == 0);
    CHECK(lone.succeed(commit_by(last)).producer_id == renewed.producer_id);
    CHECK(lone.fail(commit_by(first)) == ErrorCode::fenced);
    // The former producer's commit is no stray.
    const ReportedTransaction open{{}, "t", {last.producer_id, last.epoch}};
    CHECK(lone.coordinator.on_report(lone.now, {open}, {}).verdict.empty());
}

TEST_CASE("unfinished commits are limited, and a successor continues them from a snapshot",
          "[transaction_coordinator]") {
    LoneCoordinator lone(kLoneLimits);
    TransactionResponse producer = lone.succeed(InitTransactionsRequest{"a", 1});
    for (int i = 0; i < 3; ++i) producer = lone.succeed(commit_by(producer));
    CHECK(lone.fail(commit_by(producer)) == ErrorCode::transaction_pending);

    LoneCoordinator successor(kLoneLimits);
    std::string cursor;
    while (const auto record = lone.coordinator.next_of_snapshot(cursor))
        CHECK(successor.coordinator.restore(record->group, record->value));
    const std::vector<MarkerJob> jobs = successor.coordinator.begin(lone.now).jobs;
    REQUIRE(jobs.size() == 3);
    (void)successor.coordinator.on_marked(lone.now, {{jobs[0].id, jobs[0].marker.producer.id, "t", {}}});
    successor.succeed(commit_by(producer));
}

TEST_CASE("a commit that the log cannot take changes nothing", "[transaction_coordinator]") {
    LoneCoordinator lone(kLoneLimits);
    const TransactionResponse producer = lone.succeed(InitTransactionsRequest{"a", 1});
    CHECK(lone.fail(commit_by(producer), {0, {ErrorCode::disk_full, "full"}}) == ErrorCode::disk_full);
    CHECK((lone.output.log.records.empty() && lone.output.jobs.empty()));
    lone.succeed(EndTransactionRequest{"a", producer.producer_id, producer.epoch, false});
}

TEST_CASE("idle ids give way at the limit, and expire by no single jump of the clock", "[transaction_coordinator]") {
    LoneCoordinator lone(kLoneLimits);
    const TransactionResponse oldest = lone.succeed(InitTransactionsRequest{"a", 1});
    lone.succeed(InitTransactionsRequest{"b", 1});
    CHECK(lone.fail(InitTransactionsRequest{"c", 1}) == ErrorCode::busy);
    CHECK(lone.fail(InitTransactionsRequest{"b", 2, 1}) == ErrorCode::invalid_config);
    lone.now.monotonic_ms += 600'000;
    lone.succeed(InitTransactionsRequest{"c", 1});
    CHECK(lone.fail(commit_by(oldest)) == ErrorCode::unknown_transaction);

    lone.now.wall_ms += 10 * kLoneLimits.id_expiry_ms;
    (void)lone.coordinator.on_tick(lone.now, {});
    CHECK(lone.coordinator.table().entries().begin()->first == "c");
    lone.now.monotonic_ms += kLoneLimits.id_expiry_ms;
    CHECK(lone.coordinator.on_tick(lone.now, {}).log.records.size() == 1);
    CHECK(lone.coordinator.table().entries().empty());
}

}  // namespace
}  // namespace sedge::node
