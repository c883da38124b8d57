// sedge-link-sim: runs seeds of simulated meshes with links between them. A failing one prints the command that replays
// it.
#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "schema/quantity.h"
#include "tests/sim/link/link_run.h"
#include "tests/sim/seed_runs.h"

namespace {

using namespace sedge::sim;

constexpr const char* kLinkHelp =
    "sedge-link-sim: links between simulated meshes, with faults; the same seed is the same run.\n"
    "\n"
    "  sedge-link-sim --seed S [--plant BUG] [--verbose]   one run\n"
    "  sedge-link-sim --seeds N [--from S] [--jobs J]      many runs\n"
    "  sedge-link-sim --prove [--seeds N]     plants each bug; demands that it is found, and nothing without\n"
    "  sedge-link-sim --repeat [--seeds N]    runs each seed twice; demands the same run\n"
    "  --marks                                fails unless everything rare has happened\n";

struct LinkArguments {
    std::uint64_t seed = 0;
    SeedRange seeds;
    LinkBug bug = LinkBug::none;
    bool verbose = false, prove = false, repeat = false, marks = false;
};

bool read_link_arguments(const std::vector<std::string>& words, LinkArguments& out) {
    const std::map<std::string, std::uint64_t*> numbers = {
        {"--seed", &out.seed}, {"--seeds", &out.seeds.count}, {"--from", &out.seeds.from}, {"--jobs", &out.seeds.jobs}};
    const std::map<std::string, bool*> switches = {
        {"--verbose", &out.verbose}, {"--prove", &out.prove}, {"--repeat", &out.repeat}, {"--marks", &out.marks}};
    for (auto word = words.begin(); word != words.end(); ++word) {
        const std::string& option = *word;
        if (switches.contains(option)) {
            *switches.at(option) = true;
            continue;
        }
        if (++word == words.end()) return false;
        const auto number = sedge::parse_whole_number(*word);
        const auto bugs = link_bugs();
        const auto bug = std::ranges::find(bugs, std::string_view(*word), &LinkBugName::name);
        if (numbers.contains(option) && number)
            *numbers.at(option) = *number;
        else if (option == "--plant" && bug != bugs.end())
            out.bug = bug->bug;
        else
            return false;
    }
    return true;
}

void print_link_failure(std::uint64_t seed, const MeshResult& result) {
    const auto number = static_cast<unsigned long long>(seed);
    std::printf("FAILED seed %llu: %s\n  replay: sedge-link-sim --seed %llu --verbose\n", number,
                result.violation.c_str(), number);
    std::fflush(stdout);
}

int run_link_seeds(const LinkArguments& arguments) {
    std::map<std::string, std::uint64_t, std::less<>> marks;
    std::uint64_t failed = run_all(
        arguments.seeds, [&](std::uint64_t seed) { return run_links(seed, arguments.bug, arguments.verbose); },
        [&](std::uint64_t seed, const MeshResult& result) {
            for (const auto& [name, count] : result.marks) marks[name] += count;
            if (!result.ok) print_link_failure(seed, result);
        });
    for (const auto& [name, count] : marks)
        std::printf("  %s: %llu\n", name.c_str(), static_cast<unsigned long long>(count));
    for (const std::string_view name : link_marks()) {
        if (!arguments.marks || marks.contains(name)) continue;
        std::printf("NEVER HAPPENED: %s\n", std::string(name).c_str());
        ++failed;
    }
    return failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    LinkArguments arguments;
    if (!read_link_arguments({argv + 1, argv + argc}, arguments)) {
        std::fputs(kLinkHelp, stderr);
        return 2;
    }
    if (arguments.seed != 0) arguments.seeds = {arguments.seed, 1};
    const auto run = [](std::uint64_t seed, LinkBug bug = LinkBug::none) { return run_links(seed, bug, false); };
    if (arguments.prove) return prove(arguments.seeds, link_bugs(), run, print_link_failure);
    if (arguments.repeat) return repeat(arguments.seeds, run);
    return run_link_seeds(arguments);
}
