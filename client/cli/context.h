// What every command of `sedge` shares: the global options, where output goes, and how a failure is reported.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin.h"
#include "client/cli/exit_code.h"
#include "client/cli/output/table.h"
#include "client/connect_options.h"
#include "schema/status.h"

namespace sedge::cli {

struct Context {
    std::vector<std::string> nodes;     // -n, or SEDGE_NODES, or the default; "host:port" each
    bool json = false;                  // --json: one document, or one line a record
    std::uint32_t timeout_ms = 10'000;  // --timeout
    bool timeout_given = false;         // the user chose it
    Display display = Display::pipe;    // of stdout
    bool stderr_is_terminal = false;    // a progress line may be drawn
    std::optional<ClientKeys> keys;     // --mesh-key and --identity
    std::string profile;                // --profile; empty: none

    // The chosen command, set by its callback while the command line is parsed; main() runs it afterwards and exits with
    // what it returns (an ExitCode).
    std::function<int()> action;

    ConnectOptions connect_options() const;
    // Moves a node that has answered to the front, so that later connections do not wait for an address that is down.
    void prefer_node(const std::string& address);
};

// Prints "sedge: WHAT: MESSAGE [CODE, node ADDRESS]" and a hint on what to do, on stderr; returns the exit code that fits.
// `node` may be empty: then the addresses that were tried are named instead, unless the input was at fault.
int report_failure(const Context& context, std::string_view what, const Status& status, std::string_view node = {});
// For unknown_topic and unknown_group: adds the existing name that is closest to `name`, if one is close.
// A name that no topic can have becomes invalid_topic_name, so that no hint advises creating it.
Status with_suggestion(Admin& admin, Status status, const std::string& name);
// What a command says of a partition that a topic with so many does not have.
Status no_such_partition(std::uint32_t partition, std::size_t partitions);
// A reader that begins beyond the end of a partition stops at once, and with -e without a word. `advice`: for a topic with several partitions.
Status check_not_beyond_end(Admin& admin, const std::string& topic, const std::vector<PartitionIndex>& partitions, Offset offset, std::string_view advice);

// The exit code of a status, without printing.
int exit_code_of(const Status& status);

}  // namespace sedge::cli
