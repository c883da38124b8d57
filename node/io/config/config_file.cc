#include "node/io/config/config_file.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

#include "node/io/config/config_options.h"
#include "node/io/config/mqtt_tables.h"
#include "schema/support/text/toml_library.h"
#include "node/io/config/zmq_tables.h"
#include "schema/support/closest_name.h"
#include "schema/support/text/toml_text.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxConfigFileBytes = 1u << 20;

std::string at_line(const std::string& path, const toml::source_region& source) {
    return path + ":" + std::to_string(source.begin.line);
}

// Text, a number or a truth value, as the text that the option's parser reads.
std::optional<std::string> scalar_text(const toml::node& node) {
    if (const auto* text = node.as_string()) return text->get();
    if (const auto* number = node.as_integer()) return std::to_string(number->get());
    if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
    return std::nullopt;
}

Status unknown_key(const std::string& where, std::string_view key) {
    std::vector<std::string_view> known{kZmqInKey, kZmqOutKey, kMqttRuleKey};
    for (const auto& option : config_options()) known.push_back(option.key);
    std::string message = where + ": there is no option \"" + std::string(key) + "\"";
    const auto meant = closest_name(key, known);
    message += meant.empty() ? "; sedged --help lists them" : "; did you mean \"" + std::string(meant) + "\"?";
    return invalid_config(std::move(message));
}

// An array of scalars, or a table whose entries become key=value.
Status read_list(const toml::node& node, const std::string& path, const std::string& key,
                 std::vector<ConfigValue>& out) {
    const auto add = [&](const toml::node& element, const std::string& prefix) -> Status {
        const std::string origin = at_line(path, element.source()) + ": " + key;
        auto text = scalar_text(element);
        if (!text) return invalid_config(origin + ": every value must be text in quotes");
        out.push_back({prefix + *text, origin, node.is_table() && !node.as_table()->is_inline()});
        return {};
    };
    if (const auto* array = node.as_array()) {
        for (const auto& element : *array)
            if (auto status = add(element, ""); !status.ok()) return status;
        return {};
    }
    if (const auto* table = node.as_table()) {
        for (const auto& [name, element] : *table)
            if (auto status = add(element, std::string(name.str()) + "="); !status.ok()) return status;
        return {};
    }
    return add(node, "");
}

Status read_option(const toml::key& toml_key, const toml::node& node, const std::string& path, ConfigFile& out) {
    const std::string key(toml_key.str());
    if (key == kZmqInKey || key == kZmqOutKey) return read_zmq_tables(key, node, path, out.zmq_entries);
    if (key == kMqttRuleKey) return read_mqtt_tables(node, path, out.mqtt_rules);
    const ConfigOption* option = find_config_option(key);
    if (option == nullptr && node.is_table() && !node.as_table()->is_inline())
        return invalid_config(at_line(path, toml_key.source()) + ": there is no section [" + key +
                              "]; options stand at the top of the file");
    if (option == nullptr) return unknown_key(at_line(path, toml_key.source()), key);
    auto& values = out[key];
    if (option->kind == ConfigOption::Kind::list) return read_list(node, path, key, values);
    const std::string origin = at_line(path, node.source()) + ": " + key;
    auto text = scalar_text(node);
    if (!text) {
        const bool is_switch = option->value_name.empty() || option->value_name == "true|false";
        const std::string form = is_switch ? "true or false" : "\"" + std::string(option->value_name) + "\"";
        return invalid_config(origin + ": must be a single value: " + key + " = " + form);
    }
    values.push_back({*std::move(text), origin});
    return {};
}

}  // namespace

Result<ConfigFile> parse_config(const std::string& text, const std::string& path) {
    const auto plain = checked_toml(text, path);
    if (!plain.ok()) return plain.status();
    const auto parsed = toml::parse(*plain, std::string_view(path));
    if (!parsed) {
        const auto& error = parsed.error();
        return invalid_config(at_line(path, error.source()) + ": not valid TOML: " + std::string(error.description()) +
                              "; a line is key = \"text\", a number, true or false");
    }
    ConfigFile file;
    for (const auto& [key, node] : parsed.table())
        if (auto status = read_option(key, node, path, file); !status.ok()) return status;
    // A folder with the file and its keys works wherever it is copied.
    for (auto& [key, values] : file) {
        for (ConfigValue& each : values) {
            if (find_config_option(key)->value_name == "FILE" && !each.text.empty())
                each.text = std::filesystem::path(path).parent_path() / each.text;
        }
    }
    return file;
}

Result<ConfigFile> read_config_file(const std::string& path) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored))
        return invalid_config(path + ": cannot be read: it is a directory");
    std::ifstream in(path, std::ios::binary);
    std::string text;
    std::array<char, 4096> piece{};
    while (in && text.size() <= kMaxConfigFileBytes)
        text.append(piece.data(), static_cast<std::size_t>(in.read(piece.data(), piece.size()).gcount()));
    if (!in.is_open() || in.bad()) return invalid_config(path + ": cannot be read: " + std::strerror(errno));
    if (text.size() > kMaxConfigFileBytes) return invalid_config(path + ": a configuration file has at most 1MB");
    return parse_config(text, path);
}

}  // namespace sedge::node
