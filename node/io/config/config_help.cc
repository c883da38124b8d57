#include "node/io/config/config_help.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "node/io/config/config_options.h"

namespace sedge::node {
namespace {

constexpr std::size_t kHelpColumns = 100;
constexpr std::size_t kDescriptionColumn = 32;

constexpr std::string_view kHelpHeader = R"(sedged: a node of a Sedge mesh, a broker for the edge.
Usage: sedged [OPTIONS]

Options:
)";

constexpr std::string_view kHelpFooter = R"(
SIZE is 4096, 64KB, 16MB, 1.5GB (powers of 1024). DURATION is 500ms, 10s, 1h30m, 1.5d, 2w.
Every option is also a key in the configuration file (--log-level is log_level, --label is labels)
and an environment variable (SEDGE_LOG_LEVEL). Options override variables, which override the file.

Examples:
  Run a node for this machine on port 7701:
    sedged --data ./data
  Serve other machines, and let all of them in:
    sedged --data /srv/sedge --listen 0.0.0.0:7701 --advertise edge1.local:7701 --open true
  Form an open mesh of three, with the same command on each machine:
    sedged --listen 0.0.0.0 --open true --join 10.0.0.1,10.0.0.2,10.0.0.3 --bootstrap-expect 3
  Join the mesh of another node:
    sedged --data ./b --listen 10.0.0.2:7701 --open true --name b --join 10.0.0.1:7701
  Encrypt all connections and require keys (first: sedge security init keys):
    sedged --data ./data --mesh-secret keys/mesh.key_secret --admin-key keys/admin.key
  Print the effective configuration and exit:
    sedged --config /etc/sedge/sedge.toml --check
)";

// `suffix` stays on one line.
std::string help_entry(std::string_view usage, std::string_view description, const std::string& suffix = {}) {
    std::string out;
    std::string line = "  " + std::string(usage);
    const auto add_word = [&](const std::string& word, bool begins_line) {
        if (begins_line) out += std::exchange(line, {}) + "\n";
        line.resize(std::max(line.size() + 1, kDescriptionColumn), ' ');
        line += word;
    };
    bool needs_own_line = line.size() + 2 > kDescriptionColumn;
    std::istringstream words{std::string(description)};
    for (std::string word; words >> word;) {
        add_word(word, std::exchange(needs_own_line, false) || line.size() + 1 + word.size() > kHelpColumns);
    }
    if (!suffix.empty()) add_word(suffix, line.size() + 1 + suffix.size() > kHelpColumns);
    return out + line + "\n";
}

// An option whose default depends on other options or on the machine explains it at the end of its description.
constexpr std::string_view kDefaultNoteStart = "(default";

std::string default_note(const ConfigOption& option) {
    if (option.kind == ConfigOption::Kind::list) return {};
    const std::size_t own_note = option.help.find(kDefaultNoteStart);
    if (own_note != std::string_view::npos) return std::string(option.help.substr(own_note));
    std::string value = option.show(NodeConfig{});
    std::erase(value, '"');
    return "(default: " + value + ")";
}

}  // namespace

std::string daemon_help() {
    std::string out(kHelpHeader);
    out += help_entry("-h, --help", "print this help and exit");
    out += help_entry("--version", "print the version and exit");
    out += help_entry("--check", "validate the configuration, print it and exit");
    out += help_entry("--probe", "exit with 0 if the node with this configuration is serving");
    out += help_entry("--ready", "exit with 0 if that node can store a device's messages now");
    out += help_entry("--new-identity [MESH_ID]", "make a copied data directory a mesh of its own, and exit");
    out += help_entry("--reclaim-name", "take the name back from the node that has replaced this one");
    out += help_entry("--config FILE", "the configuration file", "(default: /etc/sedge/sedge.toml, if it exists)");
    for (const ConfigOption& option : config_options()) {
        const std::string value = option.value_name.empty() ? "" : " " + std::string(option.value_name);
        const std::string_view description = option.help.substr(0, option.help.find(kDefaultNoteStart));
        out += help_entry(std::string(option.option) + value, description, default_note(option));
    }
    return out + std::string(kHelpFooter);
}

}  // namespace sedge::node
