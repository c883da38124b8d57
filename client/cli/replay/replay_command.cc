// `sedge replay`: the work.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <limits>
#include <set>
#include <thread>

#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/progress_bar.h"
#include "client/cli/parse.h"
#include "client/cli/replay/commands.h"
#include "client/cli/replay/outlet.h"
#include "client/cli/replay/read_ahead.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::cli::replay {
namespace {

using ReplayClock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr double kSlowestSpeed = 0.001;
constexpr Milliseconds kPeerCheckPause{10}, kRoomCheckPause{0.5}, kLongestSleep{100};
// A program sends its subscriptions one after another.
constexpr Milliseconds kSubscribingTime{100};
// A replay that has been held up for longer goes on at its pace, and not in a burst.
constexpr Milliseconds kMostLateness{250};

std::optional<double> parse_speed(std::string text) {
    if (text == "max") return std::numeric_limits<double>::infinity();
    if (text.ends_with('x')) text.pop_back();
    double speed = 0;
    const char* const end = text.data() + text.size();
    return std::from_chars(text.data(), end, speed).ptr == end && speed >= kSlowestSpeed ? std::optional(speed)
                                                                                         : std::nullopt;
}

// Sends each message at its time.
class Player {
  public:
    Player(const Context& context, Outlet& outlet, std::string address, double speed)
        : outlet_(outlet), address_(std::move(address)), speed_(speed), bar_("replaying", context.stderr_is_terminal) {}

    void play(RecordedMessage& message) {
        if (ReplayClock::now() >= next_look_) await_peer();
        if (round_messages_++ == 0) first_ms_ = last_ms_ = message.timestamp_ms;
        const std::uint64_t gap_ms = message.timestamp_ms - std::min(message.timestamp_ms, last_ms_);
        await_time(static_cast<double>(gap_ms));
        while (!outlet_.has_room()) {
            await_peer();
            std::this_thread::sleep_for(kRoomCheckPause);
        }
        const std::size_t bytes = message.bytes();
        while (!outlet_.send(message.frames)) await_peer();
        last_ms_ += gap_ms;
        percent_ = message.percent;
        bytes_ += bytes;
        ++messages_;
    }

    // Waits as long as between two messages on average. False if the round had none.
    bool begin_next_round() {
        if (round_messages_ == 0) return false;
        const auto span_ms = static_cast<double>(last_ms_ - first_ms_);
        await_time(span_ms == 0 ? 1'000 : span_ms / static_cast<double>(round_messages_ - 1));
        round_messages_ = 0;
        return true;
    }

    void finish() {
        // Twice, since libzmq may hold the last bytes at the first look.
        for (int looks = 0; looks < 2; looks = outlet_.is_drained() ? looks + 1 : 0) {
            show_progress();
            std::this_thread::sleep_for(kPeerCheckPause);
        }
        bar_.clear();
    }

    std::uint64_t messages() const { return messages_; }
    std::uint64_t bytes() const { return bytes_; }

  private:
    void await_peer() {
        if (!has_begun_ || !outlet_.has_peer()) {
            bar_.clear();
            if (!outlet_.has_peer()) complain("waiting for a peer at " + address_);
            while (!outlet_.has_peer()) std::this_thread::sleep_for(kPeerCheckPause);
            std::this_thread::sleep_for(kSubscribingTime);
            has_begun_ = outlet_.has_peer();
            due_ = ReplayClock::now();
        }
        next_look_ = ReplayClock::now() + kPeerCheckPause;
        show_progress();
    }

    void await_time(double recorded_gap_ms) {
        due_ += Milliseconds(recorded_gap_ms / speed_);
        if (ReplayClock::now() > due_ + kMostLateness) due_ = ReplayClock::now();
        while (due_ - ReplayClock::now() > kLongestSleep) {
            std::this_thread::sleep_for(kLongestSleep / 2);
            await_peer();
        }
        std::this_thread::sleep_until(due_);
    }

    void show_progress() {
        if (messages_ != 0)
            bar_.update(
                {bytes_, 0,
                 formatted("{}%, {}, at {}", percent_, counted(messages_, "message"), format_iso_time_ms(last_ms_))});
    }

    Outlet& outlet_;
    const std::string address_;
    const double speed_;
    ProgressBar bar_;
    std::chrono::time_point<ReplayClock, Milliseconds> due_, next_look_;
    std::uint64_t first_ms_ = 0, last_ms_ = 0;  // the timestamps of this round
    std::uint64_t messages_ = 0, round_messages_ = 0, bytes_ = 0;
    std::uint32_t percent_ = 0;
    bool has_begun_ = false;
};

}  // namespace

int replay(const Context& context, const ReplayArguments& arguments) {
    if (arguments.bind.empty() == arguments.connect.empty()) return refuse_usage("give either --bind or --connect");
    const auto speed = parse_speed(arguments.speed);
    if (!speed) return refuse_usage("--speed: '" + arguments.speed + "' is neither a factor from 0.001 up, nor max");
    const auto filter = parse_filter(arguments.keys, arguments.from, arguments.to);
    if (!filter.ok()) return refuse_usage(filter.status().message);

    Admin admin(context.connect_options(), context.timeout_ms);
    const auto find_all_tracks = [&]() -> Result<std::vector<Track>> {
        std::vector<Track> all;
        std::set<std::string_view> seen;
        for (const std::string& topic : arguments.topics) {
            if (!seen.insert(topic).second) continue;
            const auto tracks = find_tracks(admin, topic, *filter);
            if (!tracks.ok()) return tracks.status();
            all.append_range(*tracks);
        }
        return all;
    };
    auto tracks = find_all_tracks();
    if (!tracks.ok()) return report_failure(context, "replay", tracks.status(), admin.last_node());

    const std::string address = arguments.bind + arguments.connect;
    Outlet outlet(arguments.socket == "pub");
    if (const Status status = outlet.open(address, arguments.connect.empty()); !status.ok())
        return refuse_usage(status.message);
    backup::MeshCalls calls(context);
    Player player(context, outlet, address, *speed);
    bool has_gaps = false;
    while (tracks.ok()) {
        Recording recording(calls, *tracks, *filter);
        ReadAhead reading(recording);
        for (auto messages = reading.take(); !messages.empty(); messages = reading.take()) {
            for (RecordedMessage& each : messages) player.play(each);
        }
        has_gaps |= recording.has_gaps();
        if (reading.failure().ok() && (!arguments.loops || !player.begin_next_round())) break;
        tracks = reading.failure().ok() ? find_all_tracks() : reading.failure();
    }
    player.finish();
    if (!tracks.ok()) return report_failure(context, "replay", tracks.status());
    if (player.messages() == 0) complain(filter->empty() ? "note: there are no records" : "note: no record matches");
    const bool is_told =
        print(context.json ? formatted("{{\"messages\": {}, \"bytes\": {}}}\n", player.messages(), player.bytes())
                           : formatted("messages played: {} ({})\n", player.messages(), human_bytes(player.bytes())));
    return is_told && !has_gaps ? kDone : kLeftUndone;
}

}  // namespace sedge::cli::replay
