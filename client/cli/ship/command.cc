#include "client/cli/ship/command.h"

#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <random>
#include <set>

#include "client/cli/command_builder.h"
#include "client/cli/output/wait_notice.h"
#include "client/cli/parse.h"
#include "client/cli/ship/shipper.h"
#include "client/cli/stop_signal.h"
#include "schema/util/utf8.h"

namespace sedge::cli::ship {
namespace {

constexpr std::size_t kMaxPaths = 256;
constexpr std::uint64_t kMaxIntervalMs = 3'600'000;

constexpr const char* kShipNotes =
    "Follows each file through rotation and truncation, waits out any outage, and goes on after a restart where the "
    "topic ends. Name only the current file: rotated ones such as app.log.1 and app.log.2.gz are found beside it. "
    "Lines that left the disk before they were shipped are reported, and make the exit code 5.";

std::string full_path(const std::string& path) {
    std::error_code error;
    return std::filesystem::absolute(path, error).lexically_normal();
}

std::string check_arguments(const ShipArguments& arguments, const std::set<std::string>& paths) {
    if (arguments.delimiter.empty()) return "-D needs a delimiter, for example -D '\\r\\n'";
    if (arguments.headers.size() >= limits::kMaxRecordHeaders)
        return "at most " + std::to_string(limits::kMaxRecordHeaders - 1) + " headers can be added";
    for (const std::string& header : arguments.headers)
        if (!parse_pair(header) || !is_utf8(as_bytes(header))) return "'" + header + "' is not name=value in UTF-8";
    if (paths.size() > kMaxPaths) return "one `sedge ship` follows at most " + std::to_string(kMaxPaths) + " files";
    for (const std::string& file : arguments.files) {
        if (file.empty() || file == "-") return "name a file; standard input goes to `sedge produce`";
        if (file.find('*') != std::string::npos && ::access(file.c_str(), F_OK) != 0)
            return "'" + file + "' is a pattern; name each file, even if it does not exist yet";
    }
    const std::string state = full_path(arguments.state);
    for (const std::string& path : paths) {
        if (path == state || path == state + ".spare" || is_rotated_name(path, state))
            return "the state file would be shipped as " + path;
        for (const std::string& other : paths)
            if (is_rotated_name(path, other)) return other + " is a rotated file of " + path + "; name only the latter";
    }
    return check_topic_name(arguments.topic).message;
}

// A path that reaches a known file through a linked directory is the same path. Two arguments may then become one.
std::set<std::string> as_known(const State& state, const std::set<std::string>& paths) {
    std::set<std::string> known;
    for (const std::filesystem::path path : paths) {
        const auto is_alias = [&](const std::filesystem::path& other) {
            std::error_code error;
            return other.filename() == path.filename() &&
                   std::filesystem::equivalent(other.parent_path(), path.parent_path(), error);
        };
        const auto track = std::ranges::find_if(state.tracks, is_alias, &Track::path);
        if (std::ranges::none_of(known, is_alias))
            known.insert(track != state.tracks.end() ? track->path : path.string());
    }
    return known;
}

Track& track_of(State& state, const std::string& path, const std::string& from) {
    if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) complain("note: " + path + " does not exist yet");
    const auto known = std::ranges::find(state.tracks, path, &Track::path);
    if (known != state.tracks.end()) return *known;
    complain("note: " + path + " is new to the state file, and is shipped from its " + from);
    Track& track = state.tracks.emplace_back(Track{path});
    std::random_device random;
    for (std::uint8_t& byte : track.id.bytes) byte = static_cast<std::uint8_t>(random());
    return track;
}

// Every rotated file is kept open.
void raise_open_file_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
}

class ShipRun {
  public:
    ShipRun(const Context& context, const ShipArguments& arguments, StateFile& state,
            const std::set<std::string>& paths, std::uint64_t interval_ms)
        : context_(context),
          arguments_(arguments),
          state_(state),
          interval_ms_(interval_ms),
          destination_(context, arguments, [this] { look_if_due(); }) {
        for (const std::string& path : paths)
            shippers_.emplace_back(context, arguments, state, track_of(state.state(), path, arguments.from),
                                   destination_);
    }

    int run() {
        bool is_done = false;
        while (stop_signals() == 0) {
            look_if_due();
            if (std::exchange(has_looked_, false)) failures_.assign(shippers_.size(), {});
            const Shipper::Progress progress = step_all();
            is_done = arguments_.stop_at_end && progress == Shipper::Progress::caught_up;
            if (is_done || !fatal_.ok()) break;
            if (progress != Shipper::Progress::moved)
                wait_for_stop_signal(static_cast<int>(look_ms_ - std::min(look_ms_, monotonic_ms())));
        }
        if (const Status saved = state_.save(); !saved.ok()) complain(saved.message);
        for (const Shipper& each : shippers_) each.summarize();
        if (fatal_.code == ErrorCode::invalid_config || fatal_.code == ErrorCode::storage_failed) {
            complain(fatal_.message);
            return kRefused;
        }
        if (!fatal_.ok()) return report_failure(context_, "ship to " + arguments_.topic, fatal_);
        return is_done != arguments_.stop_at_end || std::ranges::any_of(shippers_, &Shipper::has_lost_lines)
                   ? kLeftUndone
                   : kDone;
    }

