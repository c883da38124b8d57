// Members of a group at a FakeBroker, for unit tests.
#pragma once

#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/admin.h"
#include "client/group_consumer.h"
#include "client/net/connection.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge::group_test {

using test::kLongMs;

inline constexpr std::uint32_t kPollMs = 10;
inline constexpr std::uint64_t kLongerThanSessionMs = 20'000;

using Offsets = std::map<std::uint32_t, std::uint64_t>;  // of topic "t", by partition

inline GroupOptions only_commit_commits() {
    GroupOptions options;
    options.commit_every_ms = 0;
    return options;
}

inline GroupOptions commits_at_once() {
    GroupOptions options;
    options.commit_every_ms = 1;
    return options;
}

inline void wait_until(const std::function<bool()>& is_so) {
    const auto deadline = Connection::now_ms() + kLongMs;
    while (!is_so() && Connection::now_ms() < deadline) {
    }
    REQUIRE(is_so());
}

// A member of group "g" that reads "t", and what it was given.
struct Member {
    explicit Member(const test::FakeBroker& broker, GroupOptions options = {})
        : consumer(to(broker), "g", {"t"}, std::move(options)) {}

    std::size_t poll() {
        const auto records = consumer.poll(kPollMs);
        for (const auto& record : records) values.emplace_back(as_text(*record.value));
        return records.size();
    }
    void read(std::size_t count) {
        wait_until([&] { return values.size() >= count || (poll(), values.size() >= count); });
        REQUIRE(values.size() == count);
    }
    ConsumerProblem next_problem() {
        std::vector<ConsumerProblem> problems;
        wait_until([&] { return !problems.empty() || !(problems = consumer.poll(kPollMs).problems()).empty(); });
        return problems.front();
    }
    void own(std::size_t partitions) {
        wait_until(
            [&] { return (consumer.is_member() && consumer.positions().size() == partitions) || (poll(), false); });
    }
    Offsets positions() const {
        Offsets out;
        for (const auto& each : consumer.positions()) out[each.partition.value] = each.next.value;
        return out;
    }

    std::vector<std::string> values;
    GroupConsumer consumer;
};

// What the mesh knows of group "g".
struct Group {
    explicit Group(const test::FakeBroker& broker) : admin(to(broker)) {}

    Offsets committed() {
        Offsets out;
        if (const auto group = admin.describe_group("g"); group.ok())
            for (const auto& each : group->offsets) out[each.partition.value] = each.offset.value;
        return out;
    }
    std::set<std::string> members() {
        std::set<std::string> out;
        if (const auto group = admin.describe_group("g"); group.ok())
            for (const auto& each : group->members) out.insert(each.member);
        return out;
    }

    Admin admin;
};

inline std::vector<std::string> append_to(test::FakeBroker& broker, std::uint32_t partition, int records) {
    std::vector<std::string> values;
    values.reserve(static_cast<std::size_t>(records));
    for (int i = 0; i < records; ++i) values.push_back(std::to_string(partition) + ":" + std::to_string(i));
    broker.append("t", values, partition);
    return values;
}

inline std::set<std::string> as_set(const std::vector<std::string>& values) { return {values.begin(), values.end()}; }

}  // namespace sedge::group_test
