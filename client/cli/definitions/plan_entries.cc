// The plain ZeroMQ sockets of a plan. The node checks their settings.
#include <algorithm>

#include "client/cli/definitions/plan.h"

namespace sedge::cli::definitions {
namespace {

Result<ZmqDefinition> read_entry(Plan& plan, const Section& section) {
    ZmqDefinition entry{section.name};
    std::string direction, bind, connect;
    const std::vector<std::pair<std::string, std::string*>> fields{{"direction", &direction},
                                                                   {"socket", &entry.socket},
                                                                   {"bind", &bind},
                                                                   {"connect", &connect},
                                                                   {"topic", &entry.topic}};
    for (const Setting& each : section.settings) {
        const auto field = std::ranges::find(fields, each.key, &std::pair<std::string, std::string*>::first);
        if (field != fields.end()) {
            if (plan.is_single(each)) *field->second = each.value();
        } else if (each.key == "nodes") {
            entry.nodes = each.values;
        } else {
            for (const std::string& value : each.values) entry.config.push_back({each.key, value});
        }
    }
    if (direction != "in" && direction != "out") return mistake(R"(give direction = "in" or "out")");
    if (bind.empty() == connect.empty()) return mistake("give either bind or connect");
    entry.input = direction == "in";
    entry.connects = bind.empty();
    entry.address = bind + connect;
    return entry;
}

bool bind_alike(const ZmqDefinition& one, const ZmqDefinition& other) {
    const bool share_node = one.nodes.empty() || other.nodes.empty() ||
                            std::ranges::find_first_of(one.nodes, other.nodes) != one.nodes.end();
    return !one.connects && !other.connects && one.address == other.address && share_node;
}

bool is_paused(const ZmqEntryInfo& info) {
    return std::ranges::contains(info.sockets, socket_state::kPaused, &ZmqSocketStatus::state);
}

void plan_entry(Plan& plan, const Section& section, const ZmqDefinition& entry) {
    plan.used_topics.insert(entry.topic);
    for (const ZmqSetting& each : entry.config) {
        if (each.key == "dead_letter" || each.key == "results") plan.used_topics.insert(each.value);
    }
    const ZmqEntryInfo* old = plan.mesh.find_entry(entry.name);
    std::string detail = difference_text(old != nullptr ? settings_of(old->entry) : Settings(), settings_of(entry));
    if (detail.empty()) return;
    const Reply checked = plan.mesh.calls.call({}, AddZmqEntryRequest{entry, true, true});
    if (!checked.status.ok()) return plan.refuse(section, checked.status);
    if (!std::get<ZmqEntriesResponse>(checked.body).changed) return;
    if (old != nullptr && is_paused(*old))
        return plan.refuse(section.line,
                           "a change would resume the paused entry '" + entry.name + "'; run `sedge zmq resume` first");
    plan.changes.push_back(
        {old != nullptr ? "change" : "add", "entry", entry.name, std::move(detail),
         [&calls = plan.mesh.calls, entry] { return calls.call({}, AddZmqEntryRequest{entry, true}).status; }});
}

}  // namespace

Settings settings_of(const ZmqDefinition& entry) {
    Settings settings{{"direction", {entry.input ? "in" : "out"}},
                      {"socket", {entry.socket}},
                      {entry.connects ? "connect" : "bind", {entry.address}},
                      {"topic", {entry.topic}}};
    add_texts(settings, "nodes", entry.nodes);
    std::vector<ZmqSetting> config = entry.config;
    std::ranges::stable_sort(config, {}, &ZmqSetting::key);
    for (ZmqSetting& each : config) {
        if (settings.back().key == each.key)
            settings.back().form = Setting::Form::list;
        else
            settings.push_back({each.key});
        settings.back().values.push_back(std::move(each.value));
    }
    return settings;
}

void plan_entries(Plan& plan) {
    for (const ZmqEntryInfo& each : plan.mesh.entries) {
        const std::string& name = each.entry.name;
        if (!plan.prunes || std::ranges::contains(plan.wanted.entries, name, &Section::name)) continue;
        plan.changes.push_back({"remove", "entry", name, {}, [&calls = plan.mesh.calls, name] {
                                    return calls.call({}, RemoveZmqEntryRequest{name}).status;
                                }});
    }
    std::vector<ZmqDefinition> earlier;
    for (const Section& section : plan.wanted.entries) {
        const Result<ZmqDefinition> entry = read_entry(plan, section);
        if (!entry.ok()) {
            plan.refuse(section, entry.status());
        } else if (std::ranges::any_of(earlier,
                                       [&entry](const ZmqDefinition& each) { return bind_alike(each, *entry); })) {
            plan.refuse(section, mistake("bind: another entry of the file has this address"));
        } else {
            plan_entry(plan, section, earlier.emplace_back(*entry));
        }
    }
}

}  // namespace sedge::cli::definitions
