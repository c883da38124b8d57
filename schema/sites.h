// What a hub knows of its sites, which are the meshes that have links to it (protocol version 2, protocol/sites.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxSites = 4'000;  // and as many expectations
inline constexpr std::size_t kMaxReportedProblems = 16;
inline constexpr std::uint64_t kMaxSiteWithinMs = 366ULL * 24 * 3'600'000;
}  // namespace limits

// The one notice that counts as a problem at the hub, since nobody reads the site's own health.
inline constexpr std::string_view kCertificateExpiring = "certificate_expiring";

// How large a site is, and what it uses.
struct SiteUsage {
    std::uint32_t boxes = 0, living_boxes = 0;      // 0 boxes: the site's release reports none of this
    std::uint32_t devices = 0, absent_devices = 0;  // MQTT clients that are connected; that are away with a session
    std::uint64_t waiting_messages = 0;             // for the absent ones
    std::uint64_t disk_free_bytes = 0;              // of the box that runs the links
    std::uint64_t wire_bytes = 0;                   // of the links, since that box has begun to run them
    // The hub sets these: a month of its clock, counted from 1970, and by how much `wire_bytes` has grown in it.
    std::uint32_t month = 0;
    std::uint64_t month_bytes = 0;

    bool operator==(const SiteUsage&) const = default;
};

// Of all links that the site has to the hub with one identity. The backlog is that of their pushes.
struct SiteReport {
    std::string mesh_id;
    std::string release{};
    std::uint64_t interval_ms = 0;        // the longest time between two of its requests; 0: it has sent no report
    std::vector<std::string> problems{};  // kinds of health
    bool is_behind = false;
    std::uint64_t lag_records = 0, lag_bytes = 0, gap_records = 0;
    // By the hub's wall clock: the hub has all that the site has stored before, apart from gaps. 0: not known.
    std::uint64_t complete_until_ms = 0;
    SiteUsage usage{};
    bool operator==(const SiteReport&) const = default;
};

// "report_site"
struct ReportSiteRequest {
    SiteReport report;
    std::uint64_t complete_age_ms = 0;  // of `complete_until_ms`, for a hub whose clock has gone back
    std::uint64_t lost_records = 0;     // LossesResponse::total of the site, while its list has an entry
};

struct ReportSiteResponse {
    std::uint64_t now_ms = 0;  // the hub's wall clock
};

struct SiteInfo {
    std::string name;
    SiteReport report{};
    std::uint64_t heard_ms = 0;   // by the hub's wall clock; 0: never
    std::uint64_t silent_ms = 0;  // the hub's running time since then
    std::uint64_t within_ms = 0;  // 0: it is not expected
    bool is_silent = false;
    // Another mesh that has reported under this name, and whether the two have taken turns.
    std::string former_mesh{};
    bool is_shared = false;
    // Only between nodes: since it was heard, and since its report. Absent: that was before the nodes started.
    std::optional<std::uint64_t> heard_age_ms{}, report_age_ms{};
    bool operator==(const SiteInfo&) const = default;

    std::string_view state() const {
        if (is_silent) return "silent";
        if (report.interval_ms == 0) return "heard";
        return report.is_behind ? "catching_up" : "caught_up";
    }
};

struct SiteExpectation {
    std::string pattern;  // a site's name, in which '*' stands for any text
    std::uint64_t within_ms = 0;
    bool operator==(const SiteExpectation&) const = default;
};

// bad_request, with the rule that it breaks.
Status check_expectation(const SiteExpectation& expectation);

// "expect_sites": adds the expectation, or replaces the one with the same pattern.
struct ExpectSitesRequest {
    SiteExpectation expectation;
};

// "forget_site": removes the site of this name, and the expectation with this pattern.
struct ForgetSiteRequest {
    std::string name;
};

// "list_sites"
struct ListSitesRequest {
    std::string name{};  // empty: all
    // Only between nodes: the `version` of the last response, to get the sites that have been heard since.
    std::uint64_t after = 0;
};

// To these three. A change lists no sites.
struct SitesResponse {
    std::vector<SiteInfo> sites{};  // by name
    std::vector<SiteExpectation> expectations{};
    std::uint64_t now_ms = 0;
    bool changed = false;
    std::vector<std::string> warnings{};
    std::uint64_t version = 0;
};

}  // namespace sedge
