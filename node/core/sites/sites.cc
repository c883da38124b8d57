#include "node/core/sites/sites.h"

#include <algorithm>
#include <utility>

#include "node/core/report/health_text.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"
#include "schema/topics/topic_pattern.h"

namespace sedge::node {
namespace {

// A site takes a tenth of this in its register, so all sites take less than half of the registers' space.
constexpr std::uint64_t kSegmentBytesPerSite = 4'096;
// The hub's nodes tell each other of a request a little later.
constexpr std::uint64_t kExpectationMarginMs = 3'000;

std::string silence_text(const SiteInfo& site) {
    const std::string text = site.heard_ms == 0
                                 ? "the hub has never heard the site"
                                 : "the hub has listened for the site in vain for " +
                                       (site.silent_ms < 120'000 ? std::to_string(site.silent_ms / 1'000) + " s"
                                                                 : duration_text(site.silent_ms));
    return text + (site.within_ms == 0 ? "" : ", and expects it within " + format_duration_ms(site.within_ms)) +
           ": check its power, its line and its link. If it is gone for good: sedge site forget " + site.name;
}

// Forgetting a site also ends its expectation.
std::string fresh_start_of(const SiteInfo& site) {
    std::string forget = "sedge site forget " + site.name;
    if (site.within_ms == 0) return forget;
    return formatted("{} && sedge site expect {} --within {}", forget, site.name, format_duration_ms(site.within_ms));
}

// Empty if the site has none.
std::string trouble_text(const SiteInfo& site) {
    if (site.is_shared)
        return formatted(
            "several meshes log in as this user. Give each a user of its own, or switch the wrong one off. If the "
            "site's "
            "ticket may be stolen, cancel it with `sedge site add {} --renew`. Then run: {}",
            site.name, fresh_start_of(site));
    if (std::ranges::contains(site.report.problems, kBacklogAbandoned))
        return "a new mesh has replaced the site's former one. The hub may lack that one's last records, and "
               "its devices the commands that waited. To accept that: " +
               fresh_start_of(site);
    if (site.report.problems.empty()) return {};
    return "the site reports " + listed(site.report.problems) + "; `sedge cluster health` at the site says more";
}

}  // namespace

Sites::Sites(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
             const VoterManager& voters, const UserDirectory& users, Forwarder& forwarder, LimitListener& limits,
             Losses& losses)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      users_(users),
      limits_(limits),
      losses_(losses),
      keeper_(context.lifecycle, cluster, writes, forwarder, table_),
      editor_(responder, cluster, voters, {}, "sites") {}

void Sites::on_tick(Now now) {
    now_ = now;
    keeper_.on_tick(now);
    editor_.on_tick(now);
}

// --- From the sites ---

bool Sites::hear(Now now, const ConnectionId& from, const Request& request) {
    now_ = now;
    if (from.stamp.is_own_link) return true;
    if (from.principal.kind != Principal::Kind::user) {
        table_.hear(now, connections_.caller_of(from).site);
        return true;
    }
    const std::string_view user = users_.name_of(from.principal);
    if (const auto* hello = std::get_if<HelloRequest>(&request.body); hello != nullptr && !hello->site_mesh.empty())
        connections_.add(from, {std::string(user), std::string(hello->site_mesh.substr(0, limits::kMaxMeshIdBytes))});
    if (table_.refuse_displaced(user, connections_.caller_of(from).mesh_id)) {
        responder_.reject(
            from, request.correlation_id,
            {ErrorCode::fenced, formatted("another box has joined as the site '{}', and has taken this one's "
                                          "place; `sedge cluster health` at the hub says what to do",
                                          user)});
        return false;
    }
    if (!table_.hear(now, user) && table_.expects_exactly(user)) (void)introduce(now, from, {});
    return true;
}

Result<std::string> Sites::introduce(Now now, const ConnectionId& from, std::string_view mesh_id) {
    now_ = now;
    const bool is_user = from.principal.kind == Principal::Kind::user;
    const std::string name(is_user ? users_.name_of(from.principal) : mesh_id);
    const bool may_name_itself = users_.is_unrestricted(from.principal) && !users_.all().contains(name);
    if (!from.is_client() || name.empty() || mesh_id == options_.mesh_id || (!is_user && !may_name_itself))
        return Status{ErrorCode::not_authorized, "only a site itself can report"};
    if (!table_.hear(now, name)) {
        if (const LimitUse use = limit_use(); use.used >= use.most || !table_.add(name, mesh_id)) {
            Status status{ErrorCode::invalid_config,
                          "the hub has reached its limit of sites: " + std::string(limit_row(use.id).way_back)};
            limits_.on_rejection(use.id, status.message);
            return status;
        }
        table_.hear(now, name);
    }
    if (!is_user) connections_.add(from, {name, name});
    return name;
}

