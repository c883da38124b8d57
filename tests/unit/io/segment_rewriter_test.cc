#include "node/io/storage/segment/segment_rewriter.h"

#include <fcntl.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <iterator>

#include "tests/temporary_directory.h"

namespace sedge::node {
namespace {

// Returns what `action` logs.
std::string logged_by(const std::string& directory, const std::function<void()>& action) {
    const std::string path = directory + "/stderr";
    const File file = File::open(path, O_WRONLY | O_CREAT);
    const int original = ::dup(STDERR_FILENO);
    REQUIRE(::dup2(file.descriptor(), STDERR_FILENO) == STDERR_FILENO);
    action();
    ::dup2(original, STDERR_FILENO);
    ::close(original);
    std::ifstream text(path);
    return {std::istreambuf_iterator<char>(text), {}};
}

}  // namespace

TEST_CASE("a segment without its values is logged as damaged, unless retention has dropped it", "[segment_rewriter]") {
    const bool is_dropped = GENERATE(false, true);
    constexpr std::uint64_t kNonce = 7, kUsedBytes = 64U << 10;
    const test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/" + segment_file_name(1);
    std::ofstream(path) << std::string(kUsedBytes, '\0');  // as after recycling
    HealthBoard health;
    JournalCatalogue catalogue(4, health);
    const auto index = SegmentIndex::in_memory(SegmentIndexBuilder().encode(kNonce), kNonce);
    catalogue.add_segment(std::make_shared<Segment>(Segment{1, kNonce, path, kUsedBytes, index, nullptr}));
    catalogue.add_segment(
        std::make_shared<Segment>(Segment{2, kNonce, "none", 0, nullptr, std::make_unique<SegmentIndexBuilder>()}));

    SegmentRewriter::Hooks hooks;
    hooks.manifest = [&] {
        return Manifest{0, {{1, kNonce, SegmentState::sealed, 1, 1, kUsedBytes}, {2, kNonce, SegmentState::open, 2}}};
    };
    // The rewriter has chosen its segment by now.
    hooks.has_room_for = [&](std::uint64_t) {
        std::uint64_t expired_to = 0;
        if (is_dropped) catalogue.take_dead(expired_to);
        return true;
    };
    SegmentRewriter rewriter(directory.path(), 1, catalogue, hooks);
    const std::string log = logged_by(directory.path(), [&] { rewriter.rewrite_next(); });
    REQUIRE(catalogue.contains(1) != is_dropped);
    CHECK((log.find("segment_not_rewritten") == std::string::npos) == is_dropped);
    CHECK_FALSE(rewriter.rewrite_next());
}

}  // namespace sedge::node
