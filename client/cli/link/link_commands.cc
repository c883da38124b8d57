#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "client/cli/clocks.h"
#include "client/cli/definitions/mesh_state.h"
#include "client/cli/link/commands.h"
#include "client/cli/link/link_settings.h"
#include "client/cli/link/link_text.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "schema/support/closest_name.h"
#include "schema/support/quantity.h"
#include "schema/support/text/link_json.h"
#include "schema/topics/topic_pattern.h"

namespace sedge::cli {
namespace {

constexpr std::uint64_t kLinkConnectWaitMs = 2'000, kLinkPollMs = 50;

int print_link_line(const std::string& line) { return print(line + "\n") ? kDone : kLeftUndone; }

int report_link_failure(const Context& context, Admin& admin, const char* verb, const std::string& name,
                        Status status) {
    const std::string node = admin.last_node();
    if (status.code == ErrorCode::unknown_link) {
        std::vector<std::string> names;
        if (const auto listed = admin.list_links(); listed.ok()) {
            for (const LinkInfo& each : *listed) names.push_back(each.link.name);
        }
        status.message += did_you_mean(name, names);
    }
    return report_failure(context, std::string(verb) + " link " + std::string(excerpt(name)), status, node);
}

// A link waits for a topic that comes later, so a mistyped name would look caught up.
void warn_of_missing_topics(Admin& admin, const LinkDefinition& link) {
    for (const std::string& name : link.push) {
        if (is_topic_pattern(name)) continue;
        if (const auto topic = admin.describe_topic(name);
            !topic.ok() && topic.status().code == ErrorCode::unknown_topic)
            complain("warning: there is no topic '" + name + "' to push yet");
    }
}

// `done` and `unchanged` complete the sentence "link NAME ...".
int print_link_change(const Context& context, const LinkResponse& change, const char* done, const char* unchanged) {
    if (!change.warning.empty()) complain("warning: " + change.warning);
    if (context.json) return print_link_line(link_change_json(change));
    return print_link_line("link " + change.link.name + " " + (change.changed ? done : unchanged));
}

int alter_link_with(const Context& context, const AlterLinkRequest& request, const char* verb, const char* done,
                    const char* unchanged) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto change = admin.alter_link(request);
    if (!change.ok()) return report_link_failure(context, admin, verb, std::string(request.link), change.status());
    return print_link_change(context, *change, done, unchanged);
}

}  // namespace

// A link is meant to outlast outages, so a stall is a warning and no failure.
void warn_if_link_stalls(Admin& admin, const std::string& name) {
    for (const std::uint64_t deadline_ms = monotonic_ms() + kLinkConnectWaitMs; monotonic_ms() < deadline_ms;) {
        const auto listed = admin.list_links(name);
        if (!listed.ok() || listed->empty()) return;
        const LinkStatus& status = listed->front().status;
        if (status.stall) {
            complain("warning: link " + name + " is stored, but stalled, and keeps trying: " + status.stall->message +
                     " [" + status.stall->reason + "]");
        }
        if (status.state != LinkState::connecting) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(kLinkPollMs));
    }
}

int link_create(const Context& context, const LinkArguments& arguments) {
    const Result<NewLink> wanted = link_of(arguments, false);
    if (!wanted.ok()) return refuse_usage(wanted.status().message);
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto level = needs_feature_level_5(wanted->definition)
                           ? definitions::await_feature_level_5(admin, context.timeout_ms)
                           : ClusterInfoResponse{};
    const auto change = level.ok() ? admin.create_link(*wanted) : level.status();
    if (!change.ok()) return report_link_failure(context, admin, "create", arguments.name, change.status());
    const int code = print_link_change(context, *change, arguments.replace ? "stored" : "created",
                                       "exists already, with this definition");
    warn_of_missing_topics(admin, change->link);
    if (!arguments.no_wait) warn_if_link_stalls(admin, arguments.name);
    return code;
}

int link_list(const Context& context, const LinkArguments& /*arguments*/) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto links = admin.list_links();
    if (!links.ok()) return report_failure(context, "list links", links.status(), admin.last_node());
    if (context.json) return print_link_line(links_json({*links}));
    return print(links_table(*links, context.display)) ? kDone : kLeftUndone;
}

int link_describe(const Context& context, const LinkArguments& arguments) {
    if (const Status status = check_link_name(arguments.name); !status.ok()) return refuse_usage(status.message);
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto links = admin.list_links(arguments.name);
    if (!links.ok()) return report_link_failure(context, admin, "describe", arguments.name, links.status());
    if (context.json) return print_link_line(link_json(links->front()));
    return print(link_description(links->front(), unix_time_ms(), context.display)) ? kDone : kLeftUndone;
}

int link_pause(const Context& context, const LinkArguments& arguments) {
    return alter_link_with(context, {.link = arguments.name, .paused = true}, "pause", "paused", "is paused already");
}

int link_resume(const Context& context, const LinkArguments& arguments) {
    return alter_link_with(context, {.link = arguments.name, .paused = false}, "resume", "resumed",
                           "is not paused, and goes on at once");
}

int link_alter(const Context& context, const LinkArguments& arguments, const Settings& given) {
    if (given.empty() && arguments.unset.empty())
        return refuse_usage("say what to change; see `sedge link alter --help`");
    // These two change while the link stays connected.
    const auto priority =
        arguments.priorities.size() == 1 ? parse_whole_number(arguments.priorities.front()) : std::nullopt;
    if (priority > limits::kMaxLinkPriority) return refuse_usage("--priority: must be 0 to 1000");
    if (arguments.unset.empty() && given.size() == (arguments.rate ? 1U : 0U) + (priority ? 1U : 0U)) {
        return alter_link_with(context, {.link = arguments.name, .rate = arguments.rate, .priority = priority}, "alter",
                               "altered", "has these settings already");
    }
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto level = definitions::await_feature_level_5(admin, context.timeout_ms);
    const auto links = level.ok() ? admin.list_links(arguments.name) : level.status();
    if (!links.ok()) return report_link_failure(context, admin, "alter", arguments.name, links.status());
    Settings settings = overlaid(link_settings_of(links->front().link), given);
    const std::vector<std::string> known = link_setting_keys();
    for (const std::string& each : arguments.unset) {
        const std::string key = folded_name(each);
        if (!std::ranges::contains(known, key))
            return refuse_usage("--unset: a link has no option '" + each + "'" + did_you_mean(key, known));
        std::erase_if(settings, [&key](const Setting& setting) { return setting.key == key; });
    }
    Result<NewLink> wanted = link_from(arguments.name, settings, {}, true);
    if (!wanted.ok()) return refuse_usage(wanted.status().message);
    wanted->definition.paused = links->front().link.paused;
    const auto change = admin.create_link(*wanted);
    if (!change.ok()) return report_link_failure(context, admin, "alter", arguments.name, change.status());
    return print_link_change(context, *change, "altered", "has these settings already");
}

int link_delete(const Context& context, const LinkArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    if (const Status status = admin.delete_link(arguments.name); !status.ok())
        return report_link_failure(context, admin, "delete", arguments.name, status);
    // The mesh has accepted the name, so it needs no escaping.
    return print_link_line(context.json ? R"({"link":")" + arguments.name + R"(","deleted":true})"
                                        : "link " + arguments.name + " deleted");
}

}  // namespace sedge::cli
