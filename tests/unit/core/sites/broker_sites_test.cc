// A hub of three real brokers, whose sites call in at any node, or fall silent.
#include <catch2/catch.hpp>

#include "node/core/base/random.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/sites/site_table.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

using SiteNames = std::set<std::string>;

struct HubOfSites : SecuredMesh {
    explicit HubOfSites(std::uint64_t seed) : SecuredMesh(3), draws(seed) {
        pass(3'000);
        administer(ExpectSitesRequest{{"*", 20'000}});
        for (const char* name : {"bergen", "oslo", "tromso"}) {
            living[name] = add_user(name);
            ask_as(living[name], 0, ReportSiteRequest{{"ab12", "sedge 0.4.0", 5'000}});
        }
    }

    SiteNames silent_at(std::size_t at) {
        SiteNames names;
        for (const HealthProblem& each : broker(at).health(now)) {
            if (each.kind == "site_silent") names.insert(each.subject);
        }
        return names;
    }

    // No node may miss a living site meanwhile.
    void call_for(std::uint64_t duration_ms) {
        for (std::uint64_t passed_ms = 0; passed_ms < duration_ms; passed_ms += 5'000) {
            for (const auto& [name, user] : living)
                ask_as(user, static_cast<std::size_t>(draws.below(3)), HelloRequest{});
            pass(5'000);
            for (std::size_t at = 0; at < 3; ++at) {
                for (const std::string& name : silent_at(at)) REQUIRE_FALSE(living.contains(name));
            }
        }
    }

    void expect_silent(const SiteNames& names) {
        for (std::size_t at = 0; at < 3; ++at) CHECK(silent_at(at) == names);
    }

    Random draws;
    std::map<std::string, Principal> living;
};

}  // namespace

TEST_CASE("every node of a hub names exactly the silent sites, also after restarts") {
    HubOfSites hub(GENERATE(1U, 2U));
    hub.call_for(25'000);
    const auto oslo = hub.living.extract("oslo");
    hub.call_for(30'000);
    hub.expect_silent({"oslo"});
    for (std::size_t at = 0; at < 3; ++at) hub.restart(at);
    hub.pass(22'000);  // the sites have yet to dial again
    hub.expect_silent({"oslo"});
    hub.call_for(10'000);
    hub.administer(ForgetSiteRequest{"oslo"}, 1);
    hub.call_for(10'000);
    hub.expect_silent({});
    hub.administer(ExpectSitesRequest{{"oslo", 20'000}}, 2);
    hub.call_for(5'000);
    hub.expect_silent({"oslo"});
    hub.living["oslo"] = oslo.mapped();
    hub.call_for(5'000);
}

TEST_CASE("outages excuse a site once, and a corrected clock moves its times") {
    constexpr std::uint64_t kDayMs = 86'400'000;
    const auto at = [](std::uint64_t monotonic_ms, std::uint64_t wall_ms) {
        Now now;
        now.monotonic_ms = monotonic_ms;
        now.wall_ms = wall_ms;
        return now;
    };
    SiteTable table;
    table.add("oslo", "ab12");
    table.hear(at(0, 3 * kDayMs), "oslo");
    table.take_report(at(0, 3 * kDayMs), "oslo",
                      {.mesh_id = "ab12", .interval_ms = 60'000, .complete_until_ms = 3 * kDayMs - 7});
    for (int outage = 0; outage < 4; ++outage) {
        table.allow_redial();
        table.listen(10'000);
    }
    const Now corrected = at(40'000, 2 * kDayMs + 40'000);
    CHECK(table.list(corrected).front().silent_ms == 15'000);
    table.hear(corrected, "oslo");
    CHECK(table.list(corrected).front().report.complete_until_ms == 2 * kDayMs - 7);
}

TEST_CASE("the hub remembers that a replaced box had a backlog") {
    const std::uint64_t lag = GENERATE(0U, 5U);
    SiteTable table;
    table.add("oslo", "old");
    table.take_report({}, "oslo", {.mesh_id = "old", .lag_records = lag});
    for (int report = 0; report < 2; ++report) table.take_report({}, "oslo", {"new"});
    CHECK(table.list({}).front().report.problems.size() == (lag == 0 ? 0 : 1));
}

TEST_CASE("a register holds the largest sites") {
    const std::string name(limits::kMaxUserNameBytes, 'n'), word(32, 'w');
    constexpr std::uint64_t kHuge = UINT64_MAX;
    auto report = checked_report(
        {name, word, kHuge, std::vector(limits::kMaxReportedProblems, word), true, kHuge, kHuge, kHuge, kHuge});
    report->problems.emplace_back(kBacklogAbandoned);
    const SiteShard shard{std::vector(kMaxPerSiteShard, SiteInfo{name, *report, kHuge, kHuge, 0, true, name, true}),
                          std::vector(kMaxPerSiteShard, SiteExpectation{name, kHuge})};
    CHECK(encode_site_shard(shard).size() <= register_limits::kMaxValueBytes);
    CHECK(decode_site_shard(encode_site_shard(shard)) == shard);
}

}  // namespace sedge::node
