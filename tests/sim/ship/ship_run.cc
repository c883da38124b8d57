#include "tests/sim/ship/ship_run.h"

#include <array>
#include <cstdio>

#include "client/cli/ship/files/names.h"
#include "tests/sim/ship/line_topic.h"
#include "tests/sim/ship/log_keeper.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

using namespace cli::ship;

constexpr int kShipEvents = 120, kRoundsToCatchUp = 300;

struct Mishap {
    std::string_view name;
    bool (LogKeeper::*cause)();
    bool loses_nothing;  // if `ship` has caught up
};
constexpr auto kMishaps = std::to_array<Mishap>({
    {"trims", &LogKeeper::trim, true},
    {"copies beside the log", &LogKeeper::copy_aside, true},
    {"damaged archives", &LogKeeper::damage_archive, true},
    {"bad sectors", &LogKeeper::spoil_sector, true},
    {"older copies that return", &LogKeeper::restore_backup, false},
    {"emptied logs", &LogKeeper::destroy, false},
});

LogHabits draw_habits(Random& random) {
    LogHabits habits;
    habits.rotation = static_cast<LogHabits::Rotation>(random.below(5));
    habits.compression = static_cast<LogHabits::Compression>(random.below(3));
    habits.is_attended = random.one_in(2);
    habits.kept_files = habits.is_attended ? SIZE_MAX : 1 + random.index(6);
    habits.reserves_space = random.one_in(4);
    habits.has_heading = random.one_in(3);
    return habits;
}

// In an attended seed nothing is lost, so `ship` must be exact, and must raise no alarm. In the others, anything may
// happen at any time.
class ShipRun final : private Reporter {
  public:
    ShipRun(std::uint64_t seed, ShipBug bug, bool is_verbose, MeshResult& result)
        : bug_(bug),
          is_verbose_(is_verbose),
          result_(result),
          random_(seed),
          habits_(draw_habits(random_)),
          disk_({!random_.one_in(3), !random_.one_in(3), bug == ShipBug::ignore_syncs}, [this] { race(); }),
          keeper_(habits_, disk_, ledger_, random_),
          topic_(random_, bug == ShipBug::ignore_cursor, [this] {
              if (random_.one_in(8)) look();
          }) {}

    void run() {
        mark(habits_.is_attended ? "attended seeds" : "rough seeds");
        if (!habits_.is_attended) ledger_.on_order_obscured();
        if (habits_.reserves_space) mark("reserved files");
        keeper_.write(2);
        catch_up();
        for (int i = 0; i < kShipEvents; ++i) draw_event();
        finish_procedure();
        keeper_.finish_line();
        catch_up();
        ledger_.check(topic_.records());
        require(has_reported_ == (topic_.cursor().missed != 0), "health learns of each loss, and of no other");
        for (const StoredLine& each : topic_.records())
            result_.fingerprint = result_.fingerprint * 31 + crc32c(as_bytes(each.value));
    }

  private:
    struct Process {
        Process(State state, StateStore::Write write, FileSystem& disk, Receiver& receiver, Reporter& reporter)
            : folders(disk),
              store(std::move(state), std::move(write)),
              shipper({options, folders, store, receiver, reporter}, store.state().tracks.front()) {}

        ShipOptions options;
        Folders folders;
        StateStore store;
        Shipper shipper;
        std::size_t seen_lines = 0;
    };

    void draw_event() {
        const std::uint64_t draw = random_.below(100);
        if (draw < 30)
            return keeper_.write(static_cast<std::size_t>(random_.magnitude(1, random_.one_in(10) ? 400 : 20)));
        if (draw < 55) return (void)round();
        if (draw < 60) return topic_.set_line(static_cast<LineTopic::Line>(random_.below(3)));
        if (draw < 66) return process_ ? stop(random_.one_in(2)) : start();
        if (draw < 76 && keeper_.is_busy()) return keeper_.step();
        finish_procedure();
        if (draw < 80) return (void)keeper_.take_backup();
        if (draw < 90) return mark("rotations", keeper_.rotate());
        if (draw < 92) return mark("clocks that go back", keeper_.set_clock_back());
        if (draw < 95) return cut_power();
        cause(kMishaps[random_.index(kMishaps.size())]);
    }

