// sedged: parses the options, runs one node, and passes signals to it. What can go wrong here is one clear line and an exit status.

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "node/io/config/config.h"
#include "node/io/config/config_environment.h"
#include "node/io/http/health_probe.h"
#include "node/io/new_identity.h"
#include "node/io/os/allocator.h"
#include "node/io/os/line_writer.h"
#include "node/io/os/log.h"
#include "node/io/os/service_notify.h"
#include "node/io/os/service_watchdog.h"
#include "node/io/os/signal_thread.h"
#include "node/node.h"

namespace sedge::node {
namespace {

constexpr int kFailure = 1;
constexpr int kStorageFailure = 74;  // EX_IOERR: the journal could not be trusted any more

int fail(const Status& status) {
    log_error("cannot_start", {{"reason", status.message}});
    return kFailure;
}

[[noreturn]] void exit_now(int exit_status) {
    finish_log();
    std::_Exit(exit_status);
}

NodeHooks process_hooks(const NodeConfig& config, std::optional<StartExtension>& long_start) {
    NodeHooks hooks;
    hooks.recovering = [&long_start] { long_start.emplace(); };
    hooks.progress = [watchdog = ServiceWatchdog()](Now now) mutable { watchdog.report_progress(now.monotonic_ms); };
    hooks.ready = [&config, &long_start](const std::string& name, const std::string& clients) {
        long_start.reset();
        keep_large_blocks(MemoryPlan::of(config.max_memory).bytes);
        // stdout can stall as stderr can.
        LineWriter(STDOUT_FILENO, 0, {}).write("ready node=" + name + " clients=" + clients + "\n");
        notify_service("READY=1\nSTATUS=serving " + clients);
    };
    hooks.stopping = [] { notify_service("STOPPING=1"); };
    hooks.fatal = [](NodeHooks::Fatal cause) { exit_now(cause == NodeHooks::Fatal::storage_failed ? kStorageFailure : kFailure); };
    return hooks;
}

// Of a reloaded configuration only the log level and the TLS files can change while the node runs.
void reload(const std::vector<std::string>& arguments, Node& node) {
    const Invocation fresh = read_invocation(arguments, process_environment);
    if (fresh.action != Invocation::Action::run) {
        log_error("reload_refused", {{"reason", fresh.output}});
        return;
    }
    set_log_level(fresh.config.log_level);
    const char* const tls = node.replace_tls(fresh.config.tls) ? "reloaded" : "unchanged";
    log_info("reloaded", {{"log_level", to_string(fresh.config.log_level)}, {"tls", tls}, {"note", "other options need a restart"}});
}

int serve(Node& node) {
    const Status status = node.open();
    if (status.code == ErrorCode::shutting_down) {
        log_info("stopped", {{"clean", "true"}, {"reason", status.message}});
        return 0;
    }
    if (!status.ok()) return fail(status);
    if (!node.run()) exit_now(kFailure);
    return 0;
}

// nullopt: the node wants to be started again. A signal waits meanwhile.
std::optional<int> run_node(const NodeConfig& config, const std::vector<std::string>& arguments) {
    auto signals = Signals::open();
    if (!signals.ok()) return fail(signals.status());
    std::optional<StartExtension> long_start;
    Node node({config, process_hooks(config, long_start)});
    std::optional<SignalThread> signal_thread(std::in_place, std::move(signals).value(), [&](Signals::Event event) {
        if (event == Signals::Event::stop) node.request_stop();
        else reload(arguments, node);
    });
    const int exit_status = serve(node);
    signal_thread.reset();
    return node.wants_restart() ? std::nullopt : std::optional(exit_status);
}

int run(const std::vector<std::string>& arguments) {
    Invocation invocation = read_invocation(arguments, process_environment);
    if (invocation.action == Invocation::Action::run) write_log_in_background();
    for (std::string& warning : unknown_variable_warnings(process_variable_names())) invocation.warnings.push_back(std::move(warning));
    for (const std::string& warning : invocation.warnings) {
        if (invocation.action == Invocation::Action::run)
            log_warning("doubtful_setting", {{"reason", warning}});
        else
            std::fprintf(stderr, "sedged: warning: %s\n", warning.c_str());
    }
    if (invocation.action == Invocation::Action::new_identity) {
        const auto done = give_new_identity(invocation.config.data_directory, invocation.new_mesh_id);
        invocation.output = done.ok() ? *done : "sedged: " + done.status().message + "\n";
        invocation.exit_status = done.ok() ? 0 : kFailure;
    }
    if (const bool asks_ready = invocation.action == Invocation::Action::ready;
        asks_ready || invocation.action == Invocation::Action::probe) {
        const Status status = probe_health(invocation.config, asks_ready ? "/readyz" : "/healthz");
        invocation.output = status.ok() ? (asks_ready ? "ready\n" : "serving\n") : "sedged: " + status.message + "\n";
        invocation.exit_status = status.ok() ? 0 : kFailure;
    }
    if (invocation.action != Invocation::Action::run) {
        std::fputs(invocation.output.c_str(), invocation.exit_status == 0 ? stdout : stderr);
        return invocation.exit_status;
    }
    set_log_level(invocation.config.log_level);
    tune_allocator();
    while (true)
        if (const auto exit_status = run_node(invocation.config, arguments)) return *exit_status;
}

}  // namespace
}  // namespace sedge::node

int main(int argc, char** argv) {
    const int exit_status = sedge::node::run({argv + 1, argv + argc});
    sedge::node::finish_log();
    return exit_status;
}
