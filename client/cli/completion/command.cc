#include "client/cli/completion/command.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>

#include "client/cli/command_builder.h"
#include "client/cli/completion/candidates.h"
#include "client/cli/completion/mesh_names.h"
#include "client/cli/completion/shell_scripts.h"
#include "client/cli/output/output.h"

namespace sedge::cli {
namespace {

constexpr const char* kCompletionNotes =
    "The script completes commands, options and their values. It gets the names of topics, groups, nodes and users "
    "from the mesh, and waits at most a second for them. The Debian package installs the scripts. Otherwise add a line "
    "to the shell's startup file:\n"
    "  source <(sedge completion bash)    # ~/.bashrc\n"
    "  source <(sedge completion zsh)     # ~/.zshrc, after compinit\n"
    "  sedge completion fish | source     # ~/.config/fish/config.fish";

// True of every valid name. The shell inserts a candidate into the line, so a faulty node must not supply others.
bool needs_no_quotes(std::string_view name) {
    return std::ranges::all_of(name, [](unsigned char letter) {
        return std::isalnum(letter) != 0 ||
               std::string_view("._-@").find(static_cast<char>(letter)) != std::string::npos;
    });
}

int print_completion_script(const Context& context, const std::string& shell) {
    const std::string script(completion_script(shell));
    const nlohmann::ordered_json document{{"shell", shell}, {"script", script}};
    return print(context.json ? document.dump() + "\n" : script) ? kDone : kLeftUndone;
}

}  // namespace

void add_completion_command(CLI::App& app, Context& context) {
    const auto shell = std::make_shared<std::string>();
    auto* completion = add(app, "completion", "Print the script that completes this command in a shell",
                           "source <(sedge completion bash)", kCompletionNotes);
    completion->add_option("shell", *shell, "bash, zsh or fish")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
    run(completion, context, shell, print_completion_script);
}

void print_completions(const CLI::App& root, const std::vector<std::string>& words) {
    using enum Completion::Source;
    Completion completion = complete_words(root, words);
    std::string text = "words\n";
    if (completion.source == files || completion.source == directories) {
        text = completion.source == files ? "files\n" : "directories\n";
    } else if (completion.source != none) {
        for (std::string& name : names_in_mesh(root, completion)) {
            // Internal topics such as __groups would keep the shell from completing a user's only topic.
            const bool is_internal = completion.source == topics && name.starts_with("__") && completion.typed.empty();
            if (!is_internal && needs_no_quotes(name)) completion.candidates.push_back({std::move(name), {}});
        }
    }
    for (const Candidate& candidate : completion.candidates) {
        if (!candidate.word.starts_with(completion.typed)) continue;
        text += completion.kept + candidate.word + "\t" + candidate.description + "\n";
    }
    std::_Exit(print(text) ? kDone : kLeftUndone);
}

}  // namespace sedge::cli
