// What one node of a hub knows of the sites (docs/design/sites.md). Pure.
//
// Invariants:
//  - A site's silence grows only by listen(), so the hub's own outages add nothing to it.
//  - The latest hearing wins, whichever node tells of it and in whatever order.
//  - Only a request of the site or a register adds a site, so no node brings back a forgotten one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/api/effects.h"
#include "node/core/sites/site_register.h"

namespace sedge::node {

// A problem that the hub adds to a site's reports until it is forgotten: another mesh has taken the place of one that
// had devices or unsent records.
inline constexpr std::string_view kBacklogAbandoned = "backlog_abandoned";

class SiteTable {
  public:
    enum class Unstored : std::uint8_t {
        sites,    // that no register has yet
        states,   // and those that have fallen silent or returned
        reports,  // and those whose backlog or problems have come or gone
        all,
    };

    // --- From the sites ---
    // False if the name's register is full.
    bool add(const std::string& name, std::string_view mesh_id);
    // False if the site is unknown.
    bool hear(Now now, std::string_view name);
    // True if another mesh has taken this one's place. The site then counts as shared.
    bool refuse_displaced(std::string_view name, std::string_view mesh_id);
    // Requires the site. False if it reports too often.
    bool take_report(Now now, const std::string& name, SiteReport report);
    void listen(std::uint64_t passed_ms);
    // After an outage, the sites that were heard since the last one get time to dial again.
    void allow_redial();
    // Moves the times that this process has noted along with a step of the wall clock.
    void follow_clock(Now now);

    // --- Between the hub's nodes ---
    std::uint64_t version() const { return version_; }
    std::vector<SiteInfo> heard_after(Now now, std::uint64_t version) const;
    // `asked_ms`: when the request left, so that no delay makes a site seem heard later. False if the site is unknown.
    bool merge(std::uint64_t asked_ms, const SiteInfo& theirs);

    // --- The registers ---
    void apply(std::size_t shard, const SiteShard& value);
    std::set<std::size_t> shards_with(Unstored unstored) const;
    void store_into(std::size_t shard, SiteShard& value) const;
    bool erase(const std::string& name) { return rows_.erase(name) != 0; }

    // --- For people ---
    std::size_t size() const { return rows_.size(); }
    bool has_heard_any() const { return !rows_.empty(); }
    bool empty() const { return rows_.empty() && names_.empty(); }
    bool expects_exactly(std::string_view name) const { return names_.contains(name); }
    std::vector<SiteExpectation> expectations() const;
    // With the expected names that were never heard.
    std::vector<SiteInfo> list(Now now) const;

  private:
    using Times = std::map<std::string, std::uint64_t, std::less<>>;
    struct Row {
        SiteInfo info;
        std::size_t shard = 0;
        // Monotonic, and negative for a time before this machine's boot.
        std::optional<std::int64_t> heard_at_ms{}, reported_at_ms{};
        std::optional<SiteInfo> stored{};
        std::uint64_t version = 0;
        std::uint64_t paced_until_ms = 0;
        std::optional<std::uint64_t> redial_ms{};  // what is left of that time
    };

    std::uint64_t within_ms(std::string_view name) const;
    static bool is_silent(const SiteInfo& site);
    static bool is_unstored(const Row& row, Unstored unstored);
    static SiteInfo stored_form(SiteInfo site);

    std::map<std::string, Row, std::less<>> rows_;
    Times names_, patterns_;  // the expectations without and with '*'
    std::uint64_t version_ = 0;
    std::uint64_t wall_offset_ms_ = 0;  // from the monotonic clock; it wraps around
};

}  // namespace sedge::node
