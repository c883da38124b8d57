#include "client/cli/backup/report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/text/iso_time.h"

namespace sedge::cli::backup {
namespace {

constexpr std::size_t kMaxComplaints = 20;  // of each kind; --json has them all

void complain_of_each(const std::vector<std::string>& lines, const std::string& prefix) {
    for (std::size_t i = 0; i < std::min(lines.size(), kMaxComplaints); ++i) complain(prefix + lines[i]);
    if (lines.size() > kMaxComplaints)
        complain(formatted("{}and {} more; --json lists them all", prefix, lines.size() - kMaxComplaints));
}

struct SummaryTotals {
    std::uint64_t records = 0, bytes = 0;
    std::set<std::string_view> groups;
};

SummaryTotals totals_of(const Manifest& manifest, const Summary& summary) {
    SummaryTotals totals;
    for (const std::size_t index : summary.copies) {
        for (const PartitionCopy& partition : manifest.copies[index].partitions) {
            totals.records += partition.records();
            totals.bytes += partition.bytes();
            for (const auto& [group, offset] : partition.groups) totals.groups.insert(group);
        }
    }
    return totals;
}

nlohmann::ordered_json copy_json(const TopicCopy& copy, std::size_t index) {
    using nlohmann::ordered_json;
    auto partitions = ordered_json::array();
    for (const PartitionCopy& partition : copy.partitions) {
        auto gaps = ordered_json::array();
        for (const Gap& gap : partition.gaps) gaps.push_back({{"from", gap.from.value}, {"to", gap.to.value}});
        auto groups = ordered_json::object();
        for (const auto& [group, offset] : partition.groups) groups[group] = offset.value;
        partitions.push_back({{"partition", partitions.size()},
                              {"start", partition.start.value},
                              {"end", partition.end.value},
                              {"gaps", std::move(gaps)},
                              {"groups", std::move(groups)}});
    }
    return {{"topic", copy.name},
            {"copy", index + 1},
            {"state", to_string(copy.state)},
            {"finished_ms", copy.finished_ms == 0 ? ordered_json(nullptr) : ordered_json(copy.finished_ms)},
            {"records", copy.records()},
            {"bytes", copy.bytes()},
            {"partitions", std::move(partitions)}};
}

std::string summary_text(const Context& context, const Manifest& manifest, const Summary& summary, bool is_complete) {
    Table table({"COPY", "TOPIC", "STATE", "AS OF", "PARTITIONS", "RECORDS", "SIZE"});
    for (const std::size_t index : summary.copies) {
        const TopicCopy& copy = manifest.copies[index];
        const bool is_finished = copy.finished_ms != 0;
        table.row({std::to_string(index + 1), copy.name, std::string(to_string(copy.state)),
                   is_finished ? format_iso_time(copy.finished_ms) : "unfinished",
                   std::to_string(copy.partitions.size()), std::to_string(copy.records()), human_bytes(copy.bytes())},
                  is_finished ? Tone::plain : Tone::warning);
    }
    const SummaryTotals totals = totals_of(manifest, summary);
    std::string line = summary.verb + " " + counted(summary.copies.size(), "topic") + " with " +
                       counted(totals.records, "record") + " (" + human_bytes(totals.bytes) + "), " +
                       counted(totals.groups.size(), "group") + " and " + counted(summary.users, "user");
    if (summary.copied_bytes != totals.bytes) line += "; this run copied " + human_bytes(summary.copied_bytes);
    if (!is_complete) line = "failed in part; see the messages";
    return (summary.copies.empty() ? "" : table.text(context.display)) + printable(summary.directory) + ": " + line +
           "\n";
}

}  // namespace

void Report::note(std::string text) {
    const std::lock_guard lock(mutex_);
    notes_.push_back(std::move(text));
}

void Report::advise(std::string text) {
    const std::lock_guard lock(mutex_);
    advice_.push_back(std::move(text));
}

void Report::problem(std::string text) {
    const std::lock_guard lock(mutex_);
    problems_.push_back(std::move(text));
}

void Report::problem(const std::string& subject, const Status& status) { problem(subject + ": " + status.message); }

bool Report::has_problems() const {
    const std::lock_guard lock(mutex_);
    return !problems_.empty();
}

int Report::print(const Context& context, const Manifest& manifest, const Summary& summary, ExitCode failure) {
    using nlohmann::ordered_json;
    std::string text;
    if (context.json) {
        const SummaryTotals totals = totals_of(manifest, summary);
        std::vector<std::string> notes = notes_;
        notes.insert(notes.end(), advice_.begin(), advice_.end());
        auto topics = ordered_json::array();
        for (const std::size_t index : summary.copies) topics.push_back(copy_json(manifest.copies[index], index));
        const ordered_json json{
            {"directory", summary.directory}, {"mesh_id", manifest.mesh_id}, {"complete", problems_.empty()},
            {"records", totals.records},      {"bytes", totals.bytes},       {"copied_bytes", summary.copied_bytes},
            {"groups", totals.groups.size()}, {"users", summary.users},      {"topics", std::move(topics)},
            {"notes", std::move(notes)},      {"problems", problems_}};
        text = json.dump(2, ' ', false, ordered_json::error_handler_t::replace) + "\n";
    } else {
        text = summary_text(context, manifest, summary, problems_.empty());
    }
    complain_of_each(notes_, "note: ");
    for (const std::string& each : advice_) complain("note: " + each);
    complain_of_each(problems_, "");
    const bool is_printed = cli::print(text);
    return !problems_.empty() ? failure : is_printed ? kDone : kLeftUndone;
}

int refuse(std::string_view what, const Status& status) {
    complain("cannot " + std::string(what) + ": " + status.message);
    return kRefused;
}

std::string offsets_text(Gap gap) { return formatted("offsets {} to {}", gap.from.value, gap.to.value - 1); }

}  // namespace sedge::cli::backup
