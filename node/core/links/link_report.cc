#include "node/core/links/link_report.h"

#include <algorithm>
#include <utility>

#include "node/core/log/origins/origin_report.h"
#include "node/core/report/health_text.h"
#include "schema/remote/delivery_texts.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::node {

std::string unsealed_secret_text(const StoredLink& link, const LinkKeyring& keyring) {
    if (!keyring.exposes_secret(link)) return {};
    return "the link's secret key or password is stored unencrypted on every node; the mesh seals it once all nodes "
           "run with --mesh-secret and without --allow-plain";
}

void add_link_problems(Now now, const LinkDirectory& directory, const LinkStatuses& statuses,
                       const LinkKeyring& keyring, std::vector<HealthProblem>& all) {
    for (const StoredLink& each : directory.all()) {
        const LinkDefinition& link = each.definition;
        const LinkStatus status = statuses.of(link, false);
        const std::string see = " (see: sedge link describe " + link.name + ")";
        if (each.awaits_resume) {
            all.push_back(
                {HealthKind("link_not_resumed"), link.name,
                 "a restore has paused the link, so it copies nothing; " +
                     (keyring.can_run(each)
                          ? "once this mesh has replaced the backup's, run `sedge link resume " + link.name + "`"
                          : unreadable_secret_text(each))});
        }
        if (status.stall && statuses.is_stalled_for_long(now, link)) {
            all.push_back({HealthKind("link_stalled"), link.name,
                           formatted("{}: {}; lag in records: {}{}", status.stall->reason, status.stall->message,
                                     status.lag_records, see)});
        }
        if (!status.divergence.empty()) all.push_back({HealthKind("link_diverged"), link.name, status.divergence});
        if (status.delivery == kDeliveryInDoubt)
            all.push_back({HealthKind("link_cursor_forgotten"), link.name, status.delivery});
        if (status.dead_letters > 0) {
            all.push_back({HealthKind("link_dead_letters"), link.name,
                           formatted("the far side has refused {} for good; the topic '{}' has each, with the "
                                     "cause in its headers",
                                     counted(status.dead_letters, "record"), link.remote.dead_letter)});
        }
        if (std::string text = unsealed_secret_text(each, keyring); !text.empty())
            all.push_back({HealthKind("link_secret_unsealed"), link.name, std::move(text)});
    }
}

void add_link_metrics(const LinkDirectory& directory, const LinkStatuses& statuses, bool is_runner,
                      std::vector<Metric>& out) {
    if (directory.all().empty()) return;
    add_gauge(out, "sedge_link_runner", "1 on the node that runs the mesh's links", is_runner ? 1 : 0);
    std::vector<std::pair<std::string, LinkStatus>> links;
    for (const StoredLink& each : directory.all())
        links.emplace_back(each.definition.name, statuses.of(each.definition, false));
    // The samples of one metric must be adjacent.
    const auto add = [&](const char* name, const char* help, std::uint64_t LinkStatus::* field) {
        const bool is_counter = std::string_view(name).ends_with("_total");
        for (const auto& [link, status] : links)
            out.push_back({name, help, is_counter, {{"link", link}}, static_cast<double>(status.*field)});
    };
    for (const auto& [link, status] : links) {
        for (const LinkState state : {LinkState::connecting, LinkState::catching_up, LinkState::caught_up,
                                      LinkState::stalled, LinkState::paused}) {
            out.push_back({"sedge_link_state",
                           "1 for the state that the link is in",
                           false,
                           {{"link", link}, {"state", std::string(to_string(state))}},
                           state == status.state ? 1.0 : 0.0});
        }
    }
    for (const auto& [link, status] : links) {
        if (!status.stall) continue;
        out.push_back({"sedge_link_stalled",
                       "1 while the link is stalled, with the reason",
                       false,
                       {{"link", link}, {"reason", status.stall->reason}},
                       1.0});
    }
    add("sedge_link_lag_records", "Records that the link has yet to copy", &LinkStatus::lag_records);
    add("sedge_link_lag_bytes", "Bytes that the link has yet to copy, estimated", &LinkStatus::lag_bytes);
    add("sedge_link_rate_bytes", "Bytes per second that the link has moved lately", &LinkStatus::rate);
    add("sedge_link_records_total", "Records that the link has copied", &LinkStatus::copied_records);
    add("sedge_link_bytes_total", "Bytes that the link has copied, on the wire", &LinkStatus::copied_bytes);
    add("sedge_link_wire_bytes_total", "Bytes on the link's line, with handshakes and TCP/IP's headers",
        &LinkStatus::wire_bytes);
    add("sedge_link_monthly_wire_bytes", "What those come to in 30 days at the recent rate",
        &LinkStatus::monthly_wire_bytes);
    add("sedge_link_dead_letters_total", "Records that the far side has refused for good", &LinkStatus::dead_letters);
    for (const auto& [link, status] : links) {
        if (!status.catch_up_ms) continue;
        out.push_back({"sedge_link_catch_up_seconds",
                       "The estimated time until the link has no lag",
                       false,
                       {{"link", link}},
                       static_cast<double>(*status.catch_up_ms) / 1e3});
    }
    for (const auto& [link, status] : links) {
        out.push_back({"sedge_link_gap_records",
                       "Records that the source dropped before the link copied them",
                       false,
                       {{"link", link}},
                       static_cast<double>(status.gaps.records)});
    }
}

}  // namespace sedge::node
