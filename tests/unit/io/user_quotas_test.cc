#include "node/io/quota/user_quotas.h"

#include <catch2/catch.hpp>
#include <future>
#include <map>
#include <vector>

#include "node/io/quota/throttle.h"

namespace sedge::node {
namespace {

constexpr Principal kAnnsKey{Principal::Kind::user, 1}, kAnnsPassword{Principal::Kind::user, 2};
constexpr Principal kBobsKey{Principal::Kind::user, 3};

struct QuotaUsers {
    std::optional<UserQuotas::Ticket> admit(const Principal& principal) {
        return quotas.admit(principal, [this, number = ++connections] { disconnected.push_back(number); });
    }

    std::map<Principal, std::string> names{{kAnnsKey, "ann"}, {kAnnsPassword, "ann"}, {kBobsKey, "bob"}};
    std::map<std::string, Quota> limits{{"ann", {2, 0, 500}}, {"bob", {}}};
    int connections = 0;
    std::vector<int> disconnected;
    NetworkThread network;
    UserQuotas quotas{network, [this](const Principal& principal) -> std::optional<UserQuotas::Profile> {
                          if (!names.contains(principal)) return std::nullopt;
                          return UserQuotas::Profile{names[principal], limits[names[principal]]};
                      }};
};

}  // namespace

TEST_CASE_METHOD(QuotaUsers, "all credentials of a user share its quotas", "[user_quotas]") {
    auto first = admit(kAnnsKey);
    const auto second = admit(kAnnsPassword);
    REQUIRE((first && second));
    CHECK(first->throttles.out == second->throttles.out);
    CHECK_FALSE(admit(kAnnsKey));
    CHECK(admit(kBobsKey).value().throttles.out != second->throttles.out);
    CHECK(admit({Principal::Kind::admin}).value().throttles.out == nullptr);
    first.reset();
    CHECK(admit(kAnnsKey));
}

TEST_CASE_METHOD(QuotaUsers, "a first connection has its rate while the network thread is busy", "[user_quotas]") {
    std::promise<void> released;
    network.post([wait = released.get_future().share()] { wait.wait(); });
    CHECK(admit(kAnnsKey).value().throttles.out->bytes_per_second() == 500);
    released.set_value();
}

TEST_CASE_METHOD(QuotaUsers, "reconnecting leads to the same token buckets", "[user_quotas]") {
    const auto before = admit(kAnnsKey).value().throttles.in;
    quotas.refresh();
    CHECK(admit(kAnnsKey).value().throttles.in == before);
}

TEST_CASE_METHOD(QuotaUsers, "a lowered quota closes the newest connections, once", "[user_quotas]") {
    const std::vector open{admit(kBobsKey), admit(kBobsKey), admit(kBobsKey)};
    CHECK(quotas.bytes_out(kBobsKey) == 0);
    limits["bob"] = {1, 0, 700};
    quotas.refresh();
    quotas.refresh();
    CHECK(disconnected == std::vector{2, 3});
    CHECK(quotas.bytes_out(kBobsKey) == 700);
}

TEST_CASE_METHOD(QuotaUsers, "only users with a quota have metrics, until they are removed", "[user_quotas]") {
    const std::vector open{admit(kAnnsKey), admit(kBobsKey)};
    std::vector<Metric> metrics;
    quotas.add_metrics(metrics);
    REQUIRE(metrics.size() == 4);
    for (const Metric& metric : metrics) CHECK(metric.labels.front().second == "ann");
    names.erase(kAnnsKey);
    quotas.refresh();
    metrics.clear();
    quotas.add_metrics(metrics);
    CHECK(metrics.empty());
    CHECK(quotas.bytes_out(kAnnsKey) == 0);
}

}  // namespace sedge::node
