// Seeds in a row, as both simulators run them. `run(seed, bug)` is one run; its result has `ok`, `violation` and `fingerprint`.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <mutex>
#include <thread>
#include <vector>

namespace sedge::sim {

struct SeedRange {
    std::uint64_t from = 1, count = 100;
    std::uint64_t jobs = 1;  // threads

    std::uint64_t end() const { return from + count; }
};

// Runs every seed, and calls take(seed, result) for one after the other. Returns how many failed.
template <class Run, class Take>
std::uint64_t run_all(const SeedRange& seeds, Run run, Take take) {
    std::atomic<std::uint64_t> next{seeds.from};
    std::uint64_t failed = 0;
    std::mutex mutex;
    const auto work = [&] {
        for (std::uint64_t seed = next++; seed < seeds.end(); seed = next++) {
            const auto result = run(seed);
            const std::lock_guard lock(mutex);
            take(seed, result);
            if (!result.ok) ++failed;
        }
    };
    std::vector<std::thread> threads;
    for (std::uint64_t i = 0; i < std::max<std::uint64_t>(seeds.jobs, 1); ++i) threads.emplace_back(work);
    for (std::thread& thread : threads) thread.join();
    std::printf("%llu seeds from %llu, %llu failed\n", static_cast<unsigned long long>(seeds.count), static_cast<unsigned long long>(seeds.from),
                static_cast<unsigned long long>(failed));
    return failed;
}

// Plants each bug in turn: it must be found within the seeds, and the seed that finds it must not fail without it. `bugs`: name and bug.
// An exit code.
template <class Bugs, class Run, class PrintFailure>
int prove(const SeedRange& seeds, const Bugs& bugs, Run run, PrintFailure print_failure) {
    int missed = 0;
    for (const auto& planted : bugs) {
        const auto name_size = static_cast<int>(planted.name.size());
        SeedRange searched = seeds;
        if constexpr (requires { planted.first_seed; }) searched.from = std::max(seeds.from, planted.first_seed);
        std::uint64_t seed = searched.from;
        auto result = run(seed, planted.bug);
        while (result.ok && ++seed < searched.end()) result = run(seed, planted.bug);
        if (result.ok) {
            std::printf("MISSED %.*s\n", name_size, planted.name.data());
            ++missed;
            continue;
        }
        std::printf("found %.*s in seed %llu: %s\n", name_size, planted.name.data(), static_cast<unsigned long long>(seed), result.violation.c_str());
        std::fflush(stdout);
        const auto clean = run(seed, decltype(planted.bug)::none);
        if (clean.ok) continue;
        print_failure(seed, clean);
        ++missed;
    }
    return missed == 0 ? 0 : 1;
}

// Prints a line for each seed. A change that only restructures the core prints the same lines. An exit code.
template <class Run>
int print_fingerprints(const SeedRange& seeds, Run run) {
    for (std::uint64_t seed = seeds.from; seed < seeds.end(); ++seed)
        std::printf("%llu %016llx\n", static_cast<unsigned long long>(seed), static_cast<unsigned long long>(run(seed).fingerprint));
    return 0;
}

// The same seed must be the same run. An exit code.
template <class Run>
int repeat(const SeedRange& seeds, Run run) {
    for (std::uint64_t seed = seeds.from; seed < seeds.end(); ++seed) {
        if (run(seed).fingerprint == run(seed).fingerprint) continue;
        std::printf("FAILED seed %llu: two runs differ\n", static_cast<unsigned long long>(seed));
        return 1;
    }
    std::printf("%llu seeds, each the same twice\n", static_cast<unsigned long long>(seeds.count));
    return 0;
}

}  // namespace sedge::sim
