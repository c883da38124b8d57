// Those who wait for memory, in the order of their arrival. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <unordered_map>

namespace sedge::gateway {

class WaitingLine {
  public:
    using Waiter = std::uint64_t;
    // The first waiter may have lost interest. It loses its place if it leaves free memory unused for so long.
    static constexpr std::uint64_t kOfferMs = 3'000;

    // True if the waiter may take memory now; it then calls leave(). Otherwise it joins the line, or keeps its place.
    bool is_turn_of(Waiter waiter, bool has_room, std::uint64_t now_ms);
    void leave(Waiter waiter);

    bool empty() const { return line_.empty(); }
    std::size_t size() const { return line_.size(); }
    bool has(Waiter waiter) const { return !empty() && places_.contains(waiter); }
    std::optional<Waiter> first() const { return empty() ? std::nullopt : std::optional(line_.front()); }

  private:
    std::list<Waiter> line_;
    std::unordered_map<Waiter, std::list<Waiter>::iterator> places_;
    std::optional<std::uint64_t> offered_ms_;  // since when the first waiter could have taken memory
};

}  // namespace sedge::gateway
