// The options and the help of `sedge site`.
#include "client/cli/sites/commands.h"

#include <memory>

#include "client/cli/command_builder.h"

namespace sedge::cli {
namespace {

constexpr const char* kSiteAddNotes =
    "The site's MQTT topics get its name at the hub: plant/boiler is oslo/plant/boiler there, and oslo/cmd/pump is "
    "cmd/pump at the site. The ticket is a secret, and also admits a box that replaces the site's. A second run keeps "
    "the key of the ticket in --out.";

void add_ticket_commands(CLI::App& noun, Context& context, const std::shared_ptr<SiteArguments>& arguments) {
    auto* adding = add(noun, "add", "At a hub: admit a site, and write its ticket",
                       "sedge site add oslo --up 'plant/#' --down 'cmd/#' --out oslo/ticket", kSiteAddNotes);
    adding->add_option("name", arguments->name, "The site's name: letters, digits, '.', '_' and '-'")->required();
    adding->add_option("--up", arguments->up, "The MQTT topics that the site sends to the hub")->type_name("FILTER");
    adding->add_option("--down", arguments->down, "Those that it gets from the hub")->type_name("FILTER");
    adding->add_option("--out", arguments->file, "The ticket's file")->type_name("FILE")->required();
    adding->add_option("--within", arguments->within, "The longest silence that raises no alarm (default: 1h)")
        ->type_name("DURATION");
    adding
        ->add_option("--address", arguments->addresses,
                     "Where the site reaches this mesh (default: the nodes' addresses)")
        ->delimiter(',')
        ->type_name("HOST:PORT");
    auto* renewing = adding->add_flag("--renew", arguments->renews, "Make a new ticket, which cancels the former one");
    adding
        ->add_flag("--keep-old", arguments->keeps_old,
                   "With --renew: the former ticket holds until the next run without these two")
        ->needs(renewing);
    run(adding, context, arguments, site_add);

    auto* joining = add(noun, "join", "At a site: connect to the hub of a ticket", "sedge site join oslo/ticket",
                        "It makes the link `hub`. A second run changes only what the ticket or --every changes.");
    joining->add_option("file", arguments->file, "The ticket")->required();
    joining->add_option("--every", arguments->every, "Send and fetch this often, such as 5m, to spare a data plan")
        ->type_name("DURATION");
    run(joining, context, arguments, site_join);

    auto* removing = add(noun, "remove", "At a hub: cancel a site's ticket, and forget the site",
                         "sedge site remove oslo", "Its records stay.");
    removing->add_option("name", arguments->name, "The site")->required();
    run(removing, context, arguments, site_remove);
}

}  // namespace

void add_site_commands(CLI::App& app, Context& context) {
    auto* noun = add(app, "site", "Connect sites to a hub, and watch them there", "sedge site list");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<SiteArguments>();
    add_ticket_commands(*noun, context, arguments);
    run(add(*noun, "list", "List the sites: when each was heard, its backlog and its problems",
            "sedge site list --json"),
        context, arguments, site_list);

    auto* describe = add(*noun, "describe", "Show a site's last report", "sedge site describe oslo");
    describe->add_option("name", arguments->name, "The site's user; on an open hub, its mesh id")->required();
    run(describe, context, arguments, site_describe);

    auto* sensors = add(*noun, "sensors", "List the silent sensors of all sites that are not silent as a whole",
                        "sedge site sensors --silent 10m", "A sensor is an MQTT topic that the hub has a message of.");
    sensors->add_option("name", arguments->name, "Only this site");
    sensors->add_option("--silent", arguments->silent, "For at least so long")
        ->type_name("DURATION")
        ->capture_default_str();
    run(sensors, context, arguments, site_sensors);

    auto* expect = add(*noun, "expect", "Make a site's silence and problems a problem in health",
                       "sedge site expect '*' --within 1h",
                       "It also holds for sites that are yet to come. A name goes before a pattern, and a longer "
                       "pattern before a shorter one.");
    expect->add_option("pattern", arguments->name, "A site's name, in which * stands for any text")->required();
    expect->add_option("--within", arguments->within, "The longest silence; more than the sites' keep-alive or round")
        ->required()
        ->type_name("DURATION");
    run(expect, context, arguments, site_expect);

    auto* forget = add(*noun, "forget", "Drop a site, and the expectation with exactly this name or pattern",
                       "sedge site forget oslo",
                       "The site's user and records stay. A site that still runs returns with its next report.");
    forget->add_option("name", arguments->name, "A site's name, or the pattern of an expectation")->required();
    run(forget, context, arguments, site_forget);
}

}  // namespace sedge::cli
