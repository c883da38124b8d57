#include "schema/links.h"

#include <catch2/catch.hpp>
#include <functional>

#include "tests/unit/schema/version_2_samples.h"

namespace sedge {
namespace {

// The complaint about the sample link after a change; empty if there is none.
std::string link_complaint(const std::function<void(LinkDefinition&)>& change) {
    LinkDefinition link = samples::sample_link();
    change(link);
    return check_link(link).message;
}

TEST_CASE("a remote is a host and a port, and nothing that libzmq would read as more", "[links]") {
    const auto complaint = [](const char* remote) {
        return link_complaint([&](auto& link) { link.remotes = {remote}; });
    };
    for (const char* good : {"a:1", "10.0.0.2:65535", "[::1]:7701", "[fe80::1%eth0]:7701", "hub-1.example.org.:7701"})
        CHECK(complaint(good).empty());
    for (const char* bad : {"", "hub", "hub:", ":7701", "hub:0", "hub:65536", "hub:-1", "::1:7701", "[]:1", "[:1",
                            "[::1:1", "*:7701", "eth0;hub:7701", "ipc:///run/s:1", "a b:1", "hub\n:1", "[::1%]:1"}) {
        INFO(bad);
        CHECK_THAT(complaint(bad), Catch::Contains("is not HOST:PORT") && !Catch::Contains("\n"));
    }
}

TEST_CASE("a definition's mistakes are named", "[links]") {
    using Catch::Contains;
    CHECK(link_complaint([](auto&) {}).empty());
    CHECK_THAT(link_complaint([](auto& link) { link.name = "a/b"; }), Contains("name"));
    CHECK_THAT(link_complaint([](auto& link) { link.name.assign(65, 'x'); }), Contains("1 to 64"));
    CHECK_THAT(link_complaint([](auto& link) { link.remotes.assign(9, "a:1"); }), Contains("1 to 8"));
    CHECK_THAT(link_complaint([](auto& link) { link.push = link.pull = {}; }), Contains("to push or to pull"));
    CHECK_THAT(link_complaint([](auto& link) { link.push.assign(64, "t"); }), Contains("1 to 64"));
    CHECK_THAT(link_complaint([](auto& link) { link.pull = {"^plant.+"}; }), Contains("pull: '^plant.+'"));
    CHECK_THAT(link_complaint([](auto& link) { link.push = {"__groups"}; }), Contains("internal"));
    CHECK_THAT(link_complaint([](auto& link) { link.as = "{site}.{topic}"; }), Contains("placeholders"));
    CHECK_THAT(link_complaint([](auto& link) { link.as = "__{topic}"; }), Contains("internal"));
    CHECK_THAT(link_complaint([](auto& link) { link.push = {std::string(249, 't')}; }), Contains("more than 249"));
    CHECK_THAT(link_complaint([](auto& link) { link.push = link.pull = {"*"}; }), Contains("ever longer names"));
    CHECK_THAT(link_complaint([](auto& link) { link.rate = 50; }), Contains("50KB"));
    CHECK_THAT(link_complaint([](auto& link) { link.topic_priorities = {{"t", 1'001}}; }), Contains("0 to 1000"));
    CHECK_THAT(link_complaint([](auto& link) { link.compression = "gzip"; }), Contains("zstd"));
    CHECK_THAT(link_complaint([](auto& link) { link.push = {}; }), Contains("keep_until_sent"));
    CHECK_THAT(link_complaint([](auto& link) { link.public_key = ""; }), Contains("needs both"));
    CHECK_THAT(link_complaint([](auto& link) { link.public_key = "short"; }), Contains("Z85"));
    CHECK_THAT(link_complaint([](auto& link) { link.public_key = link.remote_mesh_key; }), Contains("own key"));
}

TEST_CASE("a complaint does not repeat a key in the wrong place", "[links]") {
    const std::string key = samples::sample_link().public_key;
    CHECK_THAT(link_complaint([&](auto& link) { link.remotes = {key}; }),
               Catch::Contains("remote") && !Catch::Contains(key.substr(0, 10)));
}

TEST_CASE("templates and priorities apply to the source's name", "[links]") {
    LinkDefinition link = samples::sample_link();
    CHECK(link_priority(link, "alarms") == 9);
    CHECK(link_priority(link, "plant.1") == 1);
    CHECK(link_target_topic(link, "t", "5eed") == "oslo.t");
    link.as = "{link}-{mesh}.{topic}{topic}";
    CHECK(link_target_topic(link, "t", "5eed") == "hub-5eed.tt");
    link.as = "";
    link.push = link.pull = {"*"};
    CHECK(check_link(link).ok());
    CHECK(link_target_topic(link, "t", "5eed") == "t");
}

}  // namespace
}  // namespace sedge
