#include "schema/support/text/site_json.h"

#include "schema/support/text/json_views.h"

namespace sedge {
namespace {

json_views::Json usage_view(const SiteUsage& usage) {
    return {{"boxes", usage.boxes},
            {"living_boxes", usage.living_boxes},
            {"devices", usage.devices},
            {"absent_devices", usage.absent_devices},
            {"waiting_messages", usage.waiting_messages},
            {"disk_free_bytes", usage.disk_free_bytes},
            {"month_bytes", usage.month_bytes}};
}

json_views::Json site_view(const SiteInfo& site) {
    using json_views::null_if_zero;
    const SiteReport& report = site.report;
    return {{"name", site.name},
            {"state", site.state()},
            {"mesh_id", report.mesh_id},
            {"release", report.release},
            {"last_heard_ms", null_if_zero(site.heard_ms)},
            {"silent_ms", site.silent_ms},
            {"expected_within_ms", null_if_zero(site.within_ms)},
            {"interval_ms", null_if_zero(report.interval_ms)},
            {"complete_until_ms", null_if_zero(report.complete_until_ms)},
            {"lag_records", report.lag_records},
            {"lag_bytes", report.lag_bytes},
            {"gap_records", report.gap_records},
            {"problems", report.problems},
            {"usage", report.usage.boxes == 0 ? json_views::Json() : usage_view(report.usage)}};
}

json_views::Json expectation_view(const SiteExpectation& expectation) {
    return {{"pattern", expectation.pattern}, {"within_ms", expectation.within_ms}};
}

}  // namespace

std::string site_json(const SiteInfo& site, JsonStyle style) { return json_views::document(site_view(site), style); }

std::string sites_json(const SitesResponse& response, JsonStyle style) {
    return json_views::document({{"sites", json_views::array_of(response.sites, site_view)},
                                 {"expectations", json_views::array_of(response.expectations, expectation_view)},
                                 {"now_ms", response.now_ms},
                                 {"changed", response.changed},
                                 {"warnings", response.warnings}},
                                style);
}

}  // namespace sedge
