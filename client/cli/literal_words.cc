#include "client/cli/literal_words.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>

namespace sedge::cli {
namespace {

// Appended to a word, it hides the word's shape from CLI11. No argument of a program can contain it.
constexpr char kWordShield = '\0';

// Makes each option that takes a value drop the shield, and collects the `--name=` of the others.
void prepare_for_shields(CLI::App& command, std::set<std::string>& flags) {
    const auto unshield = [](std::string& value) {
        std::erase(value, kWordShield);
        return std::string();
    };
    for (CLI::Option* option : command.get_options()) {
        if (option->get_items_expected_max() > 0)
            option->transform(CLI::Validator(unshield, ""));
        else
            for (const std::string& name : option->get_lnames()) flags.insert("--" + name + "=");
    }
    for (CLI::App* each : command.get_subcommands({})) prepare_for_shields(*each, flags);
}

}  // namespace

void parse_literally(CLI::App& app, std::vector<std::string> words) {
    std::set<std::string> flags;
    prepare_for_shields(app, flags);
    for (std::string& word : words) {
        // As the last word, `--name=` is refused, since it probably comes from an unset variable.
        const bool is_last = &word == &words.back();
        if (word == "++" || word.ends_with(']') || (word.ends_with('=') && !is_last && !flags.contains(word)))
            word += kWordShield;
    }
    std::ranges::reverse(words);
    app.parse(std::move(words));
}

std::vector<std::string> unparsed_words(const CLI::App& app) {
    std::vector<std::string> words = app.remaining(true);
    for (std::string& word : words) std::erase(word, kWordShield);
    return words;
}

}  // namespace sedge::cli
