// `sedge site add|join|remove`: the work. Each is a plan of definitions.
#include <algorithm>
#include <filesystem>

#include "client/cli/definitions/plan.h"
#include "client/cli/exit_code.h"
#include "client/cli/link/link_settings.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/security/new_key_files.h"
#include "client/cli/security/permission_text.h"
#include "client/cli/sites/commands.h"
#include "client/cli/sites/ticket.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/z85.h"

namespace sedge::cli {
namespace {

using definitions::Definitions;
using definitions::MeshState;
using definitions::Plan;

// That of the ticket in --out if it still holds, and otherwise a new one.
Result<std::string> ticket_secret(const SiteArguments& arguments, const std::string& mesh_key, const UserInfo* user) {
    if (user != nullptr && !has_ticket(*user) && !user->permissions.empty())
        return mistake("the user '" + arguments.name + "' exists, and is no site with a ticket; choose another name");
    std::error_code ignored;
    const bool has_file = std::filesystem::exists(arguments.file, ignored);
    const Result<InvitationFile> old = read_ticket(arguments.file);
    if (has_file && (!old.ok() || old->site != arguments.name || old->mesh_key != mesh_key))
        return mistake(arguments.file + " exists, and is not this site's ticket to this hub");
    // After `site remove`, the file holds a cancelled ticket.
    const bool holds = has_file && user != nullptr && user->public_key == to_z85(keys_of(*old).public_key);
    if (holds && !arguments.renews) return old->secret_key;
    if (user != nullptr && !arguments.renews)
        return mistake(formatted(
            "the hub has '{}' already, but {} is not its valid ticket; --renew makes a new one, and cancels any other",
            arguments.name, arguments.file));
    const Result<Certificate> pair = make_key_pair();
    if (!pair.ok()) return pair.status();
    return to_z85(pair->secret_key.value_or(CurveKey{}));
}

// The hub's rules hold for all sites, so a new one must not turn the messages of another site around.
Status check_direction(const MeshState& mesh, const InvitationFile& ticket, const MqttRule& wanted) {
    for (const MqttRule& rule : mesh.rules.rules) {
        if (rule.topic == wanted.topic || !is_topic_of_sites(rule.topic) || !mqtt::overlaps(rule.filter, wanted.filter))
            continue;
        const auto is_that_rule = [&rule](const std::string& filter) { return rule.filter == "+/" + filter; };
        if (std::ranges::any_of(rule.topic == kUpTopic ? ticket.up : ticket.down, is_that_rule)) continue;
        return mistake(
            formatted("'{}' overlaps '{}', which goes {} for all sites. Choose another filter. If no site needs that "
                      "rule: sedge mqtt rule remove '{}'",
                      wanted.filter, rule.filter, rule.topic == kUpTopic ? "up" : "down", rule.filter));
    }
    return {};
}

Result<Definitions> hub_definitions(const MeshState& mesh, const InvitationFile& ticket,
                                    const SiteArguments& arguments) {
    Definitions wanted;
    for (const auto& [topic, filters] :
         {std::pair(std::string(kUpTopic), &ticket.up), std::pair(std::string(kDownTopic), &ticket.down)}) {
        if (mesh.find_topic(topic) == nullptr) wanted.topics.push_back({topic});
        for (const std::string& each : *filters) {
            const auto rule = std::ranges::find(mesh.rules.rules, "+/" + each, &MqttRule::filter);
            if (rule != mesh.rules.rules.end() && rule->topic != topic)
                return mistake(
                    formatted("the hub stores '{}' in '{}' already; choose another filter", rule->filter, rule->topic));
            if (rule != mesh.rules.rules.end()) continue;
            if (Status status = check_direction(mesh, ticket, {"+/" + each, topic}); !status.ok()) return status;
            add_text(wanted.rules, "+/" + each, topic);
        }
    }
    const UserInfo* old = mesh.find_user(ticket.site);
    UserInfo user = old != nullptr ? *old : UserInfo{ticket.site};
    user.public_key = to_z85(keys_of(ticket).public_key);
    user.has_old_credential = arguments.keeps_old;
    if (!has_ticket(user)) user.permissions = site_permissions(ticket.site);
    wanted.users.push_back({ticket.site, definitions::settings_of(user)});
    if (!arguments.within.empty() || !std::ranges::contains(mesh.expectations, ticket.site, &SiteExpectation::pattern))
        add_text(wanted.expectations, ticket.site, arguments.within.empty() ? "1h" : arguments.within);
    return wanted;
}

// A site is a user, and so has what every user has.
Status check_site_stays_within(const MeshState& mesh) {
    const UserInfo* everyone = mesh.find_user(std::string(kEveryUser));
    for (const Permission& each : everyone != nullptr ? everyone->permissions : std::vector<Permission>()) {
        const bool reaches_sites = pattern_matches(each.pattern, kUpTopic) || pattern_matches(each.pattern, kDownTopic);
        if (each.resource == ResourceKind::topic && reaches_sites &&
            !each.key.starts_with(std::string(kUserPlaceholder) + "/"))
            return mistake(
                formatted("every user has the permission {}, with which a site would reach the others' messages; give "
                          "it to single users instead",
                          permission_text(each)));
    }
    return {};
}

std::string routes_text(const InvitationFile& ticket) {
    std::string text;
    for (const std::string& each : ticket.up)
        text += printable(formatted("up:   {} is {}/{} at the hub", each, ticket.site, each)) + "\n";
    for (const std::string& each : ticket.down)
        text += printable(formatted("down: {}/{} is {} at the site", ticket.site, each, each)) + "\n";
    return text;
}

}  // namespace

int site_add(const Context& context, const SiteArguments& arguments) {
    if (!context.keys)
        return refuse_usage("a hub must be secured; make it with `sedge init`, and name it with --profile");
    InvitationFile ticket{{}, {}, to_z85(context.keys->mesh_key), {}, arguments.name, arguments.up, arguments.down};
    if (const Status status = check_ticket(ticket); !status.ok()) return refuse_usage(status.message);
    const std::filesystem::path out(arguments.file);
    if (!out.has_filename()) return refuse_usage("--out needs the name of a file");
    MeshState mesh(context);
    if (const Status status = mesh.read(); !status.ok()) return report_failure(context, "add the site", status);
    const auto addresses = hub_addresses(mesh.admin, arguments.addresses);
    if (!addresses.ok()) return report_failure(context, "add the site", addresses.status());
    const Result<std::string> secret = ticket_secret(arguments, ticket.mesh_key, mesh.find_user(ticket.site));
    if (const Status status = secret.ok() ? check_site_stays_within(mesh) : secret.status(); !status.ok())
        return refuse_usage(status.message);
    ticket.remotes = *addresses;
    ticket.secret_key = *secret;
    const Result<Definitions> wanted = hub_definitions(mesh, ticket, arguments);
    if (!wanted.ok()) return refuse_usage(wanted.status().message);
    Plan plan{.mesh = mesh, .wanted = *wanted, .issues_ticket = true};
    definitions::plan_all(plan);
    // The file is durable before the mesh learns of its key, so that no site is left with a key that nobody has.
    NewKeyFiles files(out.has_parent_path() ? out.parent_path() : ".");
    if (plan.mistakes.empty() && plan.failure.ok()) {
        Status status = files.stage(out.filename(), format_invitation(ticket), 0600);
        if (status.ok()) status = files.install_staged();
        if (!status.ok()) return refuse_usage(status.message);
    }
    const int code = definitions::carry_out(context, plan, {});
    if (code != kDone || context.json) return code;
    return print(printable("the ticket is in " + arguments.file) + "\n") ? kDone : kLeftUndone;
}

int site_join(const Context& context, const SiteArguments& arguments) {
    Result<InvitationFile> ticket = read_ticket(arguments.file);
    if (!ticket.ok()) return refuse_usage(ticket.status().message);
    MeshState mesh(context);
    if (const Status status = mesh.read(); !status.ok()) return report_failure(context, "join the hub", status);
    const std::string name(kUplinkName);
    const LinkDefinition* old = mesh.find_link(name);
    Settings given;
    if (arguments.every) given.push_back({"every", {*arguments.every}});
    Definitions wanted;
    wanted.links.push_back({name, overlaid(old != nullptr ? link_settings_of(*old) : Settings(), given)});
    Plan plan{.mesh = mesh, .wanted = wanted, .ticket = *ticket, .resumes_uplink = true};
    definitions::plan_all(plan);
    definitions::check_new_ticket(plan);
    if (const int code = definitions::carry_out(context, plan, {}); code != kDone) return code;
    warn_if_link_stalls(mesh.admin, name);
    return context.json || print(routes_text(*ticket)) ? kDone : kLeftUndone;
}

int site_remove(const Context& context, const SiteArguments& arguments) {
    MeshState mesh(context);
    if (const Status status = mesh.read(); !status.ok()) return report_failure(context, "remove the site", status);
    const std::string& name = arguments.name;
    const Definitions none;
    Plan plan{mesh, none};
    const UserInfo* user = mesh.find_user(name);
    if (user != nullptr && !has_ticket(*user))
        plan.refuse(0, "the user '" + name + "' has no ticket; see `sedge user remove` and `sedge site forget`");
    // By the revocation, `apply` knows that an old export must not bring the site back.
    const auto cancel = [&] {
        const Result<Revocation> revoked = revoke_user(mesh.admin, name);
        return revoked.ok() ? mesh.admin.remove_user(name) : revoked.status();
    };
    if (user != nullptr) plan.changes.push_back({"remove", "user", name, "its ticket is cancelled", cancel});
    if (user != nullptr || std::ranges::contains(mesh.expectations, name, &SiteExpectation::pattern))
        plan.changes.push_back(
            {"remove", "site", name, {}, [&] { return mesh.calls.call({}, ForgetSiteRequest{name}).status; }});
    if (plan.changes.empty()) complain("note: the hub has no site '" + name + "'; see `sedge site list`");
    return definitions::carry_out(context, plan, {});
}

}  // namespace sedge::cli
