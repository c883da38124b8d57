// `sedge`: the command line. Reads the global options, finds the command, runs it.
#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <new>

#include "client/bench/bench.h"
#include "client/cli/backup/commands.h"
#include "client/cli/commands.h"
#include "client/cli/commands/loss_commands.h"
#include "client/cli/definitions/commands.h"
#include "client/cli/mqtt/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/completion/command.h"
#include "client/cli/context.h"
#include "client/cli/debug/commands.h"
#include "client/cli/help_text.h"
#include "client/cli/kv/commands.h"
#include "client/cli/link/commands.h"
#include "client/cli/literal_words.h"
#include "client/cli/parse.h"
#include "client/cli/plain_sockets/commands.h"
#include "client/cli/replay/commands.h"
#include "client/cli/scaling/commands.h"
#include "client/cli/security/commands.h"
#include "client/cli/ship/command.h"
#include "client/cli/sites/commands.h"
#include "client/cli/sites/profile.h"
#include "client/cli/transactions/commands.h"
#include "client/cli/usage_errors.h"
#include "schema/support/ipc_address.h"
#include "schema/support/quantity.h"
#include "schema/version.h"

namespace sedge::cli {
namespace {

constexpr int kKeepBelowBytes = 16 << 20;

// What is wrong with the global options; empty if all is well.
std::string check(const Context& context, const std::string& timeout) {
    if (context.nodes.empty()) return "no node given; name one with -n HOST:PORT or in SEDGE_NODES";
    for (const auto& node : context.nodes) {
        if (is_ipc_address(node)) {
            if (const auto problem = ipc_path_problem(node.substr(kIpcScheme.size())); !problem.empty()) return "'" + node + "' " + problem;
        } else if (!is_host_and_port(node)) {
            return "'" + node + "' is not a node address; expected HOST:PORT, for example 127.0.0.1:7701, or ipc://PATH";
        }
    }
    if (context.timeout_ms == 0) return wrong_duration("--timeout", timeout);
    return {};
}

// Reads the files once for all connections: they may be pipes.
Status load_keys(Context& context, std::string mesh_key, std::string identity) {
    for (std::string* path : {&mesh_key, &identity})
        if (path->ends_with('\r')) path->pop_back();  // from a file of variables written on Windows
    if (mesh_key.empty() && identity.empty()) return {};
    const auto keys = read_client_keys(mesh_key, identity);
    if (keys.ok()) context.keys = *keys;
    return keys.ok() ? Status{} : keys.status();
}

// A profile on the command line goes before the variables, which may name another mesh. CLI11 reads those later.
void forget_variables_of_mesh(const std::string& /*profile*/) {
    for (const char* name : {"SEDGE_NODES", "SEDGE_MESH_KEY", "SEDGE_IDENTITY"}) unsetenv(name);
}

// Fills in what the options have left out.
Status load_profile(const std::string& folder, std::string* nodes, std::string& mesh_key, std::string& identity) {
    const Result<Profile> profile = read_profile(folder);
    if (!profile.ok()) return profile.status();
    if (nodes != nullptr) {
        nodes->clear();
        for (const std::string& box : profile->boxes) nodes->append(nodes->empty() ? "" : ",").append(node_address_of(box));
    }
    if (mesh_key.empty()) mesh_key = std::filesystem::path(folder) / "keys/mesh.key";
    if (identity.empty()) identity = std::filesystem::path(folder) / "keys/admin.key_secret";
    return {};
}

int refuse_keys(const Status& status) {
    complain(status.message);
    std::fputs("  hint: the key files are named by --mesh-key and --identity, or by SEDGE_MESH_KEY and SEDGE_IDENTITY\n", stderr);
    return kUsage;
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

    for (const std::string& warning : variable_warnings(environ)) complain(warning);

    CLI::App app("Produce and consume records, and manage a Sedge mesh.");
    app.name("sedge");
    use_help_layout(app);
    app.set_version_flag("--version", kSoftware, "Show the version");
    app.require_subcommand(1);
    app.fallthrough();
    app.failure_message(usage_failure);
    std::string nodes = "127.0.0.1:7701";
    auto* nodes_option = app.add_option("-n,--nodes", nodes, "Any nodes of the mesh, separated by commas; ipc://PATH for one on this machine")->type_name("HOST:PORT")
        ->envname("SEDGE_NODES")->capture_default_str();
    std::string mesh_key, identity;
    app.add_option("--mesh-key", mesh_key, "For a secured mesh: its public key file, mesh.key")->type_name("FILE")->envname("SEDGE_MESH_KEY");
    app.add_option("--identity", identity, "For a secured mesh: your secret key file, NAME.key_secret")->type_name("FILE")->envname("SEDGE_IDENTITY");
    app.add_option("--profile", context.profile, "A folder of `sedge init`, which gives the nodes and the admin's keys")->type_name("DIR")->envname("SEDGE_PROFILE")
        ->trigger_on_parse()->each(forget_variables_of_mesh);
    app.add_flag("--json", context.json, "Print JSON: one document, or one line for each record");
    std::string timeout = "10s";
    auto* timeout_option =
        app.add_option("--timeout", timeout,
                       "How long to wait for the mesh, such as 500ms or 2m; unless it is given, produce waits 30s for acknowledgements, "
                       "and backup and restore 60s once they have reached it")
            ->type_name("DURATION")
            ->capture_default_str();

    add_init_command(app, context);
    definitions::add_definition_commands(app, context);
    add_topic_commands(app, context);
    add_produce_command(app, context);
    add_consume_command(app, context);
    replay::add_replay_command(app, context);
    ship::add_ship_command(app, context);
    add_kv_commands(app, context);
    add_group_commands(app, context);
    add_transaction_commands(app, context);
    add_link_commands(app, context);
    add_invite_commands(app, context);
    add_mqtt_commands(app, context);
    add_site_commands(app, context);
    add_zmq_commands(app, context);
    add_cluster_commands(app, context);
    add_loss_commands(app, context);
    add_scaling_commands(app, context);
    add_security_commands(app, context);
    backup::add_backup_commands(app, context);
    debug::add_debug_commands(app, context);
    add_bench_commands(app, context);
    add_completion_command(app, context);
    app.footer("\nExit codes: 0 done, 1 refused by the mesh, 2 wrong usage, 3 no node reachable, 4 timed out, 5 partly done.\n"
               "\nExample: sedge topic create readings -p 4");  // after the commands: they would inherit it

    if (argc > 1 && argv[1] == kCompleteCommand) print_completions(app, {argv + 2, argv + argc});
    if (argc > 1 && std::string_view(argv[1]) == "help") {  // `sedge help topic` is `sedge topic --help`
        static char help_flag[] = "--help";
        std::rotate(argv + 1, argv + 2, argv + argc);
        argv[argc - 1] = help_flag;
    }
    try {
        parse_literally(app, {argv + std::min(argc, 1), argv + argc});
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? kDone : kUsage;
    }
    if (app.got_subcommand("completion")) return context.action();  // runs at every start of a shell, whatever the variables say
    // These may be about to write the files that the variables name.
    const bool needs_no_mesh = app.got_subcommand("security") || app.got_subcommand("init");
    if (!needs_no_mesh && (app.count("--profile") > 0 || !context.profile.empty())) {  // an unset shell variable must not mean the default node
        if (const Status status = load_profile(context.profile, nodes_option->count() == 0 ? &nodes : nullptr, mesh_key, identity); !status.ok())
            return refuse_usage("--profile: " + status.message);
    }
    for (const std::string& part : split_nodes(nodes))  // "a:7701, b:7701", or a \r from a file written on Windows
        for (std::string& node : split_nodes(trimmed(part))) context.nodes.push_back(std::move(node));
    context.timeout_given = timeout_option->count() > 0;
    context.timeout_ms = static_cast<std::uint32_t>(std::min<std::uint64_t>(parse_duration_ms(timeout).value_or(0), UINT32_MAX));
    if (const auto wrong = check(context, timeout); !wrong.empty()) return refuse_usage(wrong);
    if (const Status keys = needs_no_mesh ? Status{} : load_keys(context, mesh_key, identity); !keys.ok())
        return refuse_keys(keys);
    return context.action ? context.action() : static_cast<int>(kUsage);
}

}  // namespace
}  // namespace sedge::cli

int main(int argc, char** argv) {
    try {
        return sedge::cli::run(argc, argv);
    } catch (const std::bad_alloc&) {
        std::fputs("sedge: out of memory; the command may be partly done. Give it less input at a time\n", stderr);
        return sedge::cli::kLeftUndone;
    }
}
