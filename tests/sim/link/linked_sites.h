// Several meshes in one virtual time, each with its uplink and a link runner on every node. The ledger checks every
// copy. The seeded runs and the unit tests of links are built on it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/link/link_ledger.h"
#include "tests/sim/link/runner_host.h"

namespace sedge::sim {

// More happens in a run than with the defaults.
inline constexpr gateway::link::LinkTuning kShortLinkTuning{.silence_ms = 1'200,
                                                            .keep_alive_ms = 1'000,
                                                            .long_poll_ms = 2'000,
                                                            .max_redial_ms = 300,
                                                            .max_retry_ms = 800,
                                                            .max_rejected_ms = 800,
                                                            .patience_ms = 500,
                                                            .survey_ms = 300,
                                                            .audit_ms = 6'000,
                                                            .advance_ms = 400,
                                                            .queue_ms = 200};

class LinkedSites {
  public:
    // nullptr: the node is down, or has not responded in time.
    using Handler = std::function<void(const ResponseBody*)>;

    LinkedSites(Timeline& time, const gateway::link::LinkTuning& tuning, LinkBug bug = LinkBug::none)
        : time_(time), tuning_(tuning), bug_(bug), ledger_(time) {}
    ~LinkedSites();

    // Starts its nodes. The first letter of `name` is a hexadecimal digit of its own, unless the site is
    // one node that starts from `image`.
    Site& add(const std::string& name, std::size_t nodes, const MeshBackup* image = nullptr,
              Site::Keys keys = Site::Keys::no);
    Line& line(const Site& site) { return *places_.at(site.name()).line; }
    LinkLedger& ledger() { return ledger_; }
    // The runner of the first node, which must be running.
    RunnerHost& runner(const Site& site) { return *places_.at(site.name()).hosts.at(0); }
    // A second runner of the site's links, until the node ends or `duration_us` has passed.
    void add_rival(Site& site, std::size_t node, std::uint64_t duration_us);
    // For the runners that start from now on; see RunnerHost::Surroundings.
    decltype(RunnerHost::Surroundings::make_world) make_far_world;

    // --- A client of any node of the site ---
    void call(Site& site, const RequestBody& request, Handler handler, Buffer body = {});
    // Lets time pass until the request succeeds, or a retry finds it done. Throws Violation if that never happens.
    ResponseBody ask(Site& site, const RequestBody& request, const Buffer& body = {});

    // --- Time ---
    void pass(std::uint64_t duration_us);
    // Tests the condition every `every_us`. False if it is not met within `limit_us`.
    bool until(const std::function<bool()>& condition, std::uint64_t limit_us, std::uint64_t every_us = 100'000);

  private:
    struct Place {
        std::unique_ptr<Site> site;
        std::unique_ptr<Line> line;
        std::vector<std::shared_ptr<RunnerHost>> hosts, rivals;  // by node
    };

    std::shared_ptr<RunnerHost> make_host(Place& place, std::size_t node);
    void step();

    Timeline& time_;
    const gateway::link::LinkTuning tuning_;
    const LinkBug bug_;
    LinkLedger ledger_;
    std::map<std::string, Place> places_;
};

}  // namespace sedge::sim
