// `sedge link create|list|describe|pause|resume|alter|delete`. Each function returns an ExitCode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/context.h"
#include "client/cli/link/remote_arguments.h"
#include "client/cli/settings.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_link_commands(CLI::App& app, Context& context);
void add_invite_commands(CLI::App& app, Context& context);

struct LinkArguments {
    std::string name;
    // Of create and alter:
    std::vector<std::string> remotes;  // each may be a list with commas
    std::vector<std::string> push;
    std::vector<std::string> pull;
    std::vector<std::string> keys;
    std::optional<std::string> as, pull_as, key_prefix;
    std::string from = "beginning";
    std::optional<std::string> keep_alive, every;
    std::vector<std::string> priorities;  // "N" or "PATTERN=N"
    bool keep_until_sent = false;
    std::string compression = "zstd";
    RemoteArguments remote;
    std::optional<std::uint64_t> rate;
    // Of create:
    bool paused = false, replace = false, no_wait = false;
    // Of alter:
    std::vector<std::string> unset;
};

int link_create(const Context& context, const LinkArguments& arguments);
int link_list(const Context& context, const LinkArguments& arguments);
int link_describe(const Context& context, const LinkArguments& arguments);
int link_pause(const Context& context, const LinkArguments& arguments);
int link_resume(const Context& context, const LinkArguments& arguments);
// `given` are the options of add_link_options() that the command line has.
int link_alter(const Context& context, const LinkArguments& arguments, const Settings& given);
int link_delete(const Context& context, const LinkArguments& arguments);

// Waits a moment to see whether a new link connects.
void warn_if_link_stalls(Admin& admin, const std::string& name);

}  // namespace sedge::cli
