#include "client/cli/definitions/commands.h"

#include <filesystem>
#include <memory>

#include "client/cli/command_builder.h"
#include "client/cli/definitions/plan.h"
#include "client/cli/input_file.h"
#include "client/cli/link/link_settings.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli::definitions {
namespace {

constexpr const char* kApplyNotes =
    "The file has the form that `sedge export` prints. With a ticket, which is the file `ticket` of the profile unless "
    "the file names another, it also joins the hub. A wrong file changes nothing, and exits with 2.";

struct ApplyArguments {
    std::string path;
    bool is_check = false, prunes = false, accepts_loss = false;
};

Definitions definitions_of(const MeshState& mesh) {
    Definitions all;
    for (const TopicInfo& each : mesh.topics) all.topics.push_back({each.name, settings_of(each)});
    for (const MqttRule& each : mesh.rules.rules) add_text(all.rules, each.filter, each.topic);
    for (const UserInfo& each : mesh.users) all.users.push_back({each.name, settings_of(each)});
    for (const ZmqEntryInfo& each : mesh.entries) all.entries.push_back({each.entry.name, settings_of(each.entry)});
    for (const LinkDefinition& each : mesh.links) all.links.push_back({each.name, link_settings_of(each)});
    for (const SiteExpectation& each : mesh.expectations)
        add_text(all.expectations, each.pattern, format_duration_ms(each.within_ms));
    for (auto* sections : {&all.topics, &all.users, &all.entries, &all.links})
        std::ranges::sort(*sections, {}, &Section::name);
    std::ranges::sort(all.expectations, {}, &Setting::key);
    return all;
}

std::string definitions_json(const Definitions& all) {
    using json_views::Json;
    const auto settings_view = [](const Settings& settings) {
        Json view = Json::object();
        for (const Setting& each : settings)
            view[each.key] = each.form == Setting::Form::list      ? Json(each.values)
                             : each.form == Setting::Form::literal ? Json::parse(each.value())
                                                                   : Json(each.value());
        return view;
    };
    const auto sections_view = [&settings_view](const std::vector<Section>& sections) {
        Json view = Json::object();
        for (const Section& each : sections) view[each.name] = settings_view(each.settings);
        return view;
    };
    return json_views::document({{"topics", sections_view(all.topics)},
                                 {"rules", settings_view(all.rules)},
                                 {"users", sections_view(all.users)},
                                 {"entries", sections_view(all.entries)},
                                 {"links", sections_view(all.links)},
                                 {"expectations", settings_view(all.expectations)}},
                                JsonStyle::indented);
}

int export_definitions(const Context& context, const ApplyArguments& /*arguments*/) {
    MeshState mesh(context);
    if (const Status status = mesh.read(); !status.ok()) return report_failure(context, "export", status);
    const Definitions all = definitions_of(mesh);
    return print(context.json ? definitions_json(all) : format_definitions(all)) ? kDone : kLeftUndone;
}

// Empty: there is none.
std::string ticket_path(const Context& context, const Definitions& wanted) {
    if (const Setting* named = find_setting(wanted.top, "ticket"))
        return named->value().empty() ? "" : (wanted.folder / named->value()).string();
    const std::string path = context.profile + "/ticket";
    std::error_code ignored;
    return !context.profile.empty() && std::filesystem::exists(path, ignored) ? path : "";
}

int apply_definitions(const Context& context, const ApplyArguments& arguments) {
    const Result<std::string> bytes = read_whole_input(arguments.path, kMaxFileBytes);
    if (!bytes.ok()) return refuse_usage(arguments.path + ": " + bytes.status().message);
    const Result<Definitions> wanted = parse_definitions(*bytes, arguments.path);
    if (!wanted.ok()) return refuse_usage(wanted.status().message);
    MeshState mesh(context);
    Plan plan{mesh, *wanted, arguments.prunes, arguments.accepts_loss};
    if (const std::string path = ticket_path(context, *wanted); !path.empty()) {
        Result<InvitationFile> ticket = read_ticket(path);
        if (!ticket.ok()) return refuse_usage(ticket.status().message);
        plan.ticket = std::move(ticket).value();
    }
    if (const Status status = mesh.read(); !status.ok())
        return report_failure(context, "apply " + arguments.path, status);
    plan_all(plan);
    check_new_ticket(plan);
    if (plan.mistakes.empty()) {
        check_hub_partitions(plan);
        add_doubts(plan);
    }
    return carry_out(context, plan, arguments.path, arguments.is_check);
}

}  // namespace

void add_definition_commands(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<ApplyArguments>();
    run(add(app, "export", "Print the mesh's topics, rules, users, entries and links as a file",
            "sedge export >site.toml", "The file has no secret and no record; `sedge backup` copies those."),
        context, arguments, export_definitions);
    auto* applying = add(app, "apply", "Make the mesh match a file", "sedge apply site.toml", kApplyNotes);
    applying->add_option("file", arguments->path, "The file; - is standard input")->required();
    applying->add_flag("--check", arguments->is_check, "Only print the differences; exit with 1 if there are any");
    applying->add_flag("--prune", arguments->prunes, "Also remove what the file does not have");
    applying->add_flag("--accept-loss", arguments->accepts_loss,
                       "Confirm that pruned topics and a shorter retention delete records");
    run(applying, context, arguments, apply_definitions);
}

}  // namespace sedge::cli::definitions
