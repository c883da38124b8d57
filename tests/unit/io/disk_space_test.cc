#include "node/io/storage/space/disk_space.h"

#include <fcntl.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "node/io/os/segment_size.h"
#include "node/io/storage/cut_off_store.h"
#include "tests/temporary_directory.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kMegabyte = 1U << 20;
using Use = DiskSpace::Use;

void make_sized_file(const std::string& path, std::uint64_t bytes) {
    REQUIRE(::ftruncate(File::open(path, O_RDWR | O_CREAT).descriptor(), static_cast<off_t>(bytes)) == 0);
}

}  // namespace

TEST_CASE("files and claims together stay within the budget", "[disk_space]") {
    const test::TemporaryDirectory directory;
    const DiskSpace space(directory.path(), 20 * kMegabyte, 4 * kMegabyte);
    const auto fits = [&](const char* name, Use use, std::uint64_t megabytes) {
        return space.claim(directory.path() + name, use).cover(megabytes * kMegabyte);
    };
    make_sized_file(directory.path() + "/old", 10 * kMegabyte);
    CHECK((fits("/new", Use::segment, 5) && !fits("/new", Use::segment, 6)));
    CHECK((fits("/new", Use::cut_off, 7) && !fits("/new", Use::cut_off, 8)));
    CHECK((fits("/new", Use::cleaning, 9) && !fits("/new", Use::cleaning, 10)));
    CHECK((fits("/old", Use::segment, 15) && !fits("/old", Use::segment, 16)));
    {
        DiskSpace::Claim held = space.claim(directory.path() + "/growing", Use::segment);
        REQUIRE(held.cover(3 * kMegabyte));
        make_sized_file(directory.path() + "/growing", kMegabyte);
        CHECK((fits("/new", Use::segment, 2) && !fits("/new", Use::segment, 3)));
    }
    CHECK(fits("/new", Use::segment, 4));
}

TEST_CASE("a directory over its budget may be cleaned, and nothing else, until it has shrunk", "[disk_space]") {
    const test::TemporaryDirectory directory;
    const DiskSpace space(directory.path(), 20 * kMegabyte, 4 * kMegabyte);
    make_sized_file(directory.path() + "/old", 30 * kMegabyte);
    space.check_if_over();
    CHECK(space.is_over());
    CHECK_FALSE(space.claim(directory.path() + "/new", Use::segment).cover(1));
    CHECK(space.claim(directory.path() + "/new", Use::cleaning).cover(8 * kMegabyte));
    make_sized_file(directory.path() + "/old", 15 * kMegabyte);
    CHECK_FALSE(space.claim(directory.path() + "/new", Use::cleaning).cover(8 * kMegabyte));
    CHECK_FALSE(space.is_over());
}

TEST_CASE("even committed records are not set aside beyond the budget", "[disk_space]") {
    const test::TemporaryDirectory directory;
    const DiskSpace space(directory.path(), 2 * kMegabyte, 0);
    CutOffStore store(directory.path() + "/cut-off", 64 * kMegabyte, {}, space);
    const KeepAside request{0, {}, "t", Offset{0}, Offset{30}, true};
    CutOffStore::Cut cut = store.begin(request);
    const std::string value(100'000, 'v');
    RecordView record;
    record.value = as_bytes(value);
    for (std::uint64_t offset = 0; offset < 30; ++offset) cut.add(record, Offset{offset});
    space.measure();
    CHECK(space.used_bytes() <= 2 * kMegabyte);
    CHECK(cut.finish() == EDQUOT);
}

TEST_CASE("every budget from the least one on works with its default segments", "[disk_space]") {
    CHECK_FALSE(check_disk_budget(35 * kMegabyte, std::nullopt).ok());
    for (std::uint64_t bytes = 36 * kMegabyte; bytes < kMegabyte << 20; bytes += bytes / 7) {
        CHECK(check_disk_budget(bytes, std::nullopt).ok());
        CHECK(check_disk_budget(bytes, segment_bytes_in("/", bytes)).ok());
    }
    CHECK(check_disk_budget(100 * kMegabyte, 64 * kMegabyte).message.ends_with("or a smaller --segment-bytes"));
}
