// `sedge`: the command line. Reads the global options, finds the command, runs it.
#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "client/cli/bench.h"
#include "client/cli/commands.h"
#include "client/cli/context.h"
#include "client/cli/parse.h"
#include "schema/quantity.h"
#include "schema/version.h"

namespace sedge::cli {
namespace {

constexpr int kKeepBelowBytes = 16 << 20;

// A word that is no command is missed as a command first: say which word it is.
std::string usage_failure(const CLI::App* app, const CLI::Error& error) {
    std::string what = error.what();
    const auto unknown = app->remaining(true);
    if (error.get_name() == "RequiredError" && !unknown.empty() && !unknown.front().starts_with("-"))
        what = "there is no command '" + unknown.front() + "'";
    // CLI11 lists what is too much from the back, the option's value first.
    const bool is_extra = error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError);
    if (const auto option = what.find(" -"); is_extra && option != std::string::npos)
        what = "there is no option '" + what.substr(option + 1, what.find(' ', option + 1) - option - 1) + "' here";
    return "sedge: " + what + "\n  hint: `sedge --help`, or --help behind a command\n";
}

// What is wrong with the global options; empty if all is well.
std::string check(const Context& context, const std::string& timeout) {
    if (context.nodes.empty()) return "no node given; name one with -n HOST:PORT or in SEDGE_NODES";
    for (const auto& node : context.nodes)
        if (!is_host_and_port(node)) return "'" + node + "' is not a node address; expected HOST:PORT, for example 127.0.0.1:7701";
    if (context.timeout_ms == 0) return "--timeout " + timeout + ": wanted a time such as 500ms, 10s or 2m";
    return {};
}

// A descriptor that the shell has closed (<&-) would be given to the next file or socket, and be taken for the input.
void open_closed_descriptors() {
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDONLY) != fd) std::abort();  // what is written there fails, and is told
}

// NO_COLOR: no-color.org.
Display display_of_stdout() {
    if (isatty(STDOUT_FILENO) == 0) return Display::pipe;
    const char* const no_colour = std::getenv("NO_COLOR");
    return no_colour != nullptr && *no_colour != '\0' ? Display::terminal_without_colour : Display::terminal;
}

int run(int argc, char** argv) {
    open_closed_descriptors();
    Context context;
    context.display = display_of_stdout();
    context.stderr_is_terminal = isatty(STDERR_FILENO) != 0;

    // Batches of a megabyte come and go: keep their memory instead of asking the kernel for fresh pages each time.
    mallopt(M_MMAP_THRESHOLD, kKeepBelowBytes);
    mallopt(M_TRIM_THRESHOLD, 2 * kKeepBelowBytes);

    CLI::App app("sedge: publish, read and look after a Sedge mesh.");
    app.name("sedge");
    app.set_version_flag("--version", kSoftware);
    app.require_subcommand(1);
    app.fallthrough();
    app.failure_message(usage_failure);
    std::string nodes = "127.0.0.1:7701";
    app.add_option("-n,--nodes", nodes, "Any nodes of the mesh: HOST:PORT[,HOST:PORT]")->envname("SEDGE_NODES")->capture_default_str();
    app.add_flag("--json", context.json, "Answer in JSON: one document, or one line a record");
    std::string timeout = "10s";
    auto* timeout_option =
        app.add_option("--timeout", timeout,
                       "How long to wait for the mesh: 500ms, 10s, 2m; produce waits 30s for its acknowledgements if this is not given")
            ->type_name("TIME")
            ->capture_default_str();

    add_topic_commands(app, context);
    add_produce_command(app, context);
    add_consume_command(app, context);
    add_group_commands(app, context);
    add_cluster_commands(app, context);
    add_bench_commands(app, context);
    app.footer("\nExample: sedge topic create readings -p 4");  // after the commands: they would inherit it

    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? kDone : kUsage;
    }
    context.nodes = split_nodes(nodes);
    context.timeout_given = timeout_option->count() > 0;
    context.timeout_ms = static_cast<std::uint32_t>(std::min<std::uint64_t>(parse_duration_ms(timeout).value_or(0), UINT32_MAX));
    if (const auto wrong = check(context, timeout); !wrong.empty()) {
        std::fprintf(stderr, "sedge: %s\n", wrong.c_str());
        return kUsage;
    }
    return context.action ? context.action() : static_cast<int>(kUsage);
}

}  // namespace
}  // namespace sedge::cli

int main(int argc, char** argv) { return sedge::cli::run(argc, argv); }