    void cut_power() {
        stop(false);
        mark("power cuts", keeper_.cut_power());
    }

    void cause(const Mishap& mishap) {
        if (habits_.is_attended && !mishap.loses_nothing) return;
        keeper_.finish_line();
        if (habits_.is_attended) {
            keeper_.write(2);
            keeper_.finish_line();
            catch_up();
            if (random_.one_in(2)) stop(true);
        }
        if (mishap.cause == &LogKeeper::damage_archive) stop(habits_.is_attended);
        mark(mishap.name, (keeper_.*mishap.cause)());
        if (!habits_.is_attended) return;
        finish_procedure();
        // Only new lines show that a logger has left the replaced file, unless the system tells.
        if (random_.one_in(2) || !disk_.traits().tells_of_writers) keeper_.write(3);
        catch_up();
    }

    void finish_procedure() {
        while (keeper_.is_busy()) keeper_.step();
    }

    void race() {
        if (!has_races_ || !random_.one_in(20)) return;
        keeper_.is_busy() && !random_.one_in(4) ? keeper_.step() : random_.one_in(4) ? keeper_.write(1) : void();
    }

    void start() {
        State state{"logs", {{keeper_.followed_path()}}};
        if (!saved_.empty()) state = decode_state(saved_).value();
        state.tracks.front().is_pattern = has_wildcards(keeper_.followed_path());
        for (Generation& each : state.tracks.front().generations) {
            if (bug_ == ShipBug::forget_sketches) each.sketch = {};
            if (bug_ == ShipBug::forget_inheritance) each.inherited = {};
        }
        const auto write = [this](ByteView bytes) {
            if (bug_ != ShipBug::lose_saves || !random_.one_in(4)) saved_.assign(bytes.begin(), bytes.end());
            ledger_.on_known(process_->seen_lines);
            return Status{};
        };
        Reporter& reporter = *this;
        process_.emplace(std::move(state), write, disk_, topic_, reporter);
    }

    void stop(bool is_clean) {
        if (!process_) return;
        if (is_clean) (void)process_->store.save();
        mark(is_clean ? "stops" : "kills");
        process_.reset();
    }

