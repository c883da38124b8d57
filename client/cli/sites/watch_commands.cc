// `sedge site list|describe|sensors|expect|forget`: the work.
#include <algorithm>
#include <memory>

#include "client/cli/one_request.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/description.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/sites/commands.h"
#include "client/cli/sites/pulled_commands.h"
#include "client/cli/sites/ticket.h"
#include "client/key_values.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/support/text/json_views.h"
#include "schema/support/text/site_json.h"

namespace sedge::cli {
namespace {

using SitesText = std::function<std::optional<std::string>(backup::MeshCalls&, const SitesResponse&)>;

// `text_of` returns nothing for a site that the hub does not know.
int request_sites(const Context& context, const std::string& what, const RequestBody& request,
                  const SitesText& text_of) {
    return with_response<SitesResponse>(
        context, what, request, [&](backup::MeshCalls& calls, const SitesResponse& response) -> int {
            for (const std::string& each : response.warnings) complain("warning: " + printable(each));
            if (const auto text = text_of(calls, response)) return print(*text) ? kDone : kLeftUndone;
            complain("cannot " + printable(what) + ": the hub knows no such site; `sedge site list` shows them");
            return kRefused;
        });
}

std::string last_heard_cell(const SiteInfo& site, std::uint64_t now_ms) {
    if (site.heard_ms == 0) return "never";
    return rough_duration(std::max(site.silent_ms, now_ms - std::min(now_ms, site.heard_ms))) + " ago";
}

std::string within_cell(std::uint64_t within_ms) { return within_ms == 0 ? "-" : format_duration_ms(within_ms); }

std::string sites_table(const SitesResponse& list, Display display) {
    Table sites({"SITE", "STATE", "LAST HEARD", "EXPECTED", "COMPLETE UNTIL", "LAG", "RELEASE", "PROBLEMS", "BOXES",
                 "DEVICES", "DISK FREE", "THIS MONTH"});
    for (const SiteInfo& site : list.sites) {
        const SiteReport& report = site.report;
        const bool has_report = report.interval_ms != 0;
        const SiteUsage& usage = report.usage;
        const auto if_known = [&usage](const std::string& cell) { return usage.boxes != 0 ? cell : "-"; };
        sites.row(
            {site.name, std::string(site.state()), last_heard_cell(site, list.now_ms), within_cell(site.within_ms),
             time_cell(report.complete_until_ms), has_report ? std::to_string(report.lag_records) : "-",
             has_report ? report.release : "-", report.problems.empty() ? "-" : join(report.problems),
             if_known(formatted("{}/{}", usage.living_boxes, usage.boxes)), if_known(std::to_string(usage.devices)),
             if_known(human_bytes(usage.disk_free_bytes)), if_known(human_bytes(usage.month_bytes))});
    }
    std::string text = sites.text(display);
    for (const auto& [pattern, within_ms] : list.expectations) {
        if (display != Display::pipe && pattern.find('*') != std::string::npos)
            text +=
                "Sites that match '" + printable(pattern) + "' are expected within " + within_cell(within_ms) + ".\n";
    }
    return text;
}

std::string site_description(const SiteInfo& site, std::optional<std::uint64_t> commands, std::uint64_t now_ms,
                             Display display) {
    const SiteReport& report = site.report;
    std::vector<std::pair<std::string, std::string>> lines{{"site", site.name},
                                                           {"state", std::string(site.state())},
                                                           {"last heard", last_heard_cell(site, now_ms)},
                                                           {"expected within", within_cell(site.within_ms)},
                                                           {"mesh", report.mesh_id.empty() ? "-" : report.mesh_id}};
    if (report.interval_ms != 0) {
        lines.insert(lines.end(),
                     {{"release", report.release},
                      {"calls every", format_duration_ms(report.interval_ms)},
                      {"complete until", time_cell(report.complete_until_ms)},
                      {"lag", counted(report.lag_records, "record") + ", " + human_bytes(report.lag_bytes)},
                      {"gaps", counted(report.gap_records, "record")},
                      {"problems", report.problems.empty() ? "none" : join(report.problems, ", ")}});
    }
    if (!site.former_mesh.empty()) lines.emplace_back("has replaced", site.former_mesh);
    if (const SiteUsage& usage = report.usage; usage.boxes != 0) {
        lines.insert(lines.end(),
                     {{"boxes", formatted("{} of {} up", usage.living_boxes, usage.boxes)},
                      {"disk free", human_bytes(usage.disk_free_bytes)},
                      {"this month", human_bytes(usage.month_bytes)},
                      {"devices", formatted("{} connected, {} absent", usage.devices, usage.absent_devices)},
                      {"waits at site", formatted("{} message(s) for absent devices", usage.waiting_messages)}});
    }
    if (commands) lines.emplace_back("waits at hub", formatted("{} command(s)", *commands));
    return labelled_lines(lines, site.is_silent ? Tone::bad : Tone::plain, display);
}

}  // namespace

int site_list(const Context& context, const SiteArguments& /*arguments*/) {
    return request_sites(
        context, "list the sites", ListSitesRequest{}, [&](auto& /*calls*/, const SitesResponse& list) {
            return context.json ? sites_json(list, JsonStyle::indented) : sites_table(list, context.display);
        });
}

int site_describe(const Context& context, const SiteArguments& arguments) {
    const auto text_of = [&](backup::MeshCalls& calls, const SitesResponse& list) -> std::optional<std::string> {
        if (list.sites.empty() || arguments.name.empty()) return std::nullopt;
        const SiteInfo& site = list.sites.front();
        const Result<std::uint64_t> counted = count_waiting_commands(calls, site.name);
        const auto commands = counted.ok() ? std::optional(*counted) : std::nullopt;
        if (!context.json) return site_description(site, commands, list.now_ms, context.display);
        auto view = json_views::Json::parse(site_json(site, JsonStyle::indented));
        view["waiting_commands"] = commands ? json_views::Json(*commands) : json_views::Json();
        return json_views::document(view, JsonStyle::indented);
    };
    return request_sites(context, "describe site " + std::string(excerpt(arguments.name)),
                         ListSitesRequest{arguments.name}, text_of);
}

// A site's records are complete only until its last report, so a sensor's silence counts until then.
int site_sensors(const Context& context, const SiteArguments& arguments) {
    const auto silent_ms = parse_duration_ms(arguments.silent);
    if (!silent_ms) return refuse_usage(wrong_duration("--silent", arguments.silent));
    const std::string what = "list the silent sensors";
    return with_response<SitesResponse>(
        context, what, ListSitesRequest{arguments.name}, [&](auto& /*calls*/, const SitesResponse& list) -> int {
            KeyValues store(context.connect_options(), context.timeout_ms);
            const Result<KeyListing> listing =
                store.list(kUpTopic, {arguments.name.empty() ? "#" : arguments.name + "/#"});
            if (!listing.ok()) return report_failure(context, what, listing.status());
            Table table({"SITE", "SENSOR", "SILENT FOR", "LAST MESSAGE"});
            json_views::Json sensors = json_views::Json::array();
            for (const KeyRecord& record : listing->records) {
                const std::string_view key = as_text(record.key), name = key.substr(0, key.find('/'));
                const auto site = std::ranges::lower_bound(list.sites, name, {}, &SiteInfo::name);
                if (site == list.sites.end() || site->name != name || site->is_silent ||
                    site->report.complete_until_ms < record.timestamp_ms + *silent_ms)
                    continue;
                const std::string sensor = printable(key.substr(std::min(name.size() + 1, key.size())));
                const std::uint64_t age_ms = list.now_ms - std::min(list.now_ms, record.timestamp_ms);
                table.row({site->name, sensor, rough_duration(age_ms), time_cell(record.timestamp_ms)});
                sensors.push_back({{"site", site->name},
                                   {"sensor", sensor},
                                   {"silent_ms", age_ms},
                                   {"timestamp_ms", record.timestamp_ms}});
            }
            std::vector<std::string> left_out;
            for (const SiteInfo& each : list.sites) {
                if (each.is_silent || each.report.complete_until_ms == 0) left_out.push_back(each.name);
            }
            if (!left_out.empty())
                complain("note: these sites are silent or behind as a whole, and are left out: " +
                         join(left_out, ", "));
            if (!listing->is_complete) complain("warning: some records are damaged or lost, so the list may be wrong");
            const std::string text =
                context.json
                    ? json_views::document({{"sensors", sensors}, {"sites_left_out", left_out}}, JsonStyle::indented)
                    : table.text(context.display);
            return print(text) && listing->is_complete ? kDone : kLeftUndone;
        });
}

int site_expect(const Context& context, const SiteArguments& arguments) {
    const auto within_ms = parse_duration_ms(arguments.within);
    if (!within_ms) return refuse_usage(wrong_duration("--within", arguments.within));
    return request_sites(
        context, "expect " + std::string(excerpt(arguments.name)), ExpectSitesRequest{{arguments.name, *within_ms}},
        [&](auto& /*calls*/, const SitesResponse& done) {
            return context.json ? sites_json(done, JsonStyle::indented)
                                : "the hub expects " + arguments.name + " within " + within_cell(*within_ms) + "\n";
        });
}

int site_forget(const Context& context, const SiteArguments& arguments) {
    const auto text_of = [&](auto& /*calls*/, const SitesResponse& done) -> std::optional<std::string> {
        if (!done.changed) return std::nullopt;
        return context.json ? sites_json(done, JsonStyle::indented) : "the hub has forgotten " + arguments.name + "\n";
    };
    return request_sites(context, "forget site " + std::string(excerpt(arguments.name)),
                         ForgetSiteRequest{arguments.name}, text_of);
}

}  // namespace sedge::cli
