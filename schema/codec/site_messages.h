// The requests about a hub's sites, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kSiteApis{
    api<ReportSiteRequest, ReportSiteResponse>("report_site").since(2),
    api<ExpectSitesRequest, SitesResponse>("expect_sites").since(2),
    api<ForgetSiteRequest, SitesResponse>("forget_site").since(2),
    api<ListSitesRequest, SitesResponse>("list_sites").since(2).read_only(),
};

// The mesh's registers hold these four in this form, too.
template <>
inline constexpr auto kColumns<SiteExpectation> = Table{&SiteExpectation::pattern, &SiteExpectation::within_ms};

template <>
inline constexpr auto kColumns<SiteUsage> = Table{&SiteUsage::boxes,
                                                  &SiteUsage::living_boxes,
                                                  &SiteUsage::devices,
                                                  &SiteUsage::absent_devices,
                                                  &SiteUsage::waiting_messages,
                                                  &SiteUsage::disk_free_bytes,
                                                  &SiteUsage::wire_bytes,
                                                  &SiteUsage::month,
                                                  &SiteUsage::month_bytes};

template <>
inline constexpr auto kFields<SiteReport> =
    Table{required("mesh_id", &SiteReport::mesh_id),
          optional("release", &SiteReport::release),
          optional("interval_ms", &SiteReport::interval_ms),
          optional("problems", &SiteReport::problems)
              .must_be("an array of at most 16 kinds", has_at_most<limits::kMaxReportedProblems>),
          optional("is_behind", &SiteReport::is_behind),
          optional("lag_records", &SiteReport::lag_records),
          optional("lag_bytes", &SiteReport::lag_bytes),
          optional("gap_records", &SiteReport::gap_records),
          optional("complete_until_ms", &SiteReport::complete_until_ms),
          optional("usage", &SiteReport::usage)};

template <>
inline constexpr auto kFields<SiteInfo> = Table{required("name", &SiteInfo::name),
                                                required("report", &SiteInfo::report),
                                                optional("heard_ms", &SiteInfo::heard_ms),
                                                optional("silent_ms", &SiteInfo::silent_ms),
                                                optional("within_ms", &SiteInfo::within_ms),
                                                optional("is_silent", &SiteInfo::is_silent),
                                                optional("former_mesh", &SiteInfo::former_mesh),
                                                optional("is_shared", &SiteInfo::is_shared),
                                                optional("heard_age_ms", &SiteInfo::heard_age_ms),
                                                optional("report_age_ms", &SiteInfo::report_age_ms)};

template <>
inline constexpr auto kFields<ReportSiteRequest> = Table{
    required("report", &ReportSiteRequest::report), optional("complete_age_ms", &ReportSiteRequest::complete_age_ms),
    optional("lost_records", &ReportSiteRequest::lost_records)};

template <>
inline constexpr auto kFields<ReportSiteResponse> = Table{required("now_ms", &ReportSiteResponse::now_ms)};

template <>
inline constexpr auto kFields<ExpectSitesRequest> = Table{required("expectation", &ExpectSitesRequest::expectation)};

template <>
inline constexpr auto kFields<ForgetSiteRequest> = Table{required("name", &ForgetSiteRequest::name)};

template <>
inline constexpr auto kFields<ListSitesRequest> =
    Table{optional("name", &ListSitesRequest::name), optional("after", &ListSitesRequest::after)};

template <>
inline constexpr auto kFields<SitesResponse> =
    Table{required("sites", &SitesResponse::sites),       optional("expectations", &SitesResponse::expectations),
          optional("now_ms", &SitesResponse::now_ms),     optional("changed", &SitesResponse::changed),
          optional("warnings", &SitesResponse::warnings), optional("version", &SitesResponse::version)};

}  // namespace sedge::codec
