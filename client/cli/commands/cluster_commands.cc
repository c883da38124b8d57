// `sedge cluster ...`: the work.
#include <algorithm>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/cli/output/json_output.h"
#include "client/cli/output/output.h"
#include "client/cli/output/problem_groups.h"
#include "client/cli/scaling/move_output.h"
#include "client/cli/output/table.h"
#include "schema/support/counted.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"

namespace sedge::cli {
namespace {

// The nodes are what the user asked for, so a node that is too busy to list moves must not hold them up.
MovesResponse moves_if_known(Context context, const std::string& node) {
    constexpr std::uint32_t kMovesPatienceMs = 1'500;
    context.prefer_node(node);
    auto moves = Admin(context.connect_options(), std::min(context.timeout_ms, kMovesPatienceMs)).list_moves();
    return moves.ok() ? std::move(*moves) : MovesResponse{};
}

}  // namespace

int cluster_info(const Context& context) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto cluster = admin.cluster_info();
    if (!cluster.ok()) return report_failure(context, "cluster info", cluster.status(), admin.last_node());
    const MovesResponse moves = moves_if_known(context, admin.last_node());
    if (context.json) return print(cluster_json(*cluster, kIndented, moves.count)) ? kDone : kLeftUndone;
    const bool has_retiring = std::ranges::any_of(cluster->nodes, [](const NodeInfo& node) { return !node.retiring.empty(); });
    std::vector<std::string> titles{"NODE", "ADDRESS", "STATE", "VERSION", "VOTER", "LABELS"};
    if (has_retiring) titles.emplace_back("RETIRING");
    Table table(std::move(titles));
    for (const auto& node : cluster->nodes) {
        std::vector<std::string> labels;
        for (const auto& [key, value] : node.labels) labels.push_back(key + "=" + value);
        std::vector<std::string> cells{node.name, node.address, node.state, node.version, node.voter ? "yes" : "no", labels.empty() ? "-" : join(labels)};
        if (has_retiring) cells.push_back(node.retiring.empty() ? "-" : node.retiring);
        table.row(std::move(cells), node.state == "alive" ? Tone::plain : node.state == "dead" ? Tone::bad : Tone::warning);
    }
    std::string text = "mesh  " + cluster->mesh_id + "\n\n" + table.text(context.display);
    if (moves.count != 0)
        text += "\n" + moves_text(moves.count) + " under way, " + human_bytes(moves.bytes_copied) + " of " + human_bytes(moves.bytes_total) +
                " copied; see `sedge partition moves`\n";
    return print(text) ? kDone : kLeftUndone;
}

namespace {

// "3 nodes vote, 2 alive", and what to do if those are too few to decide.
std::string voters_text(const ClusterInfoResponse& cluster) {
    const auto alive = std::count_if(cluster.nodes.begin(), cluster.nodes.end(),
                                     [](const NodeInfo& node) { return node.voter && node.state == "alive"; });
    std::string text = counted(cluster.voters, "node votes, ", "nodes vote, ") + std::to_string(alive) +
                       (static_cast<std::uint32_t>(alive) * 2 > cluster.voters ? " alive" : " alive: too few to decide anything; start the others") + "\n";
    if (!cluster.next_voters.empty()) text += "a change is under way: " + printable(join(cluster.next_voters)) + " are to vote\n";
    return text;
}

}  // namespace

int cluster_voters(const Context& context) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto cluster = admin.cluster_info();
    if (!cluster.ok()) return report_failure(context, "cluster voters", cluster.status(), admin.last_node());
    if (context.json) return print(voters_json(*cluster, kIndented)) ? kDone : kLeftUndone;
    Table table({"NODE", "STATE", "VOTES", "NEXT"});
    for (const auto& node : cluster->nodes) {
        const bool next = std::find(cluster->next_voters.begin(), cluster->next_voters.end(), node.name) != cluster->next_voters.end();
        const bool will = cluster->next_voters.empty() ? node.voter : next;
        if (node.voter || will) table.row({node.name, node.state, node.voter ? "yes" : "no", cluster->next_voters.empty() ? "-" : will ? "yes" : "no"});
    }
    return print(voters_text(*cluster) + "\n" + table.text(context.display)) ? kDone : kLeftUndone;
}

int cluster_health(const Context& context) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto health = admin.cluster_health();
    if (!health.ok()) return report_failure(context, "cluster health", health.status(), admin.last_node());
    const int code = health->healthy ? kDone : kRefused;
    if (context.json) return print(health_json(*health, kIndented)) ? code : static_cast<int>(kLeftUndone);
    std::string text = in_tone(health->healthy ? "healthy" : "not healthy", health->healthy ? Tone::good : Tone::bad, context.display) + "\n";
    if (!health->problems.empty()) {
        Table table({health->healthy ? "NOTICE" : "PROBLEM", "SUBJECT", "WHAT TO DO"});
        for (const auto& problem : grouped_problems(health->problems, context.display != Display::pipe))
            table.row({problem.kind, problem.subject, problem.message});
        text += "\n" + table.text(context.display);
    }
    if (!health->notes.empty()) {
        Table table({"NOTE", "SUBJECT", "WHAT TO DO"});
        for (const auto& note : grouped_problems(health->notes, context.display != Display::pipe)) table.row({note.kind, note.subject, note.message});
        text += "\n" + table.text(context.display);
    }
    return print(text) ? code : static_cast<int>(kLeftUndone);
}

}  // namespace sedge::cli
