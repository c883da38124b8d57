// `sedge zmq ...`: the work.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "client/cli/one_request.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/plain_sockets/commands.h"
#include "client/cli/plain_sockets/entry_text.h"
#include "client/cli/plain_sockets/proxy_plan.h"
#include "schema/support/ipc_address.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/zmq_json.h"
#include "schema/topics/topic_settings.h"

namespace sedge::cli {
namespace {

const ZmqEntryInfo* find_entry(const std::vector<ZmqEntryInfo>& entries, const std::string& name) {
    const auto found = std::ranges::find_if(entries, [&](const ZmqEntryInfo& each) { return each.entry.name == name; });
    return found == entries.end() ? nullptr : &*found;
}

// The entry of this name, or else those of the proxy of this name.
std::vector<std::string> names_meant(const std::vector<ZmqEntryInfo>& entries, const std::string& name) {
    std::vector<std::string> names;
    for (const std::string_view each : kProxySides) {
        if (find_entry(entries, name + std::string(each)) != nullptr) names.push_back(name + std::string(each));
    }
    return names.empty() || find_entry(entries, name) != nullptr ? std::vector{name} : names;
}

// Waits until the nodes have opened or closed the entry's sockets, and warns of those that have not. Returns all
// entries.
std::vector<ZmqEntryInfo> await_sockets(backup::MeshCalls& calls, const std::string& name) {
    constexpr auto kPatience = std::chrono::seconds(7);
    constexpr auto kPause = std::chrono::milliseconds(50);
    const auto is_changing = [](const ZmqSocketStatus& each) {
        return each.state == socket_state::kStarting || each.state == socket_state::kStopping;
    };
    for (const auto end = std::chrono::steady_clock::now() + kPatience;; std::this_thread::sleep_for(kPause)) {
        Reply reply = calls.call({}, ListZmqEntriesRequest{});
        if (!reply.status.ok()) return {};
        std::vector<ZmqEntryInfo> entries = std::move(std::get<ZmqEntriesResponse>(reply.body).entries);
        const ZmqEntryInfo* info = find_entry(entries, name);
        if (info == nullptr) return entries;
        if (std::ranges::any_of(info->sockets, is_changing) && std::chrono::steady_clock::now() < end) continue;
        for (const ZmqSocketStatus& each : info->sockets) {
            if (each.state != socket_state::kRunning)
                complain("warning: node '" + each.node +
                         "': " + (each.cause.empty() ? "the socket is still " + each.state : each.cause));
        }
        return entries;
    }
}

void warn_of_twins(const std::vector<ZmqEntryInfo>& entries, const std::string& name) {
    const ZmqEntryInfo* own = find_entry(entries, name);
    if (own == nullptr || !own->entry.connects) return;
    for (const ZmqEntryInfo& each : entries) {
        if (&each != own && each.entry.connects && each.entry.address == own->entry.address &&
            each.entry.topic == own->entry.topic)
            complain("warning: the entry '" + each.entry.name +
                     "' has the same address and topic, so messages may come twice");
    }
}

void warn_of_missing_topics(backup::MeshCalls& calls, const ZmqDefinition& entry) {
    std::vector<std::string> topics{entry.topic};
    for (const ZmqSetting& each : entry.config) {
        if (each.key == "dead_letter" || each.key == "results") topics.push_back(each.value);
    }
    for (const std::string& each : topics) {
        if (calls.call({}, DescribeTopicRequest{each}).status.code == ErrorCode::unknown_topic)
            complain("warning: the entry waits for a topic that does not exist; run: sedge topic create " + each);
    }
}

// A node has another working directory.
std::string whole_path(const std::string& path) {
    std::error_code ignored;
    return path.empty() || path.find_first_of("@*~") == 0 ? path : std::filesystem::absolute(path, ignored).string();
}

std::string whole_address(const std::string& address) {
    return is_ipc_address(address) ? std::string(kIpcScheme) + whole_path(address.substr(kIpcScheme.size())) : address;
}

Result<std::vector<ZmqSetting>> settings_from(const std::vector<std::string>& texts) {
    constexpr std::size_t kKeyCharacters = 40;
    std::vector<ZmqSetting> settings;
    for (const std::string_view each : texts) {
        const std::size_t equals = each.find('=');
        if (equals == std::string_view::npos)
            return Status{ErrorCode::bad_request, "'" + std::string(each) + "' is not KEY=VALUE"};
        // A value may be a space.
        auto& [key, value] =
            settings.emplace_back(std::string(trimmed(each.substr(0, equals))), std::string(each.substr(equals + 1)));
        if (key == "secret_key" && value.size() == kKeyCharacters && !value.ends_with(".key") &&
            !value.starts_with('/'))
            return Status{ErrorCode::bad_request, "secret_key names a key file of the node; the mesh stores no secret"};
        if (key == "secret_key" || (key == "server_key" && value.ends_with(".key"))) value = whole_path(value);
    }
    return settings;
}

Result<ZmqDefinition> definition_from(const EntryArguments& given) {
    if (given.is_input == given.is_output) return Status{ErrorCode::bad_request, "give either --in or --out"};
    if (given.bind.empty() == given.connect.empty())
        return Status{ErrorCode::bad_request, "give either --bind or --connect"};
    auto settings = settings_from(given.config);
    if (!settings.ok()) return settings.status();
    return ZmqDefinition{
        given.name,  given.is_input, given.socket,        given.bind.empty(), whole_address(given.bind + given.connect),
        given.topic, given.nodes,    std::move(*settings)};
}

// A topic that exists takes the settings that were given.
// True if the settings of an existing topic have changed.
Result<bool> make_topics(Admin& admin, const std::vector<NewTopic>& topics) {
    bool has_changed = false;
    for (const NewTopic& each : topics) {
        const auto created = admin.create_topic(each);
        if (created.ok()) continue;
        const auto before = admin.describe_topic(each.name);
        if (!before.ok()) return created.status();
        const auto after = each.config.empty() ? before : admin.alter_topic(each.name, each.config);
        if (!after.ok()) return after.status();
        has_changed = has_changed || after->config != before->config;
    }
    return has_changed;
}

// Sends `Request` for each entry that the name means. Returns then(calls, names, whether any has changed).
template <class Request, class Then>
int change_entries(const Context& context, const std::string& what, const std::string& name, Then then) {
    return with_response<ZmqEntriesResponse>(context, what, ListZmqEntriesRequest{},
                                             [&](backup::MeshCalls& calls, const ZmqEntriesResponse& list) -> int {
                                                 const std::vector<std::string> names = names_meant(list.entries, name);
                                                 bool has_changed = false;
                                                 for (const std::string& each : names) {
                                                     const Reply reply = calls.call({}, Request{each});
                                                     if (!reply.status.ok())
                                                         return report_failure(context, what, reply.status);
                                                     has_changed |= std::get<ZmqEntriesResponse>(reply.body).changed;
                                                 }
                                                 return then(calls, names, has_changed);
                                             });
}

int print_entry_change(const Context& context, const std::string& name, bool changed, const std::string& outcome,
                       const std::string& noun = "entry") {
    return print(context.json ? entry_change_json(name, changed, JsonStyle::indented)
                              : printable(noun + " '" + name + "' " + outcome) + "\n")
               ? kDone
               : kLeftUndone;
}

}  // namespace

int proxy_add(const Context& context, const EntryArguments& arguments) {
    auto settings = settings_from(arguments.config);
    if (!settings.ok()) return refuse_usage(settings.status().message);
    const ProxyPlan plan =
        plan_proxy({arguments.name, arguments.pattern, whole_address(arguments.frontend),
                    whole_address(arguments.backend), arguments.connecting, arguments.nodes, std::move(*settings)});
    const std::string what = "cannot add the proxy";
    return with_response<ZmqEntriesResponse>(
        context, what, ListZmqEntriesRequest{}, [&](backup::MeshCalls& calls, const ZmqEntriesResponse& before) -> int {
            Admin admin(context.connect_options(), context.timeout_ms);
            const Result<bool> has_new_settings = make_topics(admin, plan.topics);
            if (!has_new_settings.ok())
                return report_failure(context, what, has_new_settings.status(), admin.last_node());
            bool has_changed = false;
            // The backend is first, so that a subscriber misses nothing that the frontend has taken.
            for (const ZmqDefinition* each : {&plan.backend, &plan.frontend}) {
                const Reply reply = calls.call({}, AddZmqEntryRequest{*each, arguments.replace});
                if (reply.status.ok()) {
                    has_changed |= std::get<ZmqEntriesResponse>(reply.body).changed;
                    continue;
                }
                if (has_changed && find_entry(before.entries, plan.backend.name) == nullptr)
                    calls.call({}, RemoveZmqEntryRequest{plan.backend.name});
                return report_failure(context, "cannot add " + each->name, reply.status);
            }
            for (const ZmqDefinition* each : {&plan.backend, &plan.frontend})
                warn_of_twins(await_sockets(calls, each->name), each->name);
            has_changed = has_changed || *has_new_settings;
            return print_entry_change(context, arguments.name, has_changed, has_changed ? "stored" : "exists already",
                                      "proxy");
        });
}

int entry_add(const Context& context, const EntryArguments& arguments) {
    const auto entry = definition_from(arguments);
    if (!entry.ok()) {
        complain(entry.status().message);
        return kUsage;
    }
    return with_response<ZmqEntriesResponse>(
        context, "cannot add the entry", AddZmqEntryRequest{*entry, arguments.replace},
        [&](backup::MeshCalls& calls, const ZmqEntriesResponse& response) {
            warn_of_twins(await_sockets(calls, entry->name), entry->name);
            warn_of_missing_topics(calls, *entry);
            return print_entry_change(context, entry->name, response.changed,
                                      response.changed ? "stored" : "exists already");
        });
}

int entry_list(const Context& context, const EntryArguments& /*arguments*/) {
    return with_response<ZmqEntriesResponse>(context, "cannot list the entries", ListZmqEntriesRequest{},
                                             [&](backup::MeshCalls&, const ZmqEntriesResponse& list) {
                                                 return print(context.json
                                                                  ? entries_json(list.entries, JsonStyle::indented)
                                                                  : entries_text(list.entries, context.display))
                                                            ? kDone
                                                            : kLeftUndone;
                                             });
}

int entry_describe(const Context& context, const EntryArguments& arguments) {
    return with_response<ZmqEntriesResponse>(
        context, "cannot describe the entry", ListZmqEntriesRequest{},
        [&](backup::MeshCalls&, const ZmqEntriesResponse& list) {
            std::vector<ZmqEntryInfo> meant;
            std::vector<std::string> texts;
            for (const std::string& each : names_meant(list.entries, arguments.name)) {
                if (const ZmqEntryInfo* info = find_entry(list.entries, each))
                    texts.push_back(entry_text(meant.emplace_back(*info), context.display));
            }
            if (meant.empty()) {
                complain("the mesh has no entry '" + arguments.name + "'; see: sedge zmq list");
                return kRefused;
            }
            const bool is_proxy = meant.front().entry.name != arguments.name;
            return print(!context.json ? join(texts, "\n")
                         : is_proxy    ? entries_json(meant, JsonStyle::indented)
                                       : entry_json(meant.front(), JsonStyle::indented))
                       ? kDone
                       : kLeftUndone;
        });
}

int entry_resume(const Context& context, const EntryArguments& arguments) {
    return change_entries<ResumeZmqEntryRequest>(
        context, "cannot resume the entry", arguments.name,
        [&](backup::MeshCalls& calls, const std::vector<std::string>& names, bool has_changed) {
            for (const std::string& each : names) warn_of_twins(await_sockets(calls, each), each);
            return print_entry_change(context, arguments.name, has_changed, has_changed ? "resumed" : "is not paused",
                                      names.front() == arguments.name ? "entry" : "proxy");
        });
}

int entry_remove(const Context& context, const EntryArguments& arguments) {
    return change_entries<RemoveZmqEntryRequest>(
        context, "cannot remove the entry", arguments.name,
        [&](backup::MeshCalls& calls, const std::vector<std::string>& names, bool has_changed) -> int {
            for (const std::string& each : names) {
                const std::vector<ZmqEntryInfo> left = await_sockets(calls, each);
                if (const ZmqEntryInfo* info = find_entry(left, each); info == nullptr || !info->in_file) continue;
                complain("the entry '" + each + "' is in its node's file; remove it there, and restart the node");
                return kRefused;
            }
            return print_entry_change(context, arguments.name, has_changed, has_changed ? "removed" : "does not exist",
                                      names.front() == arguments.name ? "entry" : "proxy");
        });
}

}  // namespace sedge::cli
