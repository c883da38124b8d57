#include "node/io/storage/trusted_time_file.h"

#include <catch2/catch.hpp>
#include <fstream>

#include "tests/temporary_directory.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kSomeDayMs = 1'800'000'000'000;

std::uint64_t time_after_restart(TrustedTimeFile& file, std::uint64_t wall_ms, const std::string& directory) {
    file.on_trusted(wall_ms);
    file.store_if_due();
    return TrustedTimeFile(directory).wall_ms();
}

TEST_CASE("the trusted time is stored once a day, and at once when it goes back", "[trusted_time]") {
    const test::TemporaryDirectory directory;
    TrustedTimeFile file(directory.path());
    CHECK(file.wall_ms() == 0);
    const std::uint64_t next_day_ms = kSomeDayMs + TrustedTimeFile::kStoreEveryMs;
    CHECK(time_after_restart(file, kSomeDayMs, directory.path()) == kSomeDayMs);
    CHECK(time_after_restart(file, next_day_ms - 1, directory.path()) == kSomeDayMs);
    CHECK(time_after_restart(file, next_day_ms, directory.path()) == next_day_ms);
    CHECK(time_after_restart(file, kSomeDayMs, directory.path()) == kSomeDayMs);
}

TEST_CASE("a damaged file holds no trusted time", "[trusted_time]") {
    const test::TemporaryDirectory directory;
    for (const char* text : {"", "18000", "-5\n", "18x00\n", "99999999999999999999999\n"}) {
        std::ofstream(directory.path() + "/trusted-time") << text;
        CHECK(TrustedTimeFile(directory.path()).wall_ms() == 0);
    }
}

}  // namespace
}  // namespace sedge::node
