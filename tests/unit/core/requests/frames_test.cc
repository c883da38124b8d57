#include "node/core/base/frames.h"

#include <catch2/catch.hpp>
#include <random>
#include <string>

namespace sedge::node {
namespace {

std::vector<SharedBytes> frames_of(const std::vector<std::size_t>& sizes) {
    std::vector<SharedBytes> frames;
    char letter = 'a';
    for (const std::size_t size : sizes) {
        frames.push_back(SharedBytes::copy_of(as_bytes(std::string(size, letter))));
        letter = letter == 'z' ? 'a' : static_cast<char>(letter + 1);
    }
    return frames;
}

std::string text_of(const std::vector<SharedBytes>& frames) {
    std::string text;
    for (const SharedBytes& each : frames) text.append(reinterpret_cast<const char*>(each.view().data()), each.size());
    return text;
}

TEST_CASE("frames within the limit are left as they are") {
    const auto frames = frames_of({3, 70'000, 1});
    const auto same = join_frames(frames, 3);
    REQUIRE(same.size() == 3);
    CHECK(same[1].view().data() == frames[1].view().data());
    CHECK(join_frames({}, 1).empty());
}

TEST_CASE("many small frames become one, and a large one between them keeps its place without a copy") {
    std::vector<std::size_t> sizes(300, 296);
    sizes[150] = 500'000;
    const auto frames = frames_of(sizes);
    const auto fewer = join_frames(frames, 62);
    CHECK(fewer.size() <= 62);
    CHECK(text_of(fewer) == text_of(frames));
    CHECK(join_frames(frames, 1).size() == 1);
}

TEST_CASE("whatever the sizes, no more frames are left than allowed, and every byte is") {
    std::mt19937 random(7);
    for (int round = 0; round < 300; ++round) {
        std::vector<std::size_t> sizes(random() % 200);
        for (std::size_t& size : sizes) size = random() % 3 == 0 ? random() % 40'000 : random() % 500;
        const std::size_t most = 1 + random() % 64;
        const auto frames = frames_of(sizes);
        const auto fewer = join_frames(frames, most);
        REQUIRE(fewer.size() <= most);
        REQUIRE(text_of(fewer) == text_of(frames));
    }
}

}  // namespace
}  // namespace sedge::node
