// `sedge invite create|list|delete`.
#include <algorithm>
#include <filesystem>
#include <memory>

#include "client/cli/command_builder.h"
#include "client/cli/link/commands.h"
#include "client/cli/link/invitation_file.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/table.h"
#include "client/cli/parse.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/new_key_files.h"
#include "client/cli/security/permission_text.h"
#include "schema/batch/crc32c.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/join.h"
#include "schema/support/text/iso_time.h"
#include "schema/support/text/link_json.h"

namespace sedge::cli {
namespace {

constexpr const char* kInviteNotes =
    "Each site that has the file makes its own key, and becomes a user with these permissions. A PERMISSION is "
    "OPERATION:TOPICS, OPERATION:TOPICS:KEYS or OPERATION:group=GROUPS, where {user} stands for the site's name. A "
    "name "
    "is refused if it would reach topics or permissions that exist already.";

struct InviteArguments {
    std::string name;
    std::uint32_t uses = 1;
    std::string expires = "7d";
    std::vector<std::string> allow, addresses;
    std::string out;
    QuotaChange quota;
};

// The file is written first, so that no invitation exists whose key is lost.
int invite_create(const Context& context, const InviteArguments& arguments) {
    const auto lifetime_ms = parse_duration_ms(arguments.expires);
    if (!lifetime_ms || *lifetime_ms == 0) return refuse_usage(wrong_duration("--expires", arguments.expires));
    CreateInvitationRequest request{{}, {}, arguments.uses, *lifetime_ms};
    const auto& [connections, bytes_in, bytes_out] = arguments.quota;
    request.quota = {connections.value_or(0), bytes_in.value_or(0), bytes_out.value_or(0)};
    for (const std::string& each : arguments.allow) {
        const Result<Permission> permission = parse_permission(each);
        if (!permission.ok()) return refuse_usage("--allow: " + permission.status().message);
        request.permissions.push_back(*permission);
    }
    const ConnectOptions connect = context.connect_options();
    if (!connect.keys)
        return refuse_usage("an invitation needs a secured mesh; connect with --mesh-key and the admin's --identity");
    const std::filesystem::path out(arguments.out);
    if (std::error_code error; !out.has_filename() || std::filesystem::exists(out, error))
        return refuse_usage("--out: '" + arguments.out + "' exists already, or is no file's name");
    const Result<Certificate> pair = make_key_pair();
    if (!pair.ok()) return report_failure(context, "create an invitation", pair.status());
    Admin admin(connect, context.timeout_ms);
    const auto addresses = hub_addresses(admin, arguments.addresses);
    if (!addresses.ok()) return report_failure(context, "create an invitation", addresses.status(), admin.last_node());
    const std::string public_key = to_z85(pair->public_key);
    const std::string name = arguments.name.empty()
                                 ? "invitation-" + std::to_string(crc32c(as_bytes(public_key)) % 1'000'000)
                                 : arguments.name;
    request.name = name;
    request.public_key = public_key;
    NewKeyFiles files(out.has_parent_path() ? out.parent_path() : ".");
    Status status = files.stage(out.filename(),
                                format_invitation({name, *addresses, to_z85(connect.keys->mesh_key),
                                                   to_z85(pair->secret_key.value_or(CurveKey{}))}),
                                0600);
    const auto created = status.ok() ? create_invitation(admin, request) : status;
    status = created.ok() ? files.install_staged() : created.status();
    if (!status.ok()) return report_failure(context, "create an invitation", status, admin.last_node());
    const auto info = std::ranges::find(created->invitations, name, &InvitationInfo::name);
    if (context.json && info != created->invitations.end())
        return print(invitation_json(*info, created->now_ms) + "\n") ? kDone : kLeftUndone;
    return print("invitation " + name + " written to " + arguments.out + "; sites will dial " + join(*addresses, ", ") +
                 "\n")
               ? kDone
               : kLeftUndone;
}

int invite_list(const Context& context, const InviteArguments& /*arguments*/) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto listed = list_invitations(admin);
    if (!listed.ok()) return report_failure(context, "list invitations", listed.status(), admin.last_node());
    if (context.json) return print(invitations_json(*listed) + "\n") ? kDone : kLeftUndone;
    Table table({"INVITATION", "STATE", "USED", "USES", "EXPIRES", "ALLOW"});
    for (const InvitationInfo& each : listed->invitations) {
        table.row({each.name, std::string(invitation_state(each, listed->now_ms)), std::to_string(each.used),
                   std::to_string(each.uses), format_iso_time(each.expires_ms),
                   join(permission_templates_of(each), " ")});
    }
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

int invite_delete(const Context& context, const InviteArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto left = delete_invitation(admin, arguments.name);
    const std::string doing = "delete invitation " + std::string(excerpt(arguments.name));
    if (!left.ok()) return report_failure(context, doing, left.status(), admin.last_node());
    if (!left->changed)
        return report_failure(context, doing,
                              {ErrorCode::invalid_config, "there is no such invitation; see `sedge invite list`"},
                              admin.last_node());
    // The mesh had the name, so it needs no escaping.
    return print(context.json ? R"({"invitation":")" + arguments.name + "\",\"deleted\":true}\n"
                              : "invitation " + arguments.name + " deleted\n")
               ? kDone
               : kLeftUndone;
}

}  // namespace

void add_invite_commands(CLI::App& app, Context& context) {
    auto* noun = add(app, "invite", "Let sites become users of this mesh by themselves", "sedge invite list");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<InviteArguments>();
    auto* create = add(*noun, "create", "Write an invitation into a file",
                       "sedge invite create --uses 50 --allow 'manage:{user}.*' --out sites.invitation", kInviteNotes);
    create->add_option("name", arguments->name, "The invitation's name (default: a random one)");
    create->add_option("--uses", arguments->uses, "How many sites may enrol")
        ->transform(whole_number())
        ->capture_default_str();
    add_quota_options(*create, arguments->quota);
    create->add_option("--expires", arguments->expires, "After this time no site can enrol")
        ->type_name("DURATION")
        ->capture_default_str();
    create->add_option("--allow", arguments->allow, "What each site may do; may be repeated")
        ->allow_extra_args(false)
        ->type_name("PERMISSION")
        ->required();
    create->add_option("--address", arguments->addresses, "Where sites reach this mesh (default: the nodes' addresses)")
        ->allow_extra_args(false)
        ->delimiter(',')
        ->type_name("HOST:PORT");
    create->add_option("--out", arguments->out, "The file to write; it is a secret")->type_name("FILE")->required();
    run(create, context, arguments, invite_create);
    run(add(*noun, "list", "List the invitations, with their uses", "sedge invite list --json"), context, arguments,
        invite_list);
    auto* erase =
        add(*noun, "delete", "Delete an invitation; the sites that have enrolled stay", "sedge invite delete fleet");
    erase->add_option("name", arguments->name, "The invitation")->required();
    run(erase, context, arguments, invite_delete);
}

}  // namespace sedge::cli
