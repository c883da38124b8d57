// What must hold of static and classic members, whose predecessors may still be reading:
//
// - Once a partition has been given to another member, no commit of the earlier one is accepted.
// - A response shows every commit that was acknowledged before its request was sent.
// - A classic group's generation never falls, and gives each partition to one member.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace sedge::sim {

class CommitLedger {
  public:
    using Place = std::pair<std::string, std::uint32_t>;  // topic, partition
    using Offsets = std::map<Place, std::uint64_t>;
    // A response has given a partition to this member.
    struct Grant {
        std::string member;
        std::string instance{};
        std::uint64_t epoch = 0;     // or generation
        std::uint64_t asked_us = 0;  // when the request was sent
    };

    void on_granted(const Place& place, const Grant& grant);
    // The grant to another member that was requested after `since_us`; null if there is none.
    const Grant* successor(const Place& place, const std::string& member, std::uint64_t since_us) const;
    // True if a request sent after `since_us` was granted the partition.
    bool is_granted_since(const Place& place, std::uint64_t since_us) const;

    void on_acknowledged(const Offsets& offsets);
    const Offsets& acknowledged() const { return acknowledged_; }

    // These throw Violation.
    void on_generation(std::uint32_t generation, std::uint32_t newest_when_asked);
    void on_assigned(std::uint32_t generation, const Place& place, const std::string& holder);
    std::uint32_t newest_generation() const { return newest_generation_; }

  private:
    std::map<Place, Grant> grants_;  // the one that was requested last
    Offsets acknowledged_;
    std::uint32_t newest_generation_ = 0;
    std::map<std::pair<std::uint32_t, Place>, std::string> holders_;
};

std::string place_name(const CommitLedger::Place& place);

}  // namespace sedge::sim