  private:
    void look_if_due() {
        if (monotonic_ms() < look_ms_) return;
        for (Shipper& each : shippers_) each.look();
        look_ms_ = monotonic_ms() + interval_ms_;
        has_looked_ = true;
    }

    // A path that has failed rests until the next look, and holds no other up.
    Shipper::Progress step_all() {
        auto most = Shipper::Progress::caught_up;
        for (std::size_t i = 0; i < shippers_.size() && stop_signals() == 0; ++i) {
            if (!failures_[i].ok()) continue;
            const auto progress = shippers_[i].step();
            if (progress.ok()) {
                most = std::max(most, *progress);
                continue;
            }
            failures_[i] = progress.status();
            if (!may_pass(failures_[i].code)) fatal_ = failures_[i];
            if (failures_[i].code == ErrorCode::unreachable) break;
        }
        if (stop_signals() != 0) return Shipper::Progress::delayed;
        const auto failed = std::ranges::find_if_not(failures_, &Status::ok);
        notice_.update(failed == failures_.end() ? Status{} : *failed);
        return failed == failures_.end() ? most : std::max(most, Shipper::Progress::delayed);
    }

    bool may_pass(ErrorCode code) const {
        if (arguments_.stop_at_end && notice_.waited_ms() >= context_.timeout_ms) return false;
        // A topic that has never existed is probably mistyped.
        if (code == ErrorCode::unknown_topic) return has_met_topic(state_.state());
        return is_retriable(code) || code == ErrorCode::out_of_order_sequence || code == ErrorCode::unknown_partition ||
               code == ErrorCode::record_too_large;
    }

    const Context& context_;
    const ShipArguments& arguments_;
    StateFile& state_;
    const std::uint64_t interval_ms_;
    std::uint64_t look_ms_ = 0;
    bool has_looked_ = false;
    Destination destination_;
    std::deque<Shipper> shippers_;
    std::vector<Status> failures_;  // of each shipper since the last look
    WaitNotice notice_;
    Status fatal_;
};

int ship_files(const Context& context, const ShipArguments& arguments) {
    std::set<std::string> paths;
    for (const std::string& file : arguments.files) paths.insert(full_path(file));
    if (const std::string wrong = check_arguments(arguments, paths); !wrong.empty()) return refuse_usage(wrong);
    const std::uint64_t interval_ms = parse_duration_ms(arguments.interval).value_or(0);
    if (interval_ms == 0) return refuse_usage(wrong_duration("--interval", arguments.interval));
    if (interval_ms > kMaxIntervalMs) return refuse_usage("--interval is at most 1h");
    StateFile state;
    if (const Status status = state.open(arguments.state, arguments.topic); !status.ok()) {
        complain(status.message);
        return kRefused;
    }
    raise_open_file_limit();
    catch_stop_signals();
    std::signal(SIGPIPE, SIG_IGN);
    return ShipRun(context, arguments, state, as_known(state.state(), paths), interval_ms).run();
}

}  // namespace

void add_ship_command(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<ShipArguments>();
    auto* command = add(app, "ship", "Follow log files, and store each line exactly once",
                        "sedge ship logs /var/log/syslog --state /var/lib/syslog.state", kShipNotes);
    command->add_option("topic", arguments->topic, "The topic")->required();
    command->add_option("file", arguments->files, "The files to follow; they need not exist yet")->required();
    command->add_option("--state", arguments->state, "Where to remember the files; keep it across restarts")
        ->type_name("FILE")
        ->required();
    command->add_option("--from", arguments->from, "Where to begin in a file that is new to the state file")
        ->type_name("beginning|end")
        ->transform(CLI::IsMember({"beginning", "end"}, CLI::ignore_case))
        ->capture_default_str();
    command->add_option("-k,--key", arguments->key, "The key of every record (default: the file's absolute path)");
    command->add_option("-H,--header", arguments->headers, "A header of every record; may be repeated")
        ->allow_extra_args(false)
        ->type_name("NAME=VALUE");
    command->add_option("-D,--delimiter", arguments->delimiter, "The end of a line, as for produce")
        ->capture_default_str();
    command->add_option("--interval", arguments->interval, "How often to look for new lines, and sync them to disk")
        ->type_name("DURATION")
        ->capture_default_str();
    command->add_flag("-e,--exit", arguments->stop_at_end,
                      "Stop once all complete lines are stored, or after an outage of --timeout");
    run(command, context, arguments, ship_files);
}

}  // namespace sedge::cli::ship
