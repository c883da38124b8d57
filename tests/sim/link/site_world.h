// A world of one simulated mesh: runs its time, and asks its nodes as a native client.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/session/request_channel.h"
#include "tests/sim/link/site.h"

namespace sedge::sim {

struct LoggedRecord {
    std::string key;
    std::string value;
    std::vector<std::pair<std::string, std::string>> headers{};
    std::uint32_t partition = 0;
    std::uint64_t offset = 0;
    std::uint64_t timestamp_ms = 0;
    bool is_tombstone = false;
};

class SiteWorld {
  public:
    // Starts no node, and so calls no hook.
    SiteWorld(std::uint64_t seed, std::size_t nodes, Site::Hooks hooks, bool is_verbose)
        : time(seed, is_verbose), site(time, "a", nodes, std::move(hooks)) {}

    Timeline time;
    Site site;

    bool until(const std::function<bool()>& condition, std::uint64_t limit_ms = 30'000);
    void pass(std::uint64_t time_ms);

    // Retries what may pass.
    gateway::Reply ask(const RequestBody& request, const Buffer& body = {});
    // The committed records, partition by partition.
    std::vector<LoggedRecord> read_all(std::string_view topic);

  private:
    void step();
};

}  // namespace sedge::sim
