// A site and a hub of one node each, with the engine's real time-outs, in virtual time. The simulator's ledger checks
// every copy.
#pragma once

#include <catch2/catch.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/link/linked_sites.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

inline constexpr std::uint64_t kSecondUs = 1'000'000;
inline constexpr LineShape kSlowLine{50'000 / 8, 200'000}, kLongLine{10'000'000 / 8, 200'000};

enum class Way : std::uint8_t { push, pull };

class LinkRig {
  public:
    explicit LinkRig(Way way, const LineShape& shape = {});

    Timeline time{1, false};
    LinkedSites world{time, {}};
    Site &hub, &site;
    Site &source, &receiver;
    Line& line;

    // Copies the topics in the rig's direction. The caller creates it.
    LinkDefinition link_of(std::vector<std::string> topics, std::string name = "up") const;
    void create(const LinkDefinition& link) { world.ask(site, CreateLinkRequest{link}); }
    void create_topic(Site& at, const std::string& topic, std::uint32_t partitions = 1,
                      std::vector<std::pair<std::string_view, std::string_view>> config = {});
    // One batch at the source. The values do not compress, unless `are_alike`.
    void write(const std::string& topic, std::size_t records, std::size_t value_bytes, std::uint32_t partition = 0,
               bool are_alike = false);

    std::uint64_t copied(const std::string& topic) { return world.ledger().records(receiver.mesh_id(), topic); }
    // The seconds until the receiver has so many records. Fails the test after an hour.
    double seconds_until(const std::string& topic, std::uint64_t records);
    LinkStatus status() { return world.runner(site).status().at(0); }
    // Lets time pass until the link is in that state.
    LinkStatus await(LinkState state);
    // On the line, in the direction of the copy.
    std::uint64_t line_bytes() const { return line.bytes(&source == &site ? Line::up : Line::down); }

  private:
    std::uint64_t written_ = 0;
};

}  // namespace sedge::sim
