// The options and the help of `sedge kv`.
#include "client/cli/kv/commands.h"

#include <memory>

#include "client/cli/command_builder.h"
#include "schema/key_condition.h"

namespace sedge::cli {
namespace {

constexpr const char* kConditionNotes =
    "A condition needs a topic with cleanup=compact and partitions_fixed=true; such a topic deletes all but the last "
    "value of each key. If the condition does not hold, nothing is stored, "
    "the exit code is 1, and the message names the offset of the present value. `sedge kv get --json` shows it too.";

CLI::App* add_key_verb(CLI::App* command, KvArguments& arguments) {
    command->add_option("topic", arguments.topic, "The topic")->required();
    command->add_option("key", arguments.key, "The key")->required();
    return command;
}

CLI::App* add_listing_verb(CLI::App* command, KvArguments& arguments) {
    command->add_option("topic", arguments.topic, "The topic")->required();
    command->add_option("filter", arguments.filters,
                        "Only these keys; + stands for one level, and # for all further ones");
    return command;
}

void add_kv_format(CLI::App& command, KvArguments& arguments) {
    command.add_option("-f,--format", arguments.format,
                       "As for `sedge consume`: %k key, %v value, %o offset, %T timestamp, \\n");
}

CLI::Option* add_if_version(CLI::App& command, KvArguments& arguments) {
    const auto check = [](const std::string& text) {
        return parse_key_version(text) ? "" : "must be a version such as 12.345, or an offset";
    };
    return command
        .add_option("--if-version,--if-offset", arguments.if_version,
                    "Only if the key's value still has this version, which `kv get --json` shows")
        ->type_name("V")
        ->check(check);
}

}  // namespace

void add_kv_commands(CLI::App& app, Context& context) {
    auto* noun =
        add(app, "kv", "Get, set and watch the last value of each key", "sedge kv get settings boiler/setpoint");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<KvArguments>();

    auto* get =
        add(*noun, "get", "Print a key's last value; exits 1 if it has none", "sedge kv get settings boiler/setpoint",
            "A compacted topic has an index. In any other, only the newest 64 MB of each partition are searched; "
            "if they lack the key, the exit code is 5.");
    add_kv_format(*add_key_verb(get, *arguments), *arguments);
    run(get, context, arguments, kv_get);

    auto* put = add(*noun, "put", "Store a key's value", "sedge kv put settings boiler/setpoint 21 --if-version 7.345",
                    kConditionNotes);
    add_key_verb(put, *arguments)->add_option("value", arguments->value, "The value (default: all of standard input)");
    auto* if_version = add_if_version(*put, *arguments);
    put->add_flag("--if-absent", arguments->if_absent, "Only if the key has no value")->excludes(if_version);
    run(put, context, arguments, kv_put);

    auto* remove =
        add(*noun, "delete", "Delete a key's value", "sedge kv delete settings boiler/setpoint", kConditionNotes);
    add_if_version(*add_key_verb(remove, *arguments), *arguments);
    run(remove, context, arguments, kv_delete);

    auto* list = add(*noun, "list", "List the keys with their last values", "sedge kv list settings 'boiler/#'",
                     "It reads the whole topic. "
                     "To find the sensors that have gone silent: `sedge kv list readings --older-than 1h`.");
    add_kv_format(*add_listing_verb(list, *arguments), *arguments);
    list->add_option("--older-than", arguments->older_than,
                     "Only the keys whose last value has a timestamp older than this, such as 1h")
        ->type_name("DURATION");
    run(list, context, arguments, kv_list);

    auto* watch =
        add(*noun, "watch", "Print the last values, and then every change", "sedge kv watch settings 'boiler/#'",
            "A line on standard error marks the end of the present values. A key that has gone, for whatever reason, "
            "is printed without a value.");
    add_kv_format(*add_listing_verb(watch, *arguments), *arguments);
    run(watch, context, arguments, kv_watch);
}

}  // namespace sedge::cli
