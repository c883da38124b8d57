#include "client/cli/help_text.h"

#include <CLI/CLI.hpp>
#include <sstream>
#include <string>

namespace sedge::cli {
namespace {

constexpr std::size_t kHelpIndent = 32;

// `start`, then the words of `text` from column `indent` on.
std::string wrapped(std::string start, const std::string& text, std::size_t indent) {
    std::string out;
    std::string line = std::move(start);
    if (!line.empty() && line.size() + 2 > indent) out = std::exchange(line, {}) + "\n";
    line.resize(indent, ' ');
    std::istringstream words(text);
    for (std::string word; words >> word;) {
        if (line.size() > indent && line.size() + 1 + word.size() > kHelpColumns)
            out += std::exchange(line, std::string(indent, ' ')) + "\n";
        line += (line.size() > indent ? " " : "") + word;
    }
    return out + line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
}

// CLI11 appends its validators to the type: "UINT:UINT in [1 - 7]".
std::string value_name(const CLI::Option& option) {
    std::string name = option.get_type_name();
    for (const char* validator : {":UINT", ":{", ":DIR", ":SIZE"}) name = name.substr(0, name.find(validator));
    return name == "UINT" ? "N" : name;
}

std::string positional_name(const CLI::Option& option) {
    std::string name = option.get_name(true, false);
    std::ranges::transform(name, name.begin(), [](unsigned char letter) { return std::toupper(letter); });
    return name + (option.get_items_expected_max() > 1 ? "..." : "");
}

std::string option_names(const CLI::Option& option) {
    std::string names = option.get_snames().empty() ? "    " : "-" + option.get_snames().front() + ", ";
    for (const std::string& name : option.get_lnames()) names += (names.ends_with(' ') ? "--" : ", --") + name;
    return option.get_items_expected_max() == 0 ? names : names + " " + value_name(option);
}

std::string option_description(const CLI::Option& option) {
    std::string text = option.get_description();
    if (option.get_required() && !option.get_positional()) text += " (required)";
    if (!option.get_envname().empty()) text += " (variable: " + option.get_envname() + ")";
    if (!option.get_default_str().empty()) text += " (default: " + option.get_default_str() + ")";
    return text;
}

std::string section(const std::string& title, const std::string& body) {
    return body.empty() ? body : "\n" + title + ":\n" + body;
}

std::string global_options(const CLI::App& command) {
    const CLI::App* root = &command;
    while (root->get_parent() != nullptr) root = root->get_parent();
    if (root == &command) return {};
    std::string text;
    for (const CLI::Option* option : root->get_options()) {
        if (option == root->get_help_ptr() || option == root->get_version_ptr()) continue;
        // A command may give the short name another meaning: `consume -n` is a count.
        const bool is_shadowed =
            !option->get_snames().empty() && command.get_option_no_throw("-" + option->get_snames().front()) != nullptr;
        const std::string names = option_names(*option);
        text +=
            wrapped("  " + (is_shadowed ? "    " + names.substr(4) : names), option_description(*option), kHelpIndent);
    }
    return text;
}

std::string footer_text(const CLI::App& command) {
    std::string text;
    std::istringstream lines(command.get_footer());
    for (std::string line; std::getline(lines, line);)
        text += line.starts_with(' ') ? line + "\n" : wrapped("", line, 0);
    return text;
}

std::string make_help(const CLI::App* command, const std::string& path, CLI::AppFormatMode) {
    std::string usage = "Usage: " + path;
    std::string arguments;
    std::string options;
    std::string commands;
    for (const CLI::Option* option : command->get_options()) {
        if (option->get_group().empty()) continue;  // hidden
        if (option->get_positional()) {
            const std::string name = positional_name(*option);
            usage += option->get_required() ? " " + name : " [" + name + "]";
            arguments += wrapped("  " + name, option_description(*option), kHelpIndent);
        }
        if (option->nonpositional())
            options += wrapped("  " + option_names(*option), option_description(*option), kHelpIndent);
    }
    for (const CLI::App* each : command->get_subcommands({}))
        commands += wrapped("  " + each->get_name(), each->get_description(), kHelpIndent / 2);
    usage += commands.empty() ? " [OPTIONS]\n" : " COMMAND [OPTIONS]\n";
    return wrapped("", command->get_description(), 0) + "\n" + usage + section("Commands", commands) +
           section("Arguments", arguments) + section("Options", options) +
           section("Global options", global_options(*command)) + footer_text(*command);
}

}  // namespace

void use_help_layout(CLI::App& app) {
    app.formatter_fn(make_help);
    app.set_help_flag("-h,--help", "Show this help");
}

}  // namespace sedge::cli
