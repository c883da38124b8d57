#include "client/cli/completion/candidates.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "client/cli/parse.h"

namespace sedge::cli {
namespace {

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

// Follows the complete words through the command tree, as the parser would, but accepts any mistake.
class LineWalk {
  public:
    explicit LineWalk(const CLI::App& root) : command_(&root) {}

    void take(const std::string& word) {
        if (awaiting_ != nullptr) return remember(*std::exchange(awaiting_, nullptr), word);
        if (!are_options_over_ && word.size() > 1 && word.starts_with('-')) return take_option(word);
        if (word == "help" && command_->get_parent() == nullptr) return;
        const auto named = command_->get_subcommands([&](const CLI::App* each) { return each->check_name(word); });
        if (named.empty()) {
            ++positionals_;
        } else {
            command_ = named.front();
        }
    }

    // A command's own option hides a global one of the same name.
    const CLI::Option* find_option(const std::string& name) const {
        for (const CLI::App* app = command_; app != nullptr; app = app->get_parent()) {
            if (const CLI::Option* option = app->get_option_no_throw(name)) return option;
        }
        return nullptr;
    }

    const CLI::Option* next_positional() const {
        std::size_t position = 0;
        for (const CLI::Option* option : command_->get_options()) {
            if (!option->get_positional()) continue;
            if (position++ == positionals_ || option->get_items_expected_max() > 1) return option;
        }
        return nullptr;
    }

    const CLI::App& command() const { return *command_; }
    // The option whose value comes next, if any.
    const CLI::Option* awaiting() const { return awaiting_; }
    bool are_options_over() const { return are_options_over_; }
    const std::map<std::string, std::string>& global_values() const { return global_values_; }

  private:
    void take_option(const std::string& word) {
        if (word == "--") {
            are_options_over_ = true;
        } else if (word.starts_with("--")) {
            const std::size_t equals = word.find('=');
            const CLI::Option* option = find_option(word.substr(0, equals));
            if (option == nullptr || !takes_value(*option)) return;
            if (equals == std::string::npos) awaiting_ = option;
            if (equals != std::string::npos) remember(*option, word.substr(equals + 1));
        } else {
            take_short_options(word);
        }
    }

    // In "-ef", the first letter that takes a value ends the options.
    void take_short_options(const std::string& word) {
        for (std::size_t at = 1; at < word.size(); ++at) {
            const CLI::Option* option = find_option({'-', word[at]});
            if (option == nullptr) return;
            if (!takes_value(*option)) continue;
            if (at + 1 < word.size()) return remember(*option, word.substr(at + 1));
            awaiting_ = option;
        }
    }

    void remember(const CLI::Option& option, const std::string& value) {
        const CLI::App* root = command_;
        while (root->get_parent() != nullptr) root = root->get_parent();
        if (root->get_option_no_throw(option.get_name()) == &option) global_values_[option.get_name()] = value;
    }

    const CLI::App* command_;
    const CLI::Option* awaiting_ = nullptr;
    std::size_t positionals_ = 0;
    bool are_options_over_ = false;
    std::map<std::string, std::string> global_values_;
};

// CLI11 appends the validators to the type name: "TEXT:{mesh,admin}".
std::string declared_type(const CLI::Option& option) {
    const std::string type = option.get_type_name();
    return type.substr(0, type.find(':'));
}

std::vector<std::string> fixed_values(const CLI::Option& option) {
    const std::string type = option.get_type_name();
    if (const std::size_t open = type.find(":{"); open != std::string::npos) {
        return CLI::detail::split(type.substr(open + 2, type.find('}', open) - open - 2), ',');
    }
    if (type == "POSITION") return {"beginning", "end"};
    if (type.find('|') == std::string::npos) return {};
    std::vector<std::string> values = CLI::detail::split(declared_type(option), '|');
    std::erase_if(values, [](const std::string& value) { return value != lower_case(value); });  // placeholders
    return values;
}

Completion::Source source_called(std::string_view noun) {
    using enum Completion::Source;
    constexpr std::array<std::pair<std::string_view, Completion::Source>, 9> kSources{{
        {"file", files},
        {"path", files},
        {"dir", directories},
        {"topic", topics},
        {"group", groups},
        {"node", nodes},
        {"user", users},
        {"transaction", transactions},
        {"link", links},
    }};
    const auto* found = std::ranges::find_if(kSources, [&](const auto& each) { return each.first == noun; });
    return found == kSources.end() ? none : found->second;
}

Completion::Source source_of(const CLI::App& command, const CLI::Option& option) {
    std::vector<std::string> nouns;
    for (const std::string& type : CLI::detail::split(lower_case(declared_type(option)), '|')) {
        nouns.push_back(type.substr(0, type.find(',')));  // "NODE,NODE"
    }
    nouns.push_back(option.get_single_name());
    const bool is_new_name = command.get_name() == "create" || command.get_name() == "add";
    if (nouns.back() == "name" && !is_new_name && command.get_parent() != nullptr) {
        nouns.push_back(command.get_parent()->get_name());
    }
    for (const std::string& noun : nouns) {
        if (const auto source = source_called(noun); source != Completion::Source::none) return source;
    }
    return Completion::Source::none;
}

void keep_through(Completion& completion, std::size_t separator) {
    if (separator == std::string::npos) return;
    completion.kept += completion.typed.substr(0, separator + 1);
    completion.typed.erase(0, separator + 1);
}

void offer_values(const CLI::App& command, const CLI::Option& option, Completion& completion) {
    for (std::string& value : fixed_values(option)) completion.candidates.push_back({std::move(value), {}});
    completion.source = source_of(command, option);
    if (option.get_delimiter() != '\0') keep_through(completion, completion.typed.rfind(option.get_delimiter()));
}

// A menu has room for the first sentence.
std::string first_sentence(const std::string& description) { return description.substr(0, description.find(". ")); }

void offer_options(const LineWalk& walk, Completion& completion) {
    for (const CLI::App* app = &walk.command(); app != nullptr; app = app->get_parent()) {
        for (const CLI::Option* option : app->get_options()) {
            const bool is_hidden = option->get_group().empty();
            if (is_hidden || (app != &walk.command() && option == app->get_version_ptr())) continue;
            const auto offer = [&](const std::string& name) {
                if (walk.find_option(name) != option) return;
                completion.candidates.push_back({name, first_sentence(option->get_description())});
            };
            for (const std::string& name : option->get_lnames()) offer("--" + name);
            for (const std::string& name : option->get_snames()) offer("-" + name);
        }
    }
}

}  // namespace

Completion complete_words(const CLI::App& root, const std::vector<std::string>& words) {
    LineWalk walk(root);
    for (std::size_t i = 0; i + 1 < words.size(); ++i) walk.take(words[i]);
    Completion completion;
    completion.global_values = walk.global_values();
    if (!words.empty()) completion.typed = words.back();

    const bool is_option = !walk.are_options_over() && completion.typed.starts_with('-');
    const std::size_t equals = completion.typed.find('=');
    const CLI::Option* valued = walk.awaiting();
    if (valued == nullptr && is_option && equals != std::string::npos) {
        valued = walk.find_option(completion.typed.substr(0, equals));
        keep_through(completion, equals);
    } else if (valued == nullptr && is_option) {
        offer_options(walk, completion);
    } else if (valued == nullptr) {
        valued = walk.next_positional();
        for (const CLI::App* each : walk.command().get_subcommands({})) {
            completion.candidates.push_back({each->get_name(), first_sentence(each->get_description())});
        }
    }
    if (valued != nullptr) offer_values(walk.command(), *valued, completion);
    return completion;
}

}  // namespace sedge::cli
