// A GroupCoordinator by itself, for unit tests.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/groups/group_coordinator.h"

namespace sedge::node::coordinator_test {

inline constexpr std::uint64_t kMinuteMs = 60'000;
inline constexpr GroupLimits kRoomy{512u << 10, 1'000, 1'000, 100'000, 100'000};
inline const GroupRoom kCannotStore{0, {ErrorCode::busy, "no room"}};

inline TopicDescription described(std::string name, std::uint32_t partitions = 1) {
    TopicDescription topic;
    std::copy_n(as_bytes(name).begin(), std::min<std::size_t>(name.size(), 16),
                reinterpret_cast<std::byte*>(topic.id.bytes.data()));
    topic.name = std::move(name);
    topic.partitions = partitions;
    return topic;
}

inline GroupHeartbeatRequest joins(std::string_view member, std::vector<std::string_view> topics,
                                   std::string_view group = "g") {
    return {group, member, 0, std::move(topics), limits::kDefaultSessionMs, 0, false};
}

inline GroupHeartbeatRequest has_acted(std::string_view member, std::uint64_t epoch) {
    return {"g", member, epoch, {}, limits::kDefaultSessionMs, 0, false};
}

inline GroupHeartbeatRequest leaves(std::string_view member) {
    return {"g", member, 0, {}, limits::kDefaultSessionMs, 0, true};
}

inline CommitOffsetsRequest commits(std::string_view member, std::uint64_t epoch, std::vector<GroupOffset> offsets) {
    return {"g", member, epoch, std::move(offsets), false};
}

// A coordinator whose records are all stored, its clock, and its successor.
class Coordinating {
  public:
    explicit Coordinating(GroupLimits limits = kRoomy, GroupSettings settings = {})
        : limits_(limits), settings_(settings) {
        fail_over();
    }

    // For a request that may have to wait; see take().
    GroupCoordinator::Asker send(const RequestBody& request, const GroupRoom& room = {}) {
        GroupCoordinator::Asker asker = next_asker();
        keep(coordinator->on_request(now_ms, asker, request, room));
        return asker;
    }
    // Requires that the response has come, and is a `Body`.
    template <class Body>
    Body response_to(const GroupCoordinator::Asker& asker) {
        const auto answer = take(asker);
        REQUIRE(answer);
        const auto* failure = std::get_if<ErrorResponse>(&*answer);
        INFO((failure == nullptr ? "no error" : failure->status.message));
        REQUIRE(std::holds_alternative<Body>(*answer));
        return std::get<Body>(*answer);
    }
    ErrorCode error_to(const GroupCoordinator::Asker& asker) { return response_to<ErrorResponse>(asker).status.code; }
    DescribeGroupResponse describe(std::string_view group = "g") {
        return response_to<DescribeGroupResponse>(send(DescribeGroupRequest{group}));
    }
    ResponseBody ask(const RequestBody& request, const GroupRoom& room = {}) {
        const auto answer = take(send(request, room));
        REQUIRE(answer);
        return *answer;
    }
    ErrorCode error_of(const RequestBody& request, const GroupRoom& room = {}) {
        const ResponseBody answer = ask(request, room);
        const auto* failure = std::get_if<ErrorResponse>(&answer);
        return failure == nullptr ? ErrorCode::ok : failure->status.code;
    }
    GroupHeartbeatResponse told(const GroupHeartbeatRequest& request) {
        const ResponseBody answer = ask(request);
        REQUIRE(std::holds_alternative<GroupHeartbeatResponse>(answer));
        return std::get<GroupHeartbeatResponse>(answer);
    }
    // Of a heartbeat that waits.
    GroupCoordinator::Asker wait(GroupHeartbeatRequest request) {
        request.max_wait_ms = limits::kDefaultSessionMs;
        return send(request);
    }
    std::optional<ResponseBody> take(const GroupCoordinator::Asker& asker) {
        const auto found = answers_.find(asker.correlation_id);
        return found == answers_.end() ? std::nullopt : std::optional(found->second);
    }
    void pass(std::uint64_t time_ms, const GroupRoom& room = {}) {
        now_ms += time_ms;
        keep(coordinator->on_tick(now_ms, room));
    }
    // Ticks whenever the coordinator asks for it.
    void run_for(std::uint64_t time_ms, const GroupRoom& room = {}) {
        const std::uint64_t end_ms = now_ms + time_ms;
        while (coordinator->next_tick_ms() <= end_ms)
            pass(std::max(coordinator->next_tick_ms(), now_ms + 1) - now_ms, room);
        now_ms = std::max(now_ms, end_ms);
    }
    // Replaces the log by a snapshot.
    void compact() {
        log_.clear();
        GroupCoordinator::SnapshotCursor cursor;
        while (auto record = coordinator->next_of_snapshot(cursor)) log_.push_back(std::move(*record));
    }
    const std::vector<GroupCoordinator::Record>& log() const { return log_; }
    // Another node, with `topics` as they are now, takes over.
    void fail_over() {
        coordinator = std::make_unique<GroupCoordinator>(topics, limits_, settings_);
        for (const GroupCoordinator::Record& each : log_) REQUIRE(coordinator->restore(each.group, each.value));
        coordinator->begin(now_ms);
    }
    std::size_t owned_by(const std::string& member) const {
        return coordinator->groups().at("g").members.by_id.at(member).assigned.size();
    }

  private:
    GroupCoordinator::Asker next_asker() { return {ConnectionId{"c"}, ++last_id_}; }
    void keep(GroupCoordinator::Output out) {
        for (GroupCoordinator::Record& each : out.records) log_.push_back(std::move(each));
        for (GroupCoordinator::Reply& each : out.replies)
            REQUIRE(answers_.emplace(each.to.correlation_id, std::move(each.body)).second);
    }

    const GroupLimits limits_;
    const GroupSettings settings_;
    std::vector<GroupCoordinator::Record> log_;
    std::map<std::uint64_t, ResponseBody> answers_;
    std::uint64_t last_id_ = 0;

  public:
    std::uint64_t now_ms = 1'000;
    Catalogue topics;
    std::unique_ptr<GroupCoordinator> coordinator;
};

}  // namespace sedge::node::coordinator_test
