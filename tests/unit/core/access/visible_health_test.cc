#include "node/core/health/visible_health.h"

#include <catch2/catch.hpp>

namespace sedge::node {
namespace {

Viewer reader_of(std::string topics, std::string groups = "own") {
    return {false,
            "ann",
            {{Operation::read, ResourceKind::topic, std::move(topics)},
             {Operation::read, ResourceKind::group, std::move(groups)}}};
}

std::string health_seen_by(const Viewer& viewer) {
    const std::vector<HealthProblem> problems{{"node_dead", "c", "start it"},
                                              {"replicas_not_in_sync", "__groups/0", "2 of 3"},
                                              {"too_few_in_sync", "payroll/0", "1 of 3"},
                                              {"link_stalled", "to-bank", "refused"},
                                              {"transaction_open", "plant.t/0", "held by secret-id"},
                                              {"at_limit", "group_size", "group secret-group is full"},
                                              {"of_a_later_release", "x", "secret-anything"}};
    std::string text;
    for (const HealthProblem& each : visible_health({false, problems}, viewer).problems)
        text += each.kind + " " + each.subject + " " + each.message + "\n";
    return text;
}

std::string series_seen_by(const Viewer& viewer) {
    const std::vector<Metric> metrics{{"plain", "", false, {{"reason", "login"}}, 1},
                                      {"own_lag", "", false, {{"group", "own"}, {"topic", "plant.t"}}, 1},
                                      {"other_lag", "", false, {{"group", "other"}, {"topic", "plant.t"}}, 1},
                                      {"payroll", "", false, {{"topic", "payroll"}}, 1},
                                      {"link", "", false, {{"link", "to-bank"}}, 1},
                                      {"own_quota", "", false, {{"user", "ann"}}, 1},
                                      {"other_quota", "", false, {{"user", "bob"}}, 1},
                                      {"new_label", "", false, {{"tenant", "x"}}, 1}};
    std::string names;
    for (const Metric& each : visible_metrics(metrics, viewer)) names += each.name + " ";
    return names;
}

}  // namespace

TEST_CASE("a user who may see all topics sees all problems, but no hidden name") {
    using Catch::Contains;
    CHECK_THAT(health_seen_by(reader_of("*")), Contains("__groups/0") && Contains("to-bank refused") &&
                                                   Contains("transaction_open plant.t/0") && Contains("at_limit") &&
                                                   !Contains("secret") && !Contains("hidden_problems"));
    CHECK_THAT(health_seen_by(reader_of("*", "*")), Contains("secret-group") && !Contains("secret-id"));
    CHECK_THAT(health_seen_by(reader_of("plant.*")), Contains("node_dead") && Contains("hidden_problems") &&
                                                         !Contains("payroll") && !Contains("bank") &&
                                                         !Contains("secret"));
}

TEST_CASE("a user's metrics name only what it may see") {
    CHECK(series_seen_by(reader_of("plant.*")) == "plain own_lag own_quota ");
    CHECK(series_seen_by(reader_of("*")) == "plain own_lag payroll link own_quota new_label ");
    CHECK(series_seen_by({true}) == "plain own_lag other_lag payroll link own_quota other_quota new_label ");
}

}  // namespace sedge::node
