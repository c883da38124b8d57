#include "client/cli/backup/commands.h"

#include "client/cli/command_builder.h"
#include "schema/limits.h"

namespace sedge::cli::backup {
namespace {

constexpr const char* kBackupNotes =
    "If DIR holds a backup of this mesh, only new records are copied, also after an interrupted run. Records in DIR "
    "are "
    "never deleted or overwritten. The exit code is 5 if something could not be copied.";

constexpr const char* kRestoreNotes =
    "The topics must be missing or empty. The whole backup is verified before anything changes. To finish an "
    "interrupted restore, run the same command again. MQTT devices may be connected; other writers wait until their "
    "topic is restored. Links, and ZeroMQ entries that connect, stay paused until you resume them.";

void add_selection_options(CLI::App& command, Arguments& arguments) {
    command.add_option("directory", arguments.directory, "The backup's directory")->type_name("DIR")->required();
    command
        .add_option("--topic", arguments.topics,
                    "Only the topics that match, such as 'plant.*', and no users; may be repeated (default: all)")
        ->allow_extra_args(false)
        ->type_name("PATTERN");
    auto* users = command.add_flag("--users", arguments.wants_users,
                                   "Include the users even with --topic, or when restoring into the backup's own mesh");
    command.add_flag("--no-users", arguments.skips_users, "Leave out the users, which need the admin's key")
        ->excludes(users);
    command.add_flag("--no-groups", arguments.skips_groups, "Leave out the consumer groups' offsets");
    command.add_flag("--no-zmq", arguments.skips_zmq, "Leave out the entries of plain ZeroMQ sockets");
    command.add_flag("--no-links", arguments.skips_links, "Leave out the links");
}

}  // namespace

void add_backup_commands(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<Arguments>();

    auto* save = add(app, "backup", "Copy the topics, groups, users and links of a running mesh into a directory",
                     "sedge backup /mnt/usb/plant", kBackupNotes);
    add_selection_options(*save, *arguments);
    save->add_flag("--verify", arguments->only_verifies,
                   "Copy nothing: check the checksums of the backup in DIR and list it. Needs no mesh");
    run(save, context, arguments, [](const Context& c, const Arguments& given) {
        return given.only_verifies ? verify(c, given) : back_up(c, given);
    });

    auto* load = add(app, "restore", "Restore a backup into any mesh, keeping offsets and timestamps",
                     "sedge restore /mnt/usb/plant --topic readings", kRestoreNotes);
    add_selection_options(*load, *arguments);
    load->add_option("--copy", arguments->copies,
                     "This copy of a topic, such as one that was replaced; `sedge backup DIR --verify` lists them")
        ->allow_extra_args(false)
        ->type_name("NUMBER")
        ->transform(whole_number());
    load->add_option("-r,--replicas", arguments->replicas,
                     "Replicas of each new topic (default: as many as it had, or as the mesh has nodes for)")
        ->transform(whole_number())
        ->check(CLI::Range(1U, limits::kMaxReplicas));
    load->add_option(
            "-c,--config", arguments->config,
            "A setting of all restored topics in place of the backup's, such as retention=30d; may be repeated")
        ->allow_extra_args(false)
        ->type_name("KEY=VALUE");
    load->add_flag("--unfinished", arguments->accepts_unfinished,
                   "Also restore topics that no backup run has finished, as far as they were copied");
    load->add_option("--as", arguments->as,
                     "Restore under other names, such as 'old.{topic}', and without groups, users and MQTT's state")
        ->type_name("TEMPLATE");
    load->add_flag("--skip-occupied", arguments->skips_occupied, "Leave out the topics that have records already");
    run(load, context, arguments, restore);
}

}  // namespace sedge::cli::backup
