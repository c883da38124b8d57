#include "client/cli/input/line_reader.h"

#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <vector>

namespace sedge::cli {
namespace {

// A pipe whose writing end is closed on demand.
struct Pipe {
    std::array<int, 2> ends{};
    Pipe() { REQUIRE(pipe(ends.data()) == 0); }
    ~Pipe() {
        finish();
        close(ends[0]);
    }
    void put(const std::string& text) const { REQUIRE(write(ends[1], text.data(), text.size()) == static_cast<ssize_t>(text.size())); }
    void finish() {
        if (ends[1] >= 0) close(ends[1]);
        ends[1] = -1;
    }
};

// The lines that are there without reading more; "<long>" for one that is too long.
std::vector<std::string> take(LineReader& reader) {
    std::vector<std::string> lines;
    std::string_view line;
    for (;;) {
        switch (reader.next(line)) {
            case LineReader::Next::line: lines.emplace_back(line); break;
            case LineReader::Next::too_long: lines.emplace_back("<long>"); break;
            default: return lines;
        }
    }
}

using Lines = std::vector<std::string>;

TEST_CASE("lines come as they are complete, the last one without a newline too", "[line_reader]") {
    Pipe pipe;
    LineReader reader(pipe.ends[0], 100);
    pipe.put("one\n\ntw");
    REQUIRE(reader.fill());
    CHECK(take(reader) == Lines{"one", ""});
    pipe.put("o\nthree");
    REQUIRE(reader.fill());
    CHECK(take(reader) == Lines{"two"});
    pipe.finish();
    CHECK_FALSE(reader.fill());
    CHECK(take(reader) == Lines{"three"});
    CHECK(take(reader).empty());
    CHECK(reader.error() == 0);
}

TEST_CASE("lines that are too long are named and skipped, however they arrive", "[line_reader]") {
    Pipe pipe;
    LineReader reader(pipe.ends[0], 10);
    pipe.put("short\n" + std::string(20, 'x') + "\nnext\n" + std::string(11, 'y'));
    REQUIRE(reader.fill());
    CHECK(take(reader) == Lines{"short", "<long>", "next", "<long>"});
    pipe.put(std::string(50, 'y'));
    REQUIRE(reader.fill());
    CHECK(take(reader).empty());
    pipe.put("yy\nlast\n" + std::string(12, 'z'));
    REQUIRE(reader.fill());
    CHECK(take(reader) == Lines{"last", "<long>"});
    pipe.finish();
    CHECK_FALSE(reader.fill());
    CHECK(take(reader).empty());
}

Lines read_in_pieces(const std::string& input, std::size_t piece_bytes, const std::string& delimiter) {
    Pipe pipe;
    LineReader reader(pipe.ends[0], 10, delimiter);
    Lines lines;
    for (std::size_t at = 0; pipe.ends[1] >= 0; at += piece_bytes) {
        at < input.size() ? pipe.put(input.substr(at, piece_bytes)) : pipe.finish();
        reader.fill();
        for (auto& line : take(reader)) lines.push_back(std::move(line));
    }
    return lines;
}

TEST_CASE("delimiters and the mark of UTF-16 may be split between reads", "[line_reader]") {
    using namespace std::string_literals;
    const std::size_t piece_bytes = GENERATE(1u, 2u, 3u, 5u, 100u);
    CHECK(read_in_pieces("a\nb\r\n0123456789\r\n0123456789ab\r\n\r\nc\r", piece_bytes, "\r\n") == Lines{"a\nb", "0123456789", "<long>", "", "c\r"});
    CHECK(read_in_pieces("\xff\xfek\0\n\0\x3d\xd8\x25\xdd\n\0"s, piece_bytes, "\n") == Lines{});
    CHECK(read_in_pieces("binary\n\xff\xfe\n", piece_bytes, "\n") == Lines{"binary", "\xff\xfe"});
    CHECK(read_in_pieces("\xff\xfek\0\n\0"s, piece_bytes, "") == Lines{"\xff\xfek\0\n\0"s});
}

}  // namespace
}  // namespace sedge::cli
