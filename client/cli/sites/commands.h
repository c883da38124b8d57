// `sedge init` and `sedge site ...`. Each function returns an ExitCode.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_init_command(CLI::App& app, Context& context);
void add_site_commands(CLI::App& app, Context& context);

struct SiteArguments {
    std::string name;
    std::string within;  // a duration
    // Of add and join:
    std::string file;
    std::vector<std::string> up, down, addresses;
    bool renews = false, keeps_old = false;
    std::optional<std::string> every;
    // Of sensors:
    std::string silent = "1h";
};

int site_add(const Context& context, const SiteArguments& arguments);
int site_join(const Context& context, const SiteArguments& arguments);
int site_remove(const Context& context, const SiteArguments& arguments);
int site_list(const Context& context, const SiteArguments& arguments);
int site_describe(const Context& context, const SiteArguments& arguments);
int site_sensors(const Context& context, const SiteArguments& arguments);
int site_expect(const Context& context, const SiteArguments& arguments);
int site_forget(const Context& context, const SiteArguments& arguments);

}  // namespace sedge::cli
