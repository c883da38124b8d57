// The addresses at which a client may find its mesh, and when to try which. Pure: no sockets, no clock. Internal to libsedge.
//
// The user gives some; the mesh tells of the others. One that fails is left alone for a pause that doubles each time, so that the rest is
// tried meanwhile; an address that was only told of may lie in a network that this client cannot reach, and gets longer pauses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sedge {

// "tcp://host:port" as "host:port".
std::string without_scheme(std::string_view address);

class AddressBook {
  public:
    // `first_pause_ms` to `longest_pause_ms`: of the given ones.
    AddressBook(const std::vector<std::string>& given, std::uint32_t first_pause_ms, std::uint32_t longest_pause_ms);

    // The mesh tells of a node, as "host:port". Those that are down are tried last.
    void learn(const std::string& address, bool is_down);

    struct Next {
        std::string address;
        std::uint64_t at_ms = 0;
        bool is_given = false;
    };
    // Whom to try when any node will do: the given ones first. nullopt: there is no address at all.
    std::optional<Next> next(std::uint64_t now_ms) const;
    // When an address may be tried (again).
    std::uint64_t try_at_ms(const std::string& address) const;

    // A name may have numbers of both families. They take turns, until one of them leads somewhere.
    bool is_tried_with_ipv6(const std::string& address) const;

    void on_failure(std::uint64_t now_ms, const std::string& address);
    void on_answer(const std::string& address);

  private:
    struct Entry {
        std::string address;
        bool is_given = false;
        bool is_down = false;
        std::uint32_t pause_ms = 0;  // after the next failure; 0: the first one
        std::uint64_t try_at_ms = 0;
        bool prefers_ipv6 = true;  // a name without such a number is reached all the same
        bool is_proven = false;    // it led somewhere once
    };
    Entry* find(const std::string& address);

    const std::uint32_t first_pause_ms_;
    const std::uint32_t longest_pause_ms_;
    std::vector<Entry> entries_;  // the given ones first
    std::size_t given_ = 0;
};

}  // namespace sedge
