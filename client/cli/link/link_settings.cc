#include "client/cli/link/link_settings.h"

#include <algorithm>
#include <utility>

#include "client/cli/clocks.h"
#include "client/cli/command_builder.h"
#include "client/cli/parse.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/closest_name.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"
#include "schema/support/text/iso_time.h"
#include "schema/support/text/parse_time.h"

namespace sedge::cli {
namespace {

// No name has a comma, so "a,b" can only be a list.
std::vector<std::string> link_list_items(const std::vector<std::string>& given) {
    std::vector<std::string> items;
    for (std::string_view rest : given) {
        for (std::size_t comma = 0; comma != std::string_view::npos; rest.remove_prefix(comma + 1)) {
            comma = rest.find(',');
            items.emplace_back(trimmed(rest.substr(0, comma)));
        }
    }
    return items;
}

Status read_link_priorities(const std::vector<std::string>& given, LinkDefinition& link) {
    for (const std::string& each : link_list_items(given)) {
        const auto pair = parse_pair(each);
        const auto number = parse_whole_number(pair ? pair->second : each);
        if (!number || *number > limits::kMaxLinkPriority) {
            return {ErrorCode::invalid_config, "--priority: '" + std::string(excerpt(each)) +
                                                   "' is neither a number from 0 to 1000 nor PATTERN=NUMBER"};
        }
        const auto priority = static_cast<std::uint32_t>(*number);
        if (pair) {
            link.topic_priorities.push_back({pair->first, priority});
        } else {
            link.priority = priority;
        }
    }
    return {};
}

Status read_link_start(std::string_view from, LinkDefinition& link) {
    link.from_end = from == "end" || from == "latest";
    if (link.from_end || from == "beginning" || from == "earliest") return {};
    const auto time_ms = parse_time(from.substr(from.starts_with('@') ? 1 : 0), unix_time_ms());
    if (!time_ms.ok())
        return {ErrorCode::invalid_config, "--from takes beginning, end or a time: " + time_ms.status().message};
    link.from_ms = std::max<std::uint64_t>(*time_ms, 1);
    return {};
}

std::string option_of_key(std::string key) {
    std::ranges::replace(key, '_', '-');
    return "--" + key;
}

}  // namespace

void add_link_options(CLI::App& command, LinkArguments& arguments) {
    const auto add_list = [&command](const char* name, std::vector<std::string>& values, const char* type,
                                     const char* help) {
        return command.add_option(name, values, help)->allow_extra_args(false)->type_name(type);
    };
    add_list("--remote", arguments.remotes, "HOST:PORT",
             "Nodes of the far mesh, separated by commas; or kafka://, kafkas://, mqtt:// or mqtts://HOST:PORT");
    add_list("--push", arguments.push, "PATTERN", "Copy these topics to the far side; may be repeated");
    add_list("--pull", arguments.pull, "PATTERN",
             "Copy these topics, or MQTT filters, from the far side; may be repeated");
    add_list("--key", arguments.keys, "FILTER", "Copy only records with this key, such as 'oslo/#'; may be repeated");
    command
        .add_option("--as", arguments.as,
                    "A topic's name at the receiver, with {topic}, {link} and {mesh}, such as 'oslo.{topic}' "
                    "(default: the same name); for MQTT a prefix")
        ->type_name("TEMPLATE");
    command.add_option("--from", arguments.from, "Where to begin in a partition that the receiver has nothing of")
        ->type_name("beginning|end|TIME")
        ->capture_default_str();
    command.add_option("--pull-as", arguments.pull_as, "The same for pulled topics only")->type_name("TEMPLATE");
    command
        .add_option("--key-prefix", arguments.key_prefix,
                    "Such as 'oslo/': added to pushed keys, and required of pulled keys and taken off them")
        ->type_name("PREFIX");
    command.add_option("--rate", arguments.rate, "Bytes a second in each direction, such as 50KB; 0 for no limit")
        ->type_name("RATE")
        ->transform(bytes_per_second());
    add_list("--priority", arguments.priorities, "N",
             "0 to 1000; higher ones go first, also across links (default: 0). PATTERN=N sets it for some topics");
    command.add_flag("--keep-until-sent", arguments.keep_until_sent,
                     "Retention keeps the records of pushed topics until the far side has them");
    command
        .add_option("--every", arguments.every,
                    "Gather records, and send them this often; topics that --priority raises go at once")
        ->type_name("DURATION");
    command.add_option("--keep-alive", arguments.keep_alive, "How often an idle link tests its line (default: 1m)")
        ->type_name("DURATION");
    command.add_option("--compression", arguments.compression, "On the wire")
        ->type_name("zstd|lz4|none")
        ->capture_default_str();
    add_remote_options(command, arguments.remote);
}

Result<NewLink> link_of(const LinkArguments& arguments, bool keeps_secrets) {
    if (arguments.push.empty() && arguments.pull.empty())
        return Status{ErrorCode::invalid_config, "say what to copy: --push PATTERN, --pull PATTERN, or both"};
    // An unset shell variable must not send a site's records into another topic.
    if (arguments.as == "") return Status{ErrorCode::invalid_config, "--as is empty; leave it out to keep the names"};
    if (arguments.key_prefix == "") return Status{ErrorCode::invalid_config, "--key-prefix is empty"};
    LinkDefinition link{.name = arguments.name,
                        .remotes = link_list_items(arguments.remotes),
                        .push = link_list_items(arguments.push),
                        .pull = link_list_items(arguments.pull),
                        .as = arguments.as.value_or(""),
                        .rate = arguments.rate.value_or(0),
                        .keep_until_sent = arguments.keep_until_sent,
                        .compression = arguments.compression,
                        .paused = arguments.paused,
                        .keys = arguments.keys,
                        .key_prefix = arguments.key_prefix.value_or(""),
                        .pull_as = arguments.pull_as.value_or("")};
    if (arguments.every) {
        const auto every_ms = parse_duration_ms(*arguments.every);
        if (!every_ms) return Status{ErrorCode::invalid_config, wrong_duration("--every", *arguments.every)};
        link.every_ms = *every_ms;
    }
    if (arguments.keep_alive) {
        link.keep_alive_ms = parse_duration_ms(*arguments.keep_alive).value_or(0);
        if (link.keep_alive_ms == 0)
            return Status{ErrorCode::invalid_config, wrong_duration("--keep-alive", *arguments.keep_alive)};
    }
    Status status = read_link_priorities(arguments.priorities, link);
    if (status.ok()) status = read_link_start(arguments.from, link);
    NewLink wanted{.definition = std::move(link), .replace = arguments.replace, .keeps_secrets = keeps_secrets};
    if (status.ok()) status = read_remote(arguments.remote, wanted);
    if (status.ok()) status = check_link(wanted.definition);
    if (status.ok() && !keeps_secrets) status = check_link_credentials(wanted.definition, wanted.credentials);
    if (!status.ok()) return status;
    return wanted;
}

std::vector<std::string> link_setting_keys() {
    CLI::App options;
    LinkArguments unused;
    options.set_help_flag();
    add_link_options(options, unused);
    std::vector<std::string> keys;
    for (const CLI::Option* each : options.get_options()) keys.push_back(folded_name(each->get_single_name()));
    return keys;
}

Settings given_link_settings(const CLI::App& command) {
    Settings given;
    for (const std::string& key : link_setting_keys()) {
        if (const CLI::Option* option = command.get_option(option_of_key(key)); option->count() != 0)
            given.push_back({key, option->results()});
    }
    return given;
}

Settings link_settings_of(const LinkDefinition& link) {
    Settings settings;
    const auto add_duration = [&settings](const char* key, std::uint64_t duration_ms) {
        if (duration_ms != 0) add_text(settings, key, format_duration_ms(duration_ms));
    };
    add_texts(settings, "remote", link.remotes);
    add_texts(settings, "push", link.push);
    add_texts(settings, "pull", link.pull);
    add_texts(settings, "key", link.keys);
    add_text(settings, "key_prefix", link.key_prefix);
    add_text(settings, "as", link.as);
    add_text(settings, "pull_as", link.pull_as);
    add_text(settings, "from", link.from_end ? "end" : link.from_ms != 0 ? "@" + format_iso_time_ms(link.from_ms) : "");
    add_text(settings, "rate", link.rate != 0 ? format_size_bytes(link.rate) : "");
    std::vector<std::string> priorities;
    if (link.priority != 0) priorities.push_back(std::to_string(link.priority));
    for (const TopicPriority& each : link.topic_priorities)
        priorities.push_back(formatted("{}={}", each.pattern, each.priority));
    add_texts(settings, "priority", std::move(priorities));
    if (link.keep_until_sent) settings.push_back({"keep_until_sent", {"true"}, Setting::Form::literal});
    add_duration("every", link.every_ms);
    add_duration("keep_alive", link.keep_alive_ms);
    add_text(settings, "compression", link.compression != LinkDefinition().compression ? link.compression : "");
    const RemoteOptions& remote = link.remote;
    add_text(settings, remote_kind_of(link) == RemoteKind::sedge ? "user" : "remote_user", remote.user);
    add_text(settings, "remote_profile", remote.profile);
    add_text(settings, "remote_client_id", remote.client_id);
    add_text(settings, "remote_mechanism", remote.mechanism);
    add_text(settings, "mqtt_version", remote.mqtt_version);
    add_number(settings, "message_rate", remote.message_rate);
    add_text(settings, "dead_letter", remote.dead_letter);
    add_text(settings, "proxy", remote.proxy);
    add_text(settings, "proxy_user", remote.proxy_user);
    return settings;
}

Result<NewLink> link_from(const std::string& name, const Settings& settings, const std::filesystem::path& folder,
                          bool keeps_secrets) {
    CLI::App options;
    LinkArguments arguments;
    arguments.name = name;
    arguments.replace = keeps_secrets;
    add_link_options(options, arguments);
    try {
        for (const Setting& each : settings) {
            CLI::Option* option = options.get_option(option_of_key(each.key));
            for (const std::string& value : each.values)
                option->add_result(option->get_type_name() == "FILE" && value != "-" ? (folder / value).string()
                                                                                     : value);
            if (!each.values.empty()) option->run_callback();
        }
    } catch (const CLI::Error& error) {
        return mistake(error.what());
    }
    return link_of(arguments, keeps_secrets);
}

}  // namespace sedge::cli