void Sites::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                       const ReportSiteRequest& request) {
    Result<SiteReport> report = checked_report(request.report);
    const Result<std::string> name = report.ok() ? introduce(now, from, report->mesh_id) : report.status();
    if (!name.ok()) return responder_.reject(from, correlation_id, name.status());
    report->complete_until_ms =
        std::min(report->complete_until_ms, now.wall_ms - std::min(now.wall_ms, request.complete_age_ms));
    if (!table_.take_report(now, *name, std::move(report).value()))
        return responder_.reject(from, correlation_id, {ErrorCode::busy, "a site may report four times a second"});
    if (request.lost_records != 0) note_losses(now, *name, request);
    responder_.respond(from, correlation_id, ReportSiteResponse{now.wall_ms});
}

// The hub acknowledges these for itself, since nobody may be at the site.
void Sites::note_losses(Now now, const std::string& site, const ReportSiteRequest& request) {
    std::vector<std::string> kinds = request.report.problems;
    std::erase_if(kinds, [](const std::string& kind) { return !is_loss({kind, {}, {}}); });
    losses_.report(now, {{.kind = HealthKind("site_loss"),
                          .subject = site,
                          .reason = "reported",
                          .message = "the site reports " + (kinds.empty() ? "losses" : listed(kinds)) +
                                     "; `sedge loss list` at the site says more"},
                         loss_source(site + '\0' + request.report.mesh_id, {}),
                         0,
                         request.lost_records});
}

// --- From operators ---

void Sites::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                       const ListSitesRequest& request) {
    if (!from.is_client())
        return responder_.respond(
            from, correlation_id,
            SitesResponse{.sites = table_.heard_after(now, request.after), .version = table_.version()});
    if (!lifecycle_.knows_all_topics() && cluster_.has_just_started(now))
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::not_leader, "this node may not know all sites yet; try again"});
    SitesResponse response{table_.list(now), table_.expectations(), now.wall_ms};
    if (!cluster_.has_majority(now))
        response.warnings.emplace_back("this node reaches no majority, so its list may be outdated");
    if (!request.name.empty())
        std::erase_if(response.sites, [&](const SiteInfo& each) { return each.name != request.name; });
    responder_.respond(from, correlation_id, std::move(response));
}

void Sites::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                       const ExpectSitesRequest& request) {
    const SiteExpectation& wanted = request.expectation;
    Status status = check_expectation(wanted);
    // On a full disk, the rest of the segment is kept for votes that matter more.
    if (status.ok()) status = writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    const auto change = [wanted,
                         is_full = table_.expectations().size() >= limit_use().most](SiteShard& shard) -> Status {
        const auto same = std::ranges::find(shard.expectations, wanted.pattern, &SiteExpectation::pattern);
        if (same != shard.expectations.end()) {
            *same = wanted;
        } else if (is_full || shard.expectations.size() >= kMaxPerSiteShard) {
            return {ErrorCode::invalid_config,
                    "the hub has too many expectations; use patterns, and `sedge site forget` the others"};
        } else {
            shard.expectations.push_back(wanted);
        }
        return {};
    };
    edit(now, from, correlation_id, wanted.pattern, change,
         [this, wanted](Now later, SitesResponse& response) { response.warnings = warnings_for(later, wanted); });
}

std::vector<std::string> Sites::warnings_for(Now now, const SiteExpectation& expectation) const {
    std::vector<std::string> rare, warnings;
    for (const SiteInfo& site : table_.list(now)) {
        if (site.within_ms != expectation.within_ms || !subscription_matches(expectation.pattern, site.name)) continue;
        const std::uint64_t interval_ms = site.report.interval_ms;
        if (site.heard_ms == 0) {
            warnings.push_back("the hub has never heard " + site.name + ", so it counts as silent");
        } else if (site.within_ms < interval_ms + kExpectationMarginMs) {
            rare.push_back(site.name + " (" + format_duration_ms(interval_ms) + ")");
        }
    }
    if (!rare.empty())
        warnings.push_back("this time is too short for the keep-alive or round of " + listed(rare) +
                           ", and will raise false alarms");
    return warnings;
}

void Sites::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                       const ForgetSiteRequest& request) {
    const std::string& name = request.name;
    const auto change = [name](SiteShard& shard) {
        std::erase_if(shard.sites, [&](const SiteInfo& each) { return each.name == name; });
        std::erase_if(shard.expectations, [&](const SiteExpectation& each) { return each.pattern == name; });
        return Status{};
    };
    edit(now, from, correlation_id, name, change,
         [this, name, was_expected = table_.expects_exactly(name)](Now, SitesResponse& response) {
             response.changed = table_.erase(name) || response.changed;
             connections_.forget(name);
             if (was_expected)
                 response.warnings.push_back("the hub no longer expects " + name +
                                             " by its name; if the site stays, run `sedge site expect` again");
         });
}

