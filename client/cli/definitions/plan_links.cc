// The links of a plan, and the uplink of its ticket. A link keeps the secrets that the file leaves out, and its pause.
#include <algorithm>

#include "client/cli/definitions/plan.h"
#include "client/cli/link/link_settings.h"
#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/z85.h"

namespace sedge::cli::definitions {
namespace {

// Creating a link that a restore has paused resumes it, and leaves any other paused.
Status store_link(Admin& admin, const NewLink& link, bool resumes_restored) {
    NewLink fresh = link;
    fresh.replace = fresh.definition.paused = false;
    auto stored = admin.create_link(resumes_restored ? fresh : link);
    if (resumes_restored && !stored.ok() && stored.status().code == ErrorCode::link_exists)
        stored = admin.create_link(link);
    return stored.ok() ? Status{} : stored.status();
}

void plan_link(Plan& plan, const Section& section, const InvitationFile* ticket) {
    const LinkDefinition* old = plan.mesh.find_link(section.name);
    const std::vector<std::string> known = link_setting_keys();
    Settings settings;
    for (const Setting& each : section.settings) {
        std::ranges::contains(known, each.key) ? settings.push_back(each) : plan.refuse_key(each, known);
    }
    if (ticket != nullptr) {
        const Result<Settings> of_ticket = uplink_settings(*ticket, plan.rules, old);
        if (!of_ticket.ok()) return plan.refuse(0, of_ticket.status().message);
        settings = overlaid(std::move(settings), *of_ticket);
    }
    Result<NewLink> link = link_from(section.name, settings, plan.wanted.folder, old != nullptr);
    if (!link.ok()) return plan.refuse(section, link.status());
    LinkDefinition& definition = link->definition;
    if (ticket != nullptr) link->remote_keys = keys_of(*ticket);
    if (ticket == nullptr && is_uplink(definition)) definition.push = topics_to_push(definition, plan.rules);
    if (old != nullptr) definition.paused = definition.paused || old->paused;
    plan.used_topics.insert_range(definition.push);
    plan.used_topics.insert(definition.remote.dead_letter);
    for (const std::string& each : definition.pull)
        plan.used_topics.insert(link_target_topic(definition, each, "*", true));

    const bool resumes = ticket != nullptr && plan.resumes_uplink && old != nullptr && old->paused;
    NewLink check = *link;
    check.replace = link->replace = check.check_only = true;
    const auto checked = plan.mesh.admin.create_link(check);
    if (!checked.ok()) return plan.refuse(section, checked.status());
    if (!checked->changed && !resumes) return;
    std::string detail =
        difference_text(old != nullptr ? link_settings_of(*old) : Settings(), link_settings_of(definition));
    if (detail.empty()) detail = checked->changed ? "new credentials" : "resumed, if a restore has paused it";
    plan.changes.push_back(
        {old != nullptr ? "change" : "add", "link", section.name, std::move(detail),
         [&admin = plan.mesh.admin, wanted = *link, resumes] { return store_link(admin, wanted, resumes); }});
}

}  // namespace

void plan_links(Plan& plan) {
    std::vector<Section> sections = plan.wanted.links;
    // An uplink follows the rules, and otherwise stays as it is unless the file has it.
    const LinkDefinition* uplink = plan.mesh.find_link(std::string(kUplinkName));
    const bool has_uplink = uplink != nullptr && is_uplink(*uplink);
    if ((plan.ticket || has_uplink) && !std::ranges::contains(sections, kUplinkName, &Section::name))
        sections.push_back({std::string(kUplinkName), has_uplink ? link_settings_of(*uplink) : Settings()});
    for (const LinkDefinition& each : plan.mesh.links) {
        if (!plan.prunes || std::ranges::contains(sections, each.name, &Section::name)) continue;
        plan.changes.push_back({"remove", "link", each.name, {}, [&admin = plan.mesh.admin, name = each.name] {
                                    return admin.delete_link(name);
                                }});
    }
    for (const Section& each : sections)
        plan_link(plan, each, plan.ticket && each.name == kUplinkName ? &*plan.ticket : nullptr);
}

void check_new_ticket(Plan& plan) {
    constexpr std::uint32_t kPatienceMs = 3'000;
    if (!plan.ticket) return;
    const ClientKeys keys = keys_of(*plan.ticket);
    const LinkDefinition* old = plan.mesh.find_link(std::string(kUplinkName));
    if (old != nullptr && old->public_key == to_z85(keys.public_key) && !plan.resumes_uplink) return;
    ConnectOptions connect;
    connect.nodes = plan.ticket->remotes;
    connect.keys = keys;
    connect.connect_timeout_ms = kPatienceMs;
    const Result<HelloResponse> hello = Admin(connect, kPatienceMs).hello();
    if (hello.ok() && hello->mesh_id == plan.mesh.cluster.mesh_id) {
        plan.mistakes.clear();
        plan.refuse(0, "this is the hub that has made the ticket; use it at the site");
    } else if (!hello.ok() && hello.status().code == ErrorCode::not_authorized) {
        plan.refuse(
            0,
            formatted(
                "the hub does not admit the ticket, which was cancelled or is another hub's; make a new one there with "
                "`sedge site add {} --renew`. The cause: {}",
                plan.ticket->site, hello.status().message));
    } else if (!hello.ok()) {
        plan.warnings.push_back("this machine does not reach the hub at " + join(plan.ticket->remotes) +
                                ", so the ticket is unchecked");
    }
}

}  // namespace sedge::cli::definitions
