#include "client/cli/link/link_text.h"

#include <algorithm>
#include <array>
#include <utility>

#include "client/cli/output/description.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"

namespace sedge::cli {
namespace {

// The node's clock may be ahead of this machine's.
std::string time_since(std::uint64_t wall_ms, std::uint64_t now_ms) {
    return rough_duration(now_ms - std::min(wall_ms, now_ms));
}

Tone link_tone(LinkState state) {
    if (state == LinkState::stalled) return Tone::bad;
    return state == LinkState::paused ? Tone::warning : Tone::plain;
}

std::string catch_up_text(const LinkStatus& status) {
    return status.catch_up_ms && status.lag_records > 0 ? rough_duration(*status.catch_up_ms) : "-";
}

std::string link_patterns_text(const std::vector<std::string>& patterns) {
    return patterns.empty() ? "-" : join(patterns);
}

std::string link_priority_text(const LinkDefinition& link) {
    std::vector<std::string> parts{std::to_string(link.priority)};
    for (const TopicPriority& each : link.topic_priorities)
        parts.push_back(formatted("{}={}", each.pattern, each.priority));
    return join(parts);
}

using LinkLines = std::vector<std::pair<std::string, std::string>>;

LinkLines link_status_lines(const LinkInfo& info, std::uint64_t now_ms) {
    const LinkStatus& status = info.status;
    const auto amount = [](std::uint64_t records, std::uint64_t bytes) {
        return counted(records, "record") + ", " + human_bytes(bytes);
    };
    LinkLines lines{{"link", info.link.name}, {"state", std::string(to_string(status.state))}};
    if (const auto& stall = status.stall) {
        if (stall->since_ms != 0) lines.back().second += " for " + time_since(stall->since_ms, now_ms);
        lines.emplace_back("reason", stall->message + " [" + stall->reason + "]");
    }
    lines.emplace_back("lag", amount(status.lag_records, status.lag_bytes));
    lines.emplace_back("rate", human_bytes(status.rate) + "/s");
    lines.emplace_back("catch up in", catch_up_text(status));
    if (status.next_round_in_ms)
        lines.emplace_back("next round in", time_since(now_ms, now_ms + *status.next_round_in_ms));
    lines.emplace_back("copied", amount(status.copied_records, status.copied_bytes));
    if (status.wire_bytes != 0)
        lines.emplace_back("on the wire", human_bytes(status.wire_bytes) + ", or " +
                                              human_bytes(status.monthly_wire_bytes) + " a month");
    if (status.gaps.records > 0) {
        const std::uint64_t last_ms = status.gaps.last_ms;
        lines.emplace_back("gaps", formatted("{} dropped before being copied{}",
                                             counted(status.gaps.records, "record was", "records were"),
                                             last_ms == 0 ? "" : ", the last " + time_since(last_ms, now_ms) + " ago"));
    }
    if (!status.divergence.empty()) lines.emplace_back("diverged", status.divergence);
    if (status.dead_letters > 0) lines.emplace_back("dead letters", std::to_string(status.dead_letters));
    lines.emplace_back("last contact",
                       status.last_contact_ms == 0 ? "-" : time_since(status.last_contact_ms, now_ms) + " ago");
    lines.emplace_back("runs on", info.node);
    return lines;
}

void add_link_definition_lines(const LinkInfo& info, LinkLines& lines) {
    const LinkDefinition& link = info.link;
    const std::string& mesh = info.status.remote_mesh;
    lines.emplace_back(
        "remote",
        join(link.remotes) + (mesh.empty() || remote_kind_of(link) != RemoteKind::sedge ? "" : " (mesh " + mesh + ")"));
    const RemoteOptions& remote = link.remote;
    for (const auto& line :
         LinkLines{{"delivery", link_delivery(info)},
                   {"remote user", remote.user},
                   {"client id", remote.client_id},
                   {"mechanism", remote.mechanism},
                   {"profile", remote.profile},
                   {"dead letter", remote.dead_letter},
                   {"message rate", remote.message_rate == 0 ? "" : std::to_string(remote.message_rate) + "/s"},
                   {"proxy", remote.proxy_user.empty() ? remote.proxy : remote.proxy_user + "@" + remote.proxy}}) {
        if (!line.second.empty()) lines.push_back(line);
    }
    if (!link.push.empty()) lines.emplace_back("push", join(link.push));
    if (!link.pull.empty()) lines.emplace_back("pull", join(link.pull));
    if (!link.keys.empty()) lines.emplace_back("keys", printable(join(link.keys)));
    if (!link.as.empty()) lines.emplace_back("as", link.as);
    if (!link.pull_as.empty()) lines.emplace_back("pull as", link.pull_as);
    if (!link.key_prefix.empty()) lines.emplace_back("key prefix", link.key_prefix);
    if (link.from_end || link.from_ms != 0)
        lines.emplace_back("from", link.from_end ? "end" : "@" + std::to_string(link.from_ms));
    lines.emplace_back("rate limit", link.rate == 0 ? "-" : format_size_bytes(link.rate) + "/s");
    lines.emplace_back("priority", link_priority_text(link));
    lines.emplace_back("keep until sent", link.keep_until_sent ? "yes" : "no");
    if (link.every_ms != 0) lines.emplace_back("every", format_duration_ms(link.every_ms));
    if (link.keep_alive_ms != 0) lines.emplace_back("keep-alive", format_duration_ms(link.keep_alive_ms));
    lines.emplace_back("compression", link.compression);
    if (link.public_key.empty()) return;
    lines.emplace_back("remote mesh key", link.remote_mesh_key);
    lines.emplace_back("public key", link.public_key);
}

std::string link_topics_table(const std::vector<LinkTopicStatus>& topics, Display display) {
    Table table({"TOPIC", "DIRECTION", "TARGET", "PARTITIONS", "LAG", "LAG_BYTES", "GAPS", "STALL"});
    for (const LinkTopicStatus& each : topics) {
        table.row({each.topic, each.is_pull ? "pull" : "push", each.target, std::to_string(each.partitions.size()),
                   std::to_string(each.lag_records), human_bytes(each.lag_bytes), std::to_string(each.gaps.records),
                   each.stall ? each.stall->message + " [" + each.stall->reason + "]" : "-"},
                  each.stall ? Tone::bad : Tone::plain);
    }
    return table.text(display);
}

}  // namespace

std::string links_table(const std::vector<LinkInfo>& links, Display display) {
    Table table({"LINK", "STATE", "LAG", "RATE", "CATCH_UP", "REMOTE", "PUSH", "PULL", "REASON"});
    for (const auto& [link, node, status] : links) {
        table.row(
            {link.name, std::string(to_string(status.state)), std::to_string(status.lag_records),
             human_bytes(status.rate) + "/s", catch_up_text(status), join(link.remotes), link_patterns_text(link.push),
             link_patterns_text(link.pull), status.stall ? status.stall->reason : "-"},
            link_tone(status.state));
    }
    return table.text(display);
}

std::string link_description(const LinkInfo& info, std::uint64_t now_ms, Display display) {
    LinkLines lines = link_status_lines(info, now_ms);
    add_link_definition_lines(info, lines);
    std::string text = labelled_lines(lines, link_tone(info.status.state), display);
    if (!info.status.topics.empty()) return text + "\n" + link_topics_table(info.status.topics, display);
    return info.status.state == LinkState::caught_up ? text + "\nNo topic matches the link yet.\n" : text;
}

}  // namespace sedge::cli