void Sites::edit(Now now, const ConnectionId& from, std::uint64_t correlation_id, const std::string& name,
                 std::function<Status(SiteShard&)> change, std::function<void(Now, SitesResponse&)> complete) {
    auto encoded = [change = std::move(change)](const RegisterValue& current) -> Result<std::optional<RegisterValue>> {
        const auto before = decode_site_shard(current);
        if (!before) return Status{ErrorCode::invalid_config, "this node cannot read the mesh's sites; upgrade it"};
        SiteShard after = *before;
        if (Status status = change(after); !status.ok()) return status;
        return after == *before ? std::nullopt : std::optional(encode_site_shard(after));
    };
    auto respond = [this, from, correlation_id, complete = std::move(complete)](Now later, bool has_changed) {
        SitesResponse response{{}, table_.expectations(), later.wall_ms, has_changed};
        complete(later, response);
        writes_.respond_when_durable(from, correlation_id, std::move(response));
    };
    editor_.propose(now, from, correlation_id, std::move(encoded), std::move(respond),
                    site_shard_key(site_shard_of(name)));
}

// --- Health ---

void Sites::add_problems(Now now, std::vector<HealthProblem>& all) const {
    std::vector<HealthProblem> notices;  // last, since a long list is cut
    for (const SiteInfo& site : table_.list(now)) {
        if (site.heard_ms == 0 && limit_use().ratio() >= 1) {
            all.push_back({HealthKind("site_silent"), site.name,
                           "the hub expects the site, but cannot watch it at its limit of sites; forget others"});
        } else if (site.is_silent && site.within_ms != 0) {
            all.push_back({HealthKind("site_silent"), site.name, silence_text(site)});
        } else if (site.is_silent) {
            notices.push_back({HealthKind("site_away"), site.name, silence_text(site)});
        } else if (std::string text = trouble_text(site); !text.empty() && site.within_ms != 0) {
            all.push_back({HealthKind("site_problem"), site.name, std::move(text)});
        } else if (!text.empty()) {
            notices.push_back({HealthKind("site_unhealthy"), site.name, std::move(text)});
        }
    }
    all.insert(all.end(), notices.begin(), notices.end());
}

void Sites::add_metrics(std::vector<Metric>& out) const {
    const std::vector<SiteInfo> sites = table_.list(now_);
    const auto add = [&](const char* name, const char* help, std::uint64_t (*value_of)(const SiteInfo&)) {
        for (const SiteInfo& site : sites)
            out.push_back({name, help, false, {{"site", site.name}}, static_cast<double>(value_of(site))});
    };
    add("sedge_site_silent_seconds", "For how long the running hub has not heard the site",
        [](const SiteInfo& site) { return site.silent_ms / 1'000; });
    add("sedge_site_overdue", "1 if the site is expected and silent",
        [](const SiteInfo& site) -> std::uint64_t { return site.is_silent && site.within_ms != 0 ? 1 : 0; });
    add("sedge_site_problems", "Kinds of problems of a site that is expected and not silent",
        [](const SiteInfo& site) -> std::uint64_t {
            return site.is_silent || site.within_ms == 0 ? 0 : site.report.problems.size() + (site.is_shared ? 1 : 0);
        });
    add("sedge_site_boxes", "The site's boxes",
        [](const SiteInfo& site) -> std::uint64_t { return site.report.usage.boxes; });
    add("sedge_site_living_boxes", "Those of them that are up",
        [](const SiteInfo& site) -> std::uint64_t { return site.report.usage.living_boxes; });
    add("sedge_site_devices", "The site's connected MQTT clients",
        [](const SiteInfo& site) -> std::uint64_t { return site.report.usage.devices; });
    add("sedge_site_disk_free_bytes", "Free disk space of the box that runs the site's links",
        [](const SiteInfo& site) { return site.report.usage.disk_free_bytes; });
    add("sedge_site_month_bytes", "Bytes on the site's line to the hub in this calendar month",
        [](const SiteInfo& site) { return site.report.usage.month_bytes; });
    add("sedge_site_lag_records", "Records that the site has yet to push, as it last reported",
        [](const SiteInfo& site) { return site.report.lag_records; });
    add("sedge_site_complete_until_seconds",
        "Unix time before which the hub has all that the site pushes; 0 if unknown",
        [](const SiteInfo& site) { return site.report.complete_until_ms / 1'000; });
}

LimitUse Sites::limit_use() const {
    return {LimitId::sites, table_.size(),
            std::min<std::uint64_t>(limits::kMaxSites, cluster_.smallest_segment_bytes() / kSegmentBytesPerSite)};
}

}  // namespace sedge::node
