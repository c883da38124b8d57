#include "client/cli/worker/job_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>

#include "client/cli/descriptor.h"
#include "client/cli/stop_signal.h"
#include "schema/text/ascii.h"
#include "schema/text/json_views.h"
#include "schema/util/base64.h"

namespace sedge::cli {
namespace {

constexpr std::size_t kMaxVariableBytes = 128U << 10;  // Linux takes no more
constexpr std::size_t kErrorTailBytes = 800;
constexpr std::size_t kJobPipeBytes = 64U << 10;
constexpr int kLongestJobCheckMs = 100;
constexpr std::array kShellCannotRun{126, 127};  // a program is not executable, or not found

std::vector<std::string> job_environment(const ConsumerRecord& record, std::uint32_t attempt) {
    std::vector<std::string> variables;
    for (char** each = environ; *each != nullptr; ++each)
        if (!std::string_view(*each).starts_with(kRecordVariablePrefix)) variables.emplace_back(*each);
    const auto set = [&](std::string_view name, std::string_view value) {
        variables.emplace_back(kRecordVariablePrefix).append(name).append("=").append(value);
    };
    set("TOPIC", record.topic);
    set("PARTITION", std::to_string(record.partition.value));
    set("OFFSET", std::to_string(record.offset.value));
    set("TIMESTAMP", std::to_string(record.timestamp_ms));
    set("ATTEMPT", std::to_string(attempt));
    if (!record.value) set("TOMBSTONE", "1");
    if (record.key && as_text(*record.key).find('\0') == std::string_view::npos)
        set("KEY", as_text(*record.key));
    else if (record.key)
        set("KEY_BASE64", to_base64(*record.key));
    const auto view = json_views::record_view({}, {}, {}, {0, {}, {}, record.headers});
    set("HEADERS", view.contains("headers") ? json_views::dumped(view["headers"]) : "{}");
    return variables;
}

std::vector<char*> c_strings(std::vector<std::string>& texts) {
    std::vector<char*> pointers(texts.size() + 1);
    std::ranges::transform(texts, pointers.begin(), [](std::string& text) { return text.data(); });
    return pointers;
}

// The job gets a session of its own, so that Ctrl-C reaches only the worker.
Result<pid_t> spawn_shell(std::vector<std::string> words, std::vector<std::string>& variables,
                          std::array<int, 3> streams) {
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    for (int target = 0; const int fd : streams) posix_spawn_file_actions_adddup2(&actions, fd, target++);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t defaults;
    sigemptyset(&defaults);
    sigaddset(&defaults, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &defaults);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF);
    pid_t child = 0;
    const int error =
        posix_spawn(&child, "/bin/sh", &actions, &attributes, c_strings(words).data(), c_strings(variables).data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    if (error == 0) return child;
    if (error == E2BIG)
        return Status{ErrorCode::record_too_large, "the key and the headers exceed a job's environment"};
    errno = error;
    return file_error("run", "/bin/sh");
}

void relay_errors(Descriptor& errors, int wait_ms, std::string& tail) {
    pollfd item{errors.get(), POLLIN, 0};
    if (poll(&item, 1, wait_ms) <= 0) return;
    std::string text(kJobPipeBytes, '\0');
    const auto got = read(errors.get(), text.data(), text.size());
    if (got <= 0) return errors.reset();
    text.resize(static_cast<std::size_t>(got));
    std::fwrite(text.data(), 1, text.size(), stderr);
    tail += text;
    tail.erase(0, tail.size() - std::min(tail.size(), kErrorTailBytes));
}

// The end of the pipe does not tell the end of the job: it may close the pipe early, or leave it to a daemon.
Status await_job(pid_t child, Descriptor& errors) {
    std::string tail;
    int status = 0;
    for (int wait_ms = 1;;) {
        const pid_t ended = waitpid(child, &status, WNOHANG);
        if (ended < 0) return file_error("wait for", "the job");
        if (ended == child) break;
        if (stop_signals() > 1) kill(-child, SIGKILL);
        relay_errors(errors, errors.is_open() ? kLongestJobCheckMs : wait_ms, tail);
        if (!errors.is_open()) wait_ms = std::min(2 * wait_ms, kLongestJobCheckMs);
    }
    relay_errors(errors, 0, tail);
    if (status == 0) return {};
    std::string text = WIFEXITED(status) ? "exit code " + std::to_string(WEXITSTATUS(status))
                                         : "killed by signal " + std::to_string(WTERMSIG(status));
    if (!trimmed(tail).empty()) text.append(": ").append(trimmed(tail));
    const bool has_not_run = WIFEXITED(status) && std::ranges::count(kShellCannotRun, WEXITSTATUS(status)) != 0;
    return {has_not_run ? ErrorCode::invalid_config : ErrorCode::invalid_record, text};
}

Status run_shell(std::vector<std::string> words, std::vector<std::string> variables, std::string_view input_text,
                 int output_fd) {
    // Unlike a pipe, a file in memory never blocks the worker, and is whole even if the worker dies.
    const Descriptor input(memfd_create("record", MFD_CLOEXEC));
    if (!input.is_open() || !input.overwrite(input_text)) return file_error("prepare", "the job's input");
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return file_error("create", "a pipe");
    Descriptor errors(ends[0]);
    const auto child = spawn_shell(std::move(words), variables, {input.get(), output_fd, ends[1]});
    close(ends[1]);
    return child.ok() ? await_job(*child, errors) : child.status();
}

}  // namespace

Status run_job_process(const std::string& command, const ConsumerRecord& record, std::uint32_t attempt, int output_fd) {
    std::vector<std::string> variables = job_environment(record, attempt);
    for (const std::string& each : variables) {
        if (each.size() >= kMaxVariableBytes)
            return {ErrorCode::record_too_large, each.substr(0, each.find('=')) + " exceeds the 128 KB of a variable"};
    }
    return run_shell({"sh", "-c", command}, std::move(variables), as_text(record.value.value_or(ByteView{})),
                     output_fd);
}

Status check_job_syntax(const std::string& command) {
    return run_shell({"sh", "-n", "-c", command}, {}, {}, STDERR_FILENO);
}

bool is_fault_of_record(const Status& failure) {
    return failure.code == ErrorCode::invalid_record || failure.code == ErrorCode::record_too_large;
}

}  // namespace sedge::cli
