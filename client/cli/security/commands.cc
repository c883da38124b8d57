// The options and the help of `sedge security`, `sedge user` and `sedge acl`.
#include "client/cli/security/commands.h"

#include "client/cli/command_builder.h"
#include "client/cli/parse.h"
#include "client/cli/security/certificates.h"

namespace sedge::cli {
namespace {

constexpr const char* kUserNotes =
    "A key is for ZeroMQ clients, and a password for the listeners that take one; a user may have both. The password "
    "is hashed here and never sent. Quotas apply at each node. Where a user's quota is 0, that of the user '*' holds, "
    "which by default is no limit.";

constexpr const char* kAclNotes =
    "A PATTERN is a name, or a prefix followed by *; quote it, or the shell expands it.\n"
    "  OPERATION   on a topic                   on a group                   on a transactional id\n"
    "  read        consume                      join it and commit offsets   list its transactions\n"
    "  write       produce                      commit offsets (group seek)  produce with it\n"
    "  manage      both; create, alter, delete  both; delete                 both; abort its transaction\n"
    "With --key, read and write hold only for the records whose key matches. The user '*' is every user who has "
    "signed in, and {user} in a filter is that user's name: sedge acl allow '*' write --topic mqtt --key "
    "'dev/{user}/#'";

void add_user_options(CLI::App& command, UserArguments& arguments) {
    command.add_option("name", arguments.name, "The user's name: letters, digits, '.', '_', '-', '@' and ':'")
        ->required();
    auto* out = command.add_option("--out", arguments.out,
                                   "Make a key pair, and write NAME.key_secret and NAME.key into this directory");
    out->type_name("DIR");
    command
        .add_option("--public-key", arguments.public_key, "Use this public key: 40 characters of Z85, or a key file")
        ->type_name("Z85|FILE")
        ->excludes(out);
    command.add_flag("--password-stdin", arguments.reads_password, "Read a password from standard input");
    add_quota_options(command, arguments.quota);
}

void add_permission_options(CLI::App& command, AclArguments& arguments) {
    command.add_option("user", arguments.user, "The user, or '*' for every user")->required();
    command.add_option("operation", arguments.operation, "read, write or manage")
        ->type_name("read|write|manage")
        ->required();
    command.add_option("--topic", arguments.topics, "On these topics; may be repeated")
        ->allow_extra_args(false)
        ->type_name("PATTERN");
    command.add_option("--key", arguments.keys, "Only for these keys of the topics, such as 'dev/{user}/#'")
        ->allow_extra_args(false)
        ->type_name("FILTER");
    command.add_option("--group", arguments.groups, "On these consumer groups; may be repeated")
        ->allow_extra_args(false)
        ->type_name("PATTERN");
    command
        .add_option("--transactional-id", arguments.transactional_ids, "On these transactional ids; may be repeated")
        ->allow_extra_args(false)
        ->type_name("PATTERN");
}

void add_tls_command(CLI::App& security, Context& context) {
    const auto arguments = std::make_shared<TlsArguments>();
    auto* tls = add(security, "tls", "Make a CA and certificates for HTTPS, MQTT and Kafka",
                    "sedge security tls tls --host 10.0.0.1 --host edge1 --client sensor",
                    "Writes ca.pem and ca.key, or uses those that are there. Then it writes node.pem and node.key for "
                    "all hosts and localhost, and USER.pem and USER.key for each client. A second run replaces these, "
                    "with new keys. It needs no running node.");
    tls->add_option("dir", arguments->directory, "The directory; it is created if necessary")->required();
    tls->add_option("--host", arguments->hosts, "The names and addresses by which clients reach the nodes")
        ->type_name("NAME_OR_IP")
        ->delimiter(',');
    tls->add_option("--client", arguments->clients, "A user who signs in with a certificate")
        ->type_name("USER")
        ->delimiter(',');
    tls->add_option("--days", arguments->days, "How long the certificates are valid")
        ->transform(whole_number())
        ->check(CLI::Range(1, kAuthorityDays).description(""))
        ->capture_default_str();
    run(tls, context, arguments, security_tls);
}

void add_key_commands(CLI::App& app, Context& context) {
    auto* security =
        add(app, "security", "Make the keys and certificates that secure a mesh", "sedge security init keys");
    security->require_subcommand(1);
    const auto arguments = std::make_shared<InitArguments>();
    auto* init = add(*security, "init", "Write the key pairs of the mesh and of its admin", "sedge security init keys",
                     "Writes mesh.key, mesh.key_secret, admin.key and admin.key_secret, and never overwrites a file. "
                     "It needs no running node.");
    init->add_option("dir", arguments->directory, "The directory; it is created if necessary")->required();
    init->add_option("--only", arguments->only, "Write only this key pair, to replace the one in use")
        ->type_name("mesh|admin")
        ->check(CLI::IsMember({"mesh", "admin"}));
    run(init, context, arguments, security_init);
    add_tls_command(*security, context);
}

void add_import_command(CLI::App& user, Context& context) {
    const auto arguments = std::make_shared<ImportArguments>();
    auto* import =
        add(user, "import", "Add the users, passwords and permissions of Mosquitto's files",
            "sedge user import --mosquitto-passwords passwd --mosquitto-acl acl --dry-run",
            "Add the MQTT rules first: each permission is granted on the topics that store its messages. A line "
            "that cannot be carried over is named, and the exit code is then 5. A user who exists keeps its "
            "credentials. The command may be repeated.");
    import->add_option("--mosquitto-passwords", arguments->passwords, "Mosquitto's password_file")->type_name("FILE");
    import->add_option("--mosquitto-acl", arguments->acl, "Mosquitto's acl_file")->type_name("FILE");
    import->add_flag("--dry-run", arguments->is_dry_run, "Report what would be added, and change nothing");
    run(import, context, arguments, user_import);
}

void add_user_commands(CLI::App& app, Context& context) {
    auto* user = add(app, "user", "Add, list, change, revoke and remove users", "sedge user add sensor --out keys");
    user->require_subcommand(1);
    const auto arguments = std::make_shared<UserArguments>();

    auto* create = add(*user, "add", "Add a user, who may do nothing until `sedge acl allow`",
                       "sedge user add sensor --out keys", kUserNotes);
    add_user_options(*create, *arguments);
    run(create, context, arguments, user_add);

    auto* list = add(*user, "list", "List the users, with their keys and quotas", "sedge user list --json");
    list->add_option("name", arguments->name, "Only this user");
    run(list, context, arguments, user_list);

    auto* alter = add(*user, "alter", "Change a user's key, password or quotas; its permissions stay",
                      "sedge user alter sensor --max-bytes-in 100KB", kUserNotes);
    add_user_options(*alter, *arguments);
    alter->add_flag("--remove-key", arguments->removes_key, "Revoke the user's key")->excludes("--out", "--public-key");
    alter->add_flag("--remove-password", arguments->removes_password, "Revoke the user's password")
        ->excludes("--password-stdin");
    auto* keeping = alter->add_flag("--keep-old", arguments->keeps_old,
                                    "The replaced key or password stays valid beside the new one");
    alter->add_flag("--drop-old", arguments->drops_old, "End what --keep-old has kept")->excludes(keeping);
    run(alter, context, arguments, user_alter);

    auto* revoke = add(*user, "revoke", "Void all that a stolen device holds: its key, password and certificates",
                       "sedge user revoke sensor",
                       "The user keeps its permissions and quotas; `sedge user alter` gives it a new key or password. "
                       "Client certificates are void unless their validity begins after this command. For the name "
                       "admin, only its certificates are voided.");
    revoke->add_option("name", arguments->name, "The user, or admin")->required();
    run(revoke, context, arguments, user_revoke);

    auto* remove = add(*user, "remove", "Remove a user and its permissions, and close its connections",
                       "sedge user remove sensor");
    remove->add_option("name", arguments->name, "The user")->required();
    run(remove, context, arguments, user_remove);
    add_import_command(*user, context);
}

void add_acl_commands(CLI::App& app, Context& context) {
    auto* acl = add(app, "acl", "Grant, list and remove permissions", "sedge acl allow sensor write --topic readings");
    acl->require_subcommand(1);
    const auto arguments = std::make_shared<AclArguments>();

    auto* allow = add(*acl, "allow", "Grant a user an operation on topics, groups or transactional ids",
                      "sedge acl allow worker read --topic 'plant.*' --group alarms", kAclNotes);
    add_permission_options(*allow, *arguments);
    run(allow, context, arguments, acl_allow);

    auto* list = add(*acl, "list", "List the permissions", "sedge acl list worker");
    list->add_option("user", arguments->user, "Only those of this user");
    run(list, context, arguments, acl_list);

    auto* remove = add(*acl, "remove", "Remove a permission, written exactly as it was granted",
                       "sedge acl remove worker read --topic 'plant.*'");
    add_permission_options(*remove, *arguments);
    run(remove, context, arguments, acl_remove);
}

}  // namespace

void add_quota_options(CLI::App& command, QuotaChange& quota) {
    command.add_option("--max-connections", quota.connections, "The user's connections to one node")
        ->transform(whole_number());
    command.add_option("--max-bytes-in", quota.bytes_in, "Bytes a second that a node takes, such as 500KB")
        ->type_name("RATE")
        ->transform(bytes_per_second());
    command.add_option("--max-bytes-out", quota.bytes_out, "Bytes a second that a node sends to the user")
        ->type_name("RATE")
        ->transform(bytes_per_second());
}

void add_security_commands(CLI::App& app, Context& context) {
    add_key_commands(app, context);
    add_user_commands(app, context);
    add_acl_commands(app, context);
}

}  // namespace sedge::cli
