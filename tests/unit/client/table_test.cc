#include "client/cli/output/table.h"

#include <catch2/catch.hpp>

namespace sedge::cli {
namespace {

TEST_CASE("tables are aligned on a terminal and tabbed in a pipe", "[table]") {
    Table table({"NAME", "N"});
    table.row({"a", "1"});
    table.row({"longer", "22"}, Tone::bad);
    CHECK(table.text(Display::pipe) == "NAME\tN\na\t1\nlonger\t22\n");
    CHECK(table.text(Display::terminal_without_colour) == "NAME    N\na       1\nlonger  22\n");
    CHECK(table.text(Display::terminal) == "\x1b[1mNAME    N\x1b[0m\na       1\n\x1b[31mlonger  22\x1b[0m\n");
    CHECK(human_bytes(999) == "999 B");
    CHECK(human_bytes(12'300'000) == "12.3 MB");
}

TEST_CASE("a cell is one line of text, as wide as its characters", "[table]") {
    Table table({"k\u00fcche", "N"});
    table.row({"a\tb\n", "\x1b[31m"});
    CHECK(table.text(Display::terminal_without_colour) == "k\u00fcche   N\na\\tb\\n  \\x1b[31m\n");
}

}  // namespace
}  // namespace sedge::cli
