// The links of a plan, and the uplink of its ticket. A link keeps the secrets that the file leaves out, and its pause.
#include <algorithm>

#include "client/cli/definitions/plan.h"
#include "client/cli/link/link_settings.h"
#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/quantity.h"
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
    if (is_uplink(definition)) plan.pushed_up = definition.push;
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

Admin hub_of(const InvitationFile& ticket) {
    constexpr std::uint32_t kPatienceMs = 3'000;
    ConnectOptions connect;
    connect.nodes = ticket.remotes;
    connect.keys = keys_of(ticket);
    connect.connect_timeout_ms = kPatienceMs;
    return Admin(connect, kPatienceMs);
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
    if (!plan.ticket) return;
    const ClientKeys keys = keys_of(*plan.ticket);
    const LinkDefinition* old = plan.mesh.find_link(std::string(kUplinkName));
    if (old != nullptr && old->public_key == to_z85(keys.public_key) && !plan.resumes_uplink) return;
    const Result<HelloResponse> hello = hub_of(*plan.ticket).hello();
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

void check_hub_partitions(Plan& plan) {
    const auto changes_uplink = [](const PlannedChange& each) {
        return each.kind == "link" && each.name == kUplinkName;
    };
    const bool is_new = std::ranges::any_of(plan.changes, changes_uplink);
    std::uint64_t most = 1;
    for (const std::string& name : plan.pushed_up) {
        const TopicInfo* old = plan.mesh.find_topic(name);
        const std::uint64_t present = old != nullptr ? old->partitions.size() : 1;
        const auto section = std::ranges::find(plan.wanted.topics, name, &Section::name);
        const Setting* given =
            section != plan.wanted.topics.end() ? find_setting(section->settings, "partitions") : nullptr;
        const std::uint64_t wanted = given != nullptr ? parse_whole_number(given->value()).value_or(1) : present;
        if (is_new || wanted > present) most = std::max(most, wanted);
    }
    if (most == 1) return;
    const std::string remedy = formatted("`sedge topic alter {} partitions={}` at the hub", kUpTopic, most);
    const auto at_hub =
        plan.ticket ? hub_of(*plan.ticket).describe_topic(kUpTopic) : Result<TopicInfo>(mistake("no ticket"));
    if (!at_hub.ok())
        plan.warnings.push_back("if the hub has fewer partitions, the link stalls until you run " + remedy);
    else if (at_hub->partitions.size() < most)
        plan.refuse(0, "the hub has fewer partitions than a topic that goes up; first run " + remedy);
}

}  // namespace sedge::cli::definitions
