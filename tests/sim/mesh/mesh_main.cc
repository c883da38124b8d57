// sedge-mesh-sim: runs seeds of simulated meshes. A failing one prints the command that replays it.
#include <charconv>
#include <cstdio>
#include <map>
#include <string>

#include "tests/sim/mesh/mesh_marks.h"
#include "tests/sim/mesh/mesh_run.h"
#include "tests/sim/seed_runs.h"

namespace {

using namespace sedge::sim;

constexpr const char* kHelp =
    "sedge-mesh-sim: meshes of 1 to 7 nodes in a simulated world, with faults; the same seed is the same run.\n"
    "\n"
    "  sedge-mesh-sim --seed S [--nodes N] [--ms DURATION] [--plant BUG] [--verbose]   one run\n"
    "  sedge-mesh-sim --seeds N [--from S] [--jobs J] [--nodes N] [--ms DURATION]      many runs\n"
    "  sedge-mesh-sim --prove [--seeds N]     plants each bug; demands that it is found, and nothing without\n"
    "  sedge-mesh-sim --repeat [--seeds N]    runs each seed twice; demands the same run\n"
    "  sedge-mesh-sim --fingerprints [--seeds N]   prints a hash of all effects of each seed\n"
    "  --marks            fails unless everything rare has happened, see mesh_marks.cc\n"
    "  --scenario NAME    runs that lean towards one fault, and fail unless it has happened:\n";

struct Arguments {
    std::uint64_t seed = 0;
    SeedRange seeds;
    MeshOptions run;
    bool prove = false, repeat = false, fingerprints = false, marks = false;
};

bool read_arguments(int argc, char** argv, Arguments& out) {
    for (int i = 1; i < argc; ++i) {
        const std::string option = argv[i];
        std::uint64_t* number = option == "--seeds" ? &out.seeds.count : option == "--from" ? &out.seeds.from
                              : option == "--jobs" ? &out.seeds.jobs
                              : option == "--seed" ? &out.seed : option == "--nodes" ? &out.run.nodes : option == "--ms" ? &out.run.duration_ms
                              : nullptr;
        if (number != nullptr) {
            if (++i == argc) return false;
            const std::string text = argv[i];
            const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
            if (error != std::errc() || end != text.data() + text.size()) return false;
        } else if (option == "--plant") {
            const auto bug = ++i == argc ? std::nullopt : mesh_bug_from(argv[i]);
            if (!bug) return false;
            out.run.bug = *bug;
        } else if (option == "--scenario") {
            out.run.scenario = ++i == argc ? nullptr : find_scenario(argv[i]);
            if (out.run.scenario == nullptr) return false;
        } else if (option == "--fingerprints") {
            out.fingerprints = true;
        } else if (option == "--verbose") {
            out.run.verbose = true;
        } else if (option == "--prove" || option == "--repeat" || option == "--marks") {
            (option == "--prove" ? out.prove : option == "--repeat" ? out.repeat : out.marks) = true;
        } else {
            return false;
        }
    }
    return true;
}

MeshResult run_one(const Arguments& arguments, std::uint64_t seed, MeshBug bug) {
    MeshOptions options = arguments.run;
    options.seed = seed;
    options.bug = bug;
    for (const MeshBugName& each : mesh_bugs())
        if (each.bug == bug && arguments.prove) options.scenario = find_scenario(each.scenario);
    return run_mesh(options);
}

void print_failure(const Arguments& arguments, std::uint64_t seed, const MeshResult& result) {
    std::string replay = "sedge-mesh-sim --seed " + std::to_string(seed);
    if (arguments.run.scenario != &mixed_scenario()) replay += " --scenario " + std::string(arguments.run.scenario->name);
    if (arguments.run.nodes != 0) replay += " --nodes " + std::to_string(arguments.run.nodes);
    if (arguments.run.duration_ms != 0) replay += " --ms " + std::to_string(arguments.run.duration_ms);
    std::printf("FAILED seed %llu: %s\n  replay: %s --verbose\n", static_cast<unsigned long long>(seed), result.violation.c_str(), replay.c_str());
    std::fflush(stdout);
}

// What has to happen over all seeds, and did not.
std::uint64_t count_missing(const Arguments& arguments, const std::map<std::string, std::uint64_t, std::less<>>& marks) {
    std::uint64_t missing = 0;
    const auto demand = [&](std::string_view name, std::string_view why) {
        if (marks.contains(name)) return;
        std::printf("NEVER HAPPENED: %.*s (%.*s)\n", static_cast<int>(name.size()), name.data(), static_cast<int>(why.size()), why.data());
        ++missing;
    };
    for (const std::string_view name : arguments.run.scenario->demands) demand(name, "this scenario is about it");
    if (arguments.marks)
        for (const MeshMark& mark : rare_marks()) demand(mark.name, mark.why);
    return missing;
}

int run_seeds(const Arguments& arguments) {
    std::map<std::string, std::uint64_t, std::less<>> marks;
    const auto failed = run_all(
        arguments.seeds, [&](std::uint64_t seed) { return run_one(arguments, seed, arguments.run.bug); },
        [&](std::uint64_t seed, const MeshResult& result) {
            for (const auto& [name, count] : result.marks) marks[name] += count;
            if (!result.ok) print_failure(arguments, seed, result);
        });
    for (const auto& [name, count] : marks) std::printf("  %s: %llu\n", name.c_str(), static_cast<unsigned long long>(count));
    return failed + count_missing(arguments, marks) == 0 ? 0 : 1;
}

int run_single(const Arguments& arguments) {
    const MeshResult result = run_one(arguments, arguments.seed, arguments.run.bug);
    if (!result.ok) print_failure(arguments, arguments.seed, result);
    for (const auto& [name, count] : result.marks) std::printf("  %s: %llu\n", name.c_str(), static_cast<unsigned long long>(count));
    std::printf("fingerprint %016llx\n", static_cast<unsigned long long>(result.fingerprint));
    return result.ok ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    Arguments arguments;
    if (!read_arguments(argc, argv, arguments)) {
        std::fputs(kHelp, stderr);
        for (const MeshScenario& each : scenarios())
            std::fprintf(stderr, "      %-20.*s %.*s\n", static_cast<int>(each.name.size()), each.name.data(), static_cast<int>(each.about.size()), each.about.data());
        return 2;
    }
    if (arguments.seed != 0) return run_single(arguments);
    const auto run = [&](std::uint64_t seed, MeshBug bug = MeshBug::none) { return run_one(arguments, seed, bug); };
    const auto print = [&](std::uint64_t seed, const MeshResult& result) { print_failure(arguments, seed, result); };
    if (arguments.prove) return prove(arguments.seeds, mesh_bugs(), run, print);
    if (arguments.fingerprints) return print_fingerprints(arguments.seeds, run);
    if (arguments.repeat) return repeat(arguments.seeds, run);
    return run_seeds(arguments);
}
