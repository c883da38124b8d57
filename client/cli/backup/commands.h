// `sedge backup` and `sedge restore` as functions (docs/reference/backup.md). Each returns an ExitCode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli::backup {

// `context` outlives `app`.
void add_backup_commands(CLI::App& app, Context& context);

struct Arguments {
    std::string directory;
    std::vector<std::string> topics{};  // patterns; none: all topics
    bool wants_users = false;           // also with `topics`, and into the backup's own mesh
    bool skips_users = false;
    bool skips_groups = false;
    bool skips_zmq = false;
    bool skips_links = false;
    // Of a backup:
    bool only_verifies = false;
    // Of a restore:
    std::vector<std::size_t> copies{};  // counted from 1
    std::optional<std::uint32_t> replicas{};
    std::vector<std::string> config{};  // "key=value"
    bool accepts_unfinished = false;
    std::optional<std::string> as{};  // a template with "{topic}"
    bool skips_occupied = false;

    bool includes_users() const { return wants_users || (!skips_users && !as && topics.empty() && copies.empty()); }
};

int back_up(const Context& context, const Arguments& arguments);
int verify(const Context& context, const Arguments& arguments);
int restore(const Context& context, const Arguments& given);

}  // namespace sedge::cli::backup