    void look() {
        // After an absence, a number that is missing in the middle of a rotation may be a lost file.
        if (habits_.is_attended && process_->seen_lines == 0) finish_procedure();
        const std::size_t written = keeper_.is_busy() ? process_->seen_lines : ledger_.written();
        now_ms_ += random_.magnitude(100, 4'000);
        process_->folders.expire();
        process_->shipper.look(now_ms_);
        if (!process_->shipper.has_bad_files()) process_->seen_lines = written;
        process_->store.save_if_due();
        if (is_verbose_) print_files();
    }

    // True if `ship` has caught up.
    bool round() {
        if (!process_) return false;
        look();
        for (std::uint64_t left = random_.magnitude(1, 64); left > 0; --left) {
            const auto progress = process_->shipper.step(now_ms_);
            process_->store.save_if_due();
            if (is_verbose_) print_stored();
            if (!progress.ok() && progress.status().code == ErrorCode::invalid_config)
                violated(progress.status().message);
            if (!progress.ok() || *progress != Shipper::Progress::moved)
                return progress.ok() && *progress == Shipper::Progress::caught_up;
        }
        return false;
    }

    void catch_up() {
        if (!process_) start();
        has_races_ = false;
        topic_.set_line(LineTopic::Line::good);
        for (int rounds = 0; !round(); ++rounds) require(rounds < kRoundsToCatchUp, "ship catches up");
        has_races_ = true;
    }

    void report(const std::string& path, const Loss& loss) override {
        mark("lost bytes", loss.bytes != 0);
        mark("possible losses", loss.may_be_more);
        mark("possible repeats", loss.may_repeat);
        require(!habits_.is_attended, "ship raises no alarm where nothing is lost");
        has_reported_ = true;
        if (bug_ != ShipBug::keep_losses_quiet) ledger_.report(path, loss);
    }

    void note(const Note& note) override {
        constexpr auto kNames =
            std::to_array({"trims", "older copies", "equal lines", "copies", "replacements", "hidden files",
                           "truncations", "bad files", "zeros", "uncertain orders"});
        mark(std::string("notes of ") + kNames.at(static_cast<std::size_t>(note.kind)));
        ledger_.note(note);
    }

    void mark(std::string_view name, bool has_happened = true) {
        if (!has_happened) return;
        ++result_.marks[std::string(name)];
        if (is_verbose_) std::printf("%s (%zu lines written)\n", std::string(name).c_str(), ledger_.written());
    }

    void print_stored() {
        std::string ends;
        for (; printed_ < topic_.records().size(); ++printed_) {
            const std::string& value = topic_.records()[printed_].value;
            ends += " " + value.substr(value.rfind(' ') + 1);
        }
        if (!ends.empty()) std::printf("  stored:%s\n", ends.c_str());
    }

    void print_files() {
        using std::to_string;
        std::string text = process_->shipper.has_bad_files() ? "  failed look:" : "  look:";
        for (const auto& [name, file] : disk_.files())
            text += " " + name + "@" + to_string(file->facts.inode) + "=" +
                    to_string(file->is_archive ? file->text.size() : file->text_end());
        text += "\n   ";
        for (const Generation& each : process_->store.state().tracks.front().generations) {
            const auto& [parent, shift, from, to] = each.inherited;
            text += " " + to_string(each.number) + "LRUG"[static_cast<int>(each.place)] + "@" + to_string(each.inode) +
                    "=" + to_string(each.seen.offset());
            if (parent != 0)
                text += "(" + to_string(parent) + "+" + to_string(shift) + ":" + to_string(from) + "-" + to_string(to) +
                        ")";
        }
        text += "; cursor " + to_string(generation_at(process_->store.state().tracks.front(), topic_.cursor())) + ":" +
                to_string(Mark{topic_.cursor().next.value}.offset());
        std::printf("%s; %zu written, %zu stored\n", text.c_str(), ledger_.written(), topic_.records().size());
    }

    const ShipBug bug_;
    const bool is_verbose_;
    MeshResult& result_;
    Random random_;
    const LogHabits habits_;
    LineLedger ledger_;
    LogDisk disk_;
    LogKeeper keeper_;
    LineTopic topic_;
    Buffer saved_;
    std::optional<Process> process_;
    std::uint64_t now_ms_ = 1;
    std::size_t printed_ = 0;
    bool has_races_ = false, has_reported_ = false;
};

}  // namespace

std::span<const ShipBugName> ship_bugs() {
    static constexpr auto kAll = std::to_array<ShipBugName>({{ShipBug::ignore_syncs, "ignore_syncs"},
                                                             {ShipBug::lose_saves, "lose_saves"},
                                                             {ShipBug::forget_sketches, "forget_sketches"},
                                                             {ShipBug::forget_inheritance, "forget_inheritance"},
                                                             {ShipBug::ignore_cursor, "ignore_cursor"},
                                                             {ShipBug::keep_losses_quiet, "keep_losses_quiet"}});
    return kAll;
}

MeshResult run_ship(std::uint64_t seed, ShipBug bug, bool is_verbose) {
    MeshResult result;
    try {
        ShipRun(seed, bug, is_verbose, result).run();
    } catch (const Violation& violation) {
        result.ok = false;
        result.violation = violation.what;
    }
    return result;
}

std::span<const std::string_view> ship_marks() {
    static constexpr auto kAll = std::to_array<std::string_view>(
        {"rotations", "reserved files", "clocks that go back", "power cuts", "damaged archives", "bad sectors",
         "lost bytes", "possible losses", "possible repeats", "notes of trims", "notes of older copies",
         "notes of copies", "notes of truncations", "notes of bad files", "notes of zeros",
         "notes of uncertain orders"});
    return kAll;
}

}  // namespace sedge::sim
