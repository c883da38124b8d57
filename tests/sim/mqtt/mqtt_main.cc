// sedge-mqtt-sim: runs seeds of simulated meshes with MQTT engines and devices. A failing one prints the command that
// replays it.
#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "schema/quantity.h"
#include "tests/sim/mqtt/mqtt_run.h"
#include "tests/sim/seed_runs.h"

namespace {

using namespace sedge::sim;

constexpr const char* kMqttHelp =
    "sedge-mqtt-sim: MQTT devices on a simulated mesh, with faults; the same seed is the same run.\n"
    "\n"
    "  sedge-mqtt-sim --seed S [--plant BUG] [--verbose]   one run\n"
    "  sedge-mqtt-sim --seeds N [--from S] [--jobs J]      many runs\n"
    "  sedge-mqtt-sim --prove [--seeds N]     plants each bug; demands that it is found, and nothing without\n"
    "  sedge-mqtt-sim --repeat [--seeds N]    runs each seed twice; demands the same run\n"
    "  --marks                                fails unless everything rare has happened\n";

struct MqttArguments {
    std::uint64_t seed = 0;
    SeedRange seeds;
    MqttBug bug = MqttBug::none;
    bool verbose = false, prove = false, repeat = false, marks = false;
};

bool read_mqtt_arguments(const std::vector<std::string>& words, MqttArguments& out) {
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
        const auto bugs = mqtt_bugs();
        const auto bug = std::ranges::find(bugs, std::string_view(*word), &MqttBugName::name);
        if (numbers.contains(option) && number)
            *numbers.at(option) = *number;
        else if (option == "--plant" && bug != bugs.end())
            out.bug = bug->bug;
        else
            return false;
    }
    return true;
}

void print_mqtt_failure(std::uint64_t seed, const MeshResult& result) {
    const auto number = static_cast<unsigned long long>(seed);
    std::printf("FAILED seed %llu: %s\n  replay: sedge-mqtt-sim --seed %llu --verbose\n", number,
                result.violation.c_str(), number);
    std::fflush(stdout);
}

int run_mqtt_seeds(const MqttArguments& arguments) {
    std::map<std::string, std::uint64_t, std::less<>> marks;
    std::uint64_t failed = run_all(
        arguments.seeds, [&](std::uint64_t seed) { return run_mqtt(seed, arguments.bug, arguments.verbose); },
        [&](std::uint64_t seed, const MeshResult& result) {
            for (const auto& [name, count] : result.marks) marks[name] += count;
            if (!result.ok) print_mqtt_failure(seed, result);
        });
    for (const auto& [name, count] : marks)
        std::printf("  %s: %llu\n", name.c_str(), static_cast<unsigned long long>(count));
    for (const std::string_view name : mqtt_marks()) {
        if (!arguments.marks || marks.contains(name)) continue;
        std::printf("NEVER HAPPENED: %s\n", std::string(name).c_str());
        ++failed;
    }
    return failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    MqttArguments arguments;
    if (!read_mqtt_arguments({argv + 1, argv + argc}, arguments)) {
        std::fputs(kMqttHelp, stderr);
        return 2;
    }
    if (arguments.seed != 0) arguments.seeds = {arguments.seed, 1};
    const auto run = [](std::uint64_t seed, MqttBug bug = MqttBug::none) { return run_mqtt(seed, bug, false); };
    if (arguments.prove) return prove(arguments.seeds, mqtt_bugs(), run, print_mqtt_failure);
    if (arguments.repeat) return repeat(arguments.seeds, run);
    return run_mqtt_seeds(arguments);
}
