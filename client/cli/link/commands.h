// `sedge link create|list|describe|pause|resume|alter|delete`. Each function returns an ExitCode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"
#include "client/cli/link/remote_arguments.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_link_commands(CLI::App& app, Context& context);
void add_invite_commands(CLI::App& app, Context& context);
void add_site_commands(CLI::App& app, Context& context);

struct LinkArguments {
    std::string name;
    // Of create:
    std::vector<std::string> remotes;  // each may be a list with commas
    std::vector<std::string> push;
    std::vector<std::string> pull;
    std::vector<std::string> keys;
    std::optional<std::string> as;
    std::string from = "beginning";
    std::optional<std::string> keep_alive, every;
    std::vector<std::string> priorities;  // "N" or "PATTERN=N"
    bool keep_until_sent = false;
    std::string compression = "zstd";
    bool paused = false;
    RemoteArguments remote;
    bool replace = false;
    bool no_wait = false;
    // Of create and alter:
    std::optional<std::uint64_t> rate;
    // Of alter:
    std::optional<std::uint32_t> priority;
};

int link_create(const Context& context, const LinkArguments& arguments);
int link_list(const Context& context, const LinkArguments& arguments);
int link_describe(const Context& context, const LinkArguments& arguments);
int link_pause(const Context& context, const LinkArguments& arguments);
int link_resume(const Context& context, const LinkArguments& arguments);
int link_alter(const Context& context, const LinkArguments& arguments);
int link_delete(const Context& context, const LinkArguments& arguments);

}  // namespace sedge::cli
