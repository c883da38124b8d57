#include "client/cli/commands/wait_command.h"

#include <catch2/catch.hpp>

#include "node/core/base/health_kinds.h"

TEST_CASE("cluster wait waits only for kinds that health reports as problems", "[wait_command]") {
    for (const std::string_view kind : sedge::cli::kKindsToWaitFor) {
        CAPTURE(kind);
        const auto* const row = sedge::node::find_health_row(kind);
        CHECK((row != nullptr && row->severity == sedge::node::health_table::Severity::problem));
    }
}
