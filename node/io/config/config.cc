#include "node/io/config/config.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>

#include "node/io/config/memory_plan.h"
#include "schema/support/to_size.h"
#include "node/io/config/config_file.h"
#include "node/io/config/config_help.h"
#include "node/io/config/config_options.h"
#include "node/io/config/data_place.h"
#include "node/io/config/http_options.h"
#include "node/io/config/security_options.h"
#include "node/io/config/zmq_entries.h"
#include "node/io/os/segment_size.h"
#include "schema/support/closest_name.h"
#include "schema/limits.h"
#include "schema/support/printable.h"

namespace sedge::node {
namespace {

constexpr int kUsageExitStatus = 2;
constexpr const char* kDefaultConfigFile = "/etc/sedge/sedge.toml";

Invocation leave(int status, std::string output) {
    Invocation invocation;
    invocation.action = Invocation::Action::exit;
    invocation.exit_status = status;
    invocation.output = std::move(output);
    return invocation;
}

Invocation usage_error(const std::string& message, const char* advice = "") {
    return leave(kUsageExitStatus, "sedged: " + printable(message) + "\n" + advice);
}

// What the command line gave, by the option's key.
struct CommandLine {
    std::map<std::string_view, std::vector<std::string>> values;
    std::string config_file;
    bool check = false;
    bool probe = false;
    bool ready = false;
    bool reclaim_name = false;
    std::optional<std::string> new_identity;
};

void declare_options(CLI::App& app, CommandLine& line) {
    app.add_option("--config", line.config_file,
                   "the configuration file (default: /etc/sedge/sedge.toml if it is there)")
        ->type_name("FILE");
    for (const auto& option : config_options()) {
        auto& values = line.values[option.key];
        const std::string help(option.help);
        if (option.kind == ConfigOption::Kind::flag) {
            app.add_flag_callback(
                std::string(option.option), [&values] { values = {"true"}; }, help);
            continue;
        }
        auto* added = app.add_option(std::string(option.option), values, help);
        added->type_name(std::string(option.value_name))->expected(1);
        if (option.kind == ConfigOption::Kind::list)
            added->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
        else
            added->multi_option_policy(CLI::MultiOptionPolicy::Throw);
        if (option.option == "--join") added->delimiter(',');  // a label's value may have commas
    }
    app.add_flag("--check", line.check, "validate, print what is in force, and end");
    app.add_flag("--probe", line.probe);
    app.add_flag("--ready", line.ready);
    app.add_flag("--reclaim-name", line.reclaim_name);
    app.add_option_function<std::string>("--new-identity", [&line](const std::string& id) { line.new_identity = id; })
        ->expected(0, 1);
    app.set_version_flag("--version", std::string(BrokerOptions{}.software));
    app.formatter_fn([](const CLI::App*, const std::string&, CLI::AppFormatMode) { return daemon_help(); });
}

// Of what the command line has that nobody asked for: an option if there is one, since the next word is probably its
// value.
std::string unknown_word(const std::vector<std::string>& words) {
    const auto option =
        std::find_if(words.begin(), words.end(), [](const std::string& word) { return word.starts_with('-'); });
    if (option == words.end()) return "what is '" + words.front() + "'? Options begin with --";
    std::vector<std::string_view> known{"--config", "--check", "--probe", "--ready", "--new-identity", "--reclaim-name", "--help", "--version"};
    for (const auto& each : config_options()) known.push_back(each.option);
    const std::string name = option->substr(0, option->find('='));
    const auto meant = closest_name(name, known);
    return "there is no option " + name + (meant.empty() ? "" : "; did you mean " + std::string(meant) + "?");
}

// nullopt: go on.
std::optional<Invocation> parse_command_line(const std::vector<std::string>& arguments, CommandLine& line) {
    CLI::App app("sedged: a node of a Sedge mesh, a broker for the edge.", "sedged");
    declare_options(app, line);
    try {
        std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
        app.parse(std::move(reversed));
        return std::nullopt;
    } catch (const CLI::Success& success) {
        std::ostringstream out, ignored;
        app.exit(success, out, ignored);
        return leave(0, out.str());
    } catch (const CLI::ExtrasError&) {
        return usage_error(unknown_word(app.remaining()), "Try: sedged --help\n");
    } catch (const CLI::ParseError& error) {
        return usage_error(error.what(), "Try: sedged --help\n");
    }
}

Status apply(NodeConfig& config, const ConfigOption& option, const std::vector<ConfigValue>& values) {
    if (option.clear != nullptr) option.clear(config);
    for (const auto& value : values)
        if (auto status = option.set(config, value.text); !status.ok())
            return {status.code, value.origin + ": " + status.message};
    return {};
}

std::vector<ConfigValue> with_origin(const std::vector<std::string>& texts, const std::string& origin) {
    std::vector<ConfigValue> values;
    for (const auto& text : texts) values.push_back({text, origin});
    return values;
}

// A list is separated by commas, anything else is taken as it is.
std::vector<ConfigValue> environment_values(const ConfigOption& option, std::string text) {
    // An environment file from Windows leaves a carriage return. A data directory that was created with one keeps its
    // name.
    if (text.ends_with('\r') && (option.key != "data" || ::access(text.c_str(), F_OK) != 0)) text.pop_back();
    const std::string origin = "environment " + environment_name(option);
    if (option.kind != ConfigOption::Kind::list) return {{text, origin}};
    std::vector<ConfigValue> values;
    std::istringstream parts(text);
    for (std::string part; std::getline(parts, part, ',');)
        if (const auto first = part.find_first_not_of(' '); first != std::string::npos)
            values.push_back({part.substr(first), origin});
    return values;
}

void add_label_warnings(const std::vector<ConfigValue>& labels, std::vector<std::string>& warnings) {
    for (const ConfigValue& label : labels) {
        const std::string key = label.text.substr(0, label.text.find('='));
        const std::string place = printable(label.origin) + ": \"" + key + "\"";
        if (label.is_in_section && find_config_option(key) != nullptr)
            warnings.push_back(
                place + " stands below [labels], so it is a label and not an option; options belong above that line");
        if (!is_printable(label.text))
            warnings.push_back(place + " has control characters or is not UTF-8: " + printable(label.text));
    }
}

std::string host_name() {
    char name[256] = {};
    if (::gethostname(name, sizeof name - 1) != 0) return "sedge";
    std::string clean;
    for (const char c : std::string_view(name)) {
        const bool allowed =
            (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
        clean += allowed ? c : '-';
    }
    return clean.empty() ? "sedge" : clean.substr(0, limits::kMaxNodeNameBytes);
}

// The file that is to be read; empty if there is none.
std::string choose_file(const CommandLine& line, const Environment& environment) {
    if (!line.config_file.empty()) return line.config_file;
    if (auto given = environment("SEDGE_CONFIG"); given && !given->empty()) return *given;
    return ::access(kDefaultConfigFile, F_OK) == 0 ? kDefaultConfigFile : "";
}

std::string in_force(const Invocation& invocation, const std::map<std::string_view, std::string>& origins) {
    std::string out =
        "# in force; read from: " + (invocation.config_file.empty() ? "no file" : printable(invocation.config_file)) +
        "\n";
    for (const auto& option : config_options()) {
        std::string line(option.key);
        line += " = " + option.show(invocation.config);
        const auto origin = origins.find(option.key);
        if (origin != origins.end()) line += "  # " + printable(origin->second);
        out += line + "\n";
    }
    if (invocation.config.needs_own_host())
        out += "# where the name does not resolve, the node advertises its IP address instead\n";
    return out + show_zmq_entries(invocation.config) + show_mqtt_rules(invocation.config);
}

// Each option with where it was set, if it was, and its value; then the remedy.
std::string describe(const ConfigConflict& conflict, const NodeConfig& config,
                     const std::map<std::string_view, std::string>& origins) {
    std::string out;
    for (const std::string_view key : conflict.keys) {
        const auto origin = origins.find(key);
        if (!out.empty()) out += " and ";
        out += (origin == origins.end() ? std::string(key) : origin->second) + " = " +
               find_config_option(key)->show(config);
    }
    return out + ": " + std::string(conflict.remedy);
}

// An option that is given keeps its value.
void fit_budgets_to_memory(NodeConfig& config, const std::map<std::string_view, std::string>& origins) {
    const MemoryPlan plan = MemoryPlan::of(config.max_memory);
    const auto fit = [&](std::string_view key, std::size_t& bytes, std::uint64_t most) {
        if (!origins.contains(key)) bytes = to_size(std::min<std::uint64_t>(bytes, most));
    };
    BrokerOptions& broker = config.broker;
    fit("recent_bytes", broker.recent_bytes, plan.recent_bytes());
    fit("max_unsynced_bytes", broker.max_unsynced_bytes, plan.unsynced_bytes());
    fit("max_reply_bytes", broker.max_reply_bytes,
        std::max<std::uint64_t>(plan.reply_bytes(), broker.max_reply_bytes_per_connection));
}

// Only for an invocation that starts a node, or asks whether one would start.
// Node::open() checks the data directory itself, because its disk may come late.
Status check_start(const Invocation& invocation, const std::map<std::string_view, std::string>& origins) {
    const NodeConfig& config = invocation.config;
    const bool is_check = invocation.action == Invocation::Action::check;
    if (!is_check && invocation.action != Invocation::Action::run) return {};
    if (const auto conflict = find_unasked_listener(config))
        return invalid_config(describe(*conflict, config, origins));
    for (const gateway::ZmqEntry& entry : config.zmq_entries) {
        if (const Status status = check_unasked_entry(entry, config); !status.ok())
            return invalid_config(entry.origin + ": " + status.message);
    }
    return is_check && !config.data_in_memory ? check_outlasts_reboot(config.data_directory) : Status();
}

}  // namespace

std::optional<std::string> process_environment(const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

Invocation read_invocation(const std::vector<std::string>& arguments, const Environment& environment) {
    CommandLine line;
    if (auto done = parse_command_line(arguments, line)) return *std::move(done);

    Invocation invocation;
    invocation.action = line.check ? Invocation::Action::check : Invocation::Action::run;
    if (line.new_identity && !line.check) {
        invocation.action = Invocation::Action::new_identity;
        invocation.new_mesh_id = *line.new_identity;
    }
    if (line.probe) invocation.action = Invocation::Action::probe;
    if (line.ready) invocation.action = Invocation::Action::ready;
    invocation.config.name = host_name();
    invocation.config.broker.reclaims_name = line.reclaim_name;
    invocation.config_file = choose_file(line, environment);
    ConfigFile file;
    if (!invocation.config_file.empty()) {
        auto read = read_config_file(invocation.config_file);
        if (!read.ok()) return usage_error(read.status().message);
        file = std::move(*read);
    }

    std::map<std::string_view, std::string> origins;
    // A probe runs without the service's variables and keys, and needs only the HTTP port.
    const bool is_probe = line.probe || line.ready;
    for (const auto& option : config_options()) {
        if (is_probe && option.key != "listen" && option.key != "http_listen" && option.key != "http") continue;
        std::vector<ConfigValue> values;
        bool given = false;
        if (const auto& typed = line.values[option.key]; !typed.empty()) {
            values = with_origin(typed, std::string(option.option));
            given = true;
        } else if (const auto variable = environment(environment_name(option))) {
            values = environment_values(option, *variable);
            given = true;
        } else if (const auto entry = file.find(std::string(option.key)); entry != file.end()) {
            values = entry->second;
            given = true;
        }
        if (!given) continue;
        if (auto status = apply(invocation.config, option, values); !status.ok()) return usage_error(status.message);
        if (option.key == "labels") add_label_warnings(values, invocation.warnings);
        if (!values.empty()) origins[option.key] = values.front().origin;
    }
    if (is_probe) return invocation;
    fit_budgets_to_memory(invocation.config, origins);
    if (const auto conflict = find_conflict(invocation.config))
        return usage_error(describe(*conflict, invocation.config, origins));
    if (auto status = load_tls(invocation.config, invocation.warnings); !status.ok())
        return usage_error(status.message);
    if (auto status = check_kafka_options(invocation.config); !status.ok()) return usage_error(status.message);
    invocation.config.mqtt.engine.rules = std::move(file.mqtt_rules);
    if (auto status = check_mqtt_options(invocation.config, invocation.warnings); !status.ok())
        return usage_error(status.message);
    if (auto status = check_disk_budget(invocation.config.broker.max_disk_bytes, invocation.config.segment_bytes);
        !status.ok())
        return usage_error(status.message);
    invocation.config.zmq_entries = std::move(file.zmq_entries);
    if (auto status = check_zmq_entries(invocation.config); !status.ok()) return usage_error(status.message);
    if (auto status = check_start(invocation, origins); !status.ok()) return usage_error(status.message);
    if (invocation.action == Invocation::Action::check) invocation.output = in_force(invocation, origins);
    return invocation;
}

}  // namespace sedge::node
