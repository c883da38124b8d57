#include "client/cli/scaling/move_output.h"

#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli {
namespace {

std::string bytes_cell(std::uint64_t bytes, Display display) {
    return display == Display::pipe ? std::to_string(bytes) : human_bytes(bytes);
}

std::string unlisted_line(const MovesResponse& moves) {
    if (moves.count <= moves.moves.size()) return {};
    return formatted("and {} more\n", moves.count - moves.moves.size());
}

}  // namespace

std::string moves_text(std::uint64_t count) { return counted(count, "move"); }

std::string partition_text(const MoveInfo& move) { return formatted("{}/{}", move.topic, move.partition.value); }

std::string plan_table(const MovesResponse& moves, Display display) {
    if (moves.moves.empty()) return {};
    // Only a partition's leader knows its size, and not every request asks the leaders.
    Table table({"TOPIC", "PARTITION", "FROM", "TO", "BYTES"});
    for (const MoveInfo& move : moves.moves) {
        table.row({move.topic, std::to_string(move.partition.value), join(move.from), join(move.to),
                   moves.bytes_total == 0 ? "-" : bytes_cell(move.bytes_total, display)});
    }
    return table.text(display) + unlisted_line(moves);
}

std::string progress_table(const MovesResponse& moves, Display display) {
    Table table({"TOPIC", "PARTITION", "FROM", "TO", "STATE", "COPIED", "BYTES", "REASON"});
    for (const MoveInfo& move : moves.moves) {
        table.row({move.topic, std::to_string(move.partition.value), join(move.from), join(move.to), move.state,
                   bytes_cell(move.bytes_copied, display), bytes_cell(move.bytes_total, display),
                   move.reason.empty() ? "-" : move.reason},
                  move.reason.empty() ? Tone::plain : Tone::warning);
    }
    return table.text(display) + unlisted_line(moves);
}

std::string json_of(const MovesResponse& moves, const MoveOutcome& outcome) {
    json_views::Json json = json_views::Json::object();
    if (outcome.node) json["node"] = *outcome.node;
    if (outcome.dry_run) json["dry_run"] = true;
    if (outcome.done) json["done"] = *outcome.done;
    json.update(json_views::moves_view(moves));
    return json_views::document(json, JsonStyle::indented);
}

}  // namespace sedge::cli
