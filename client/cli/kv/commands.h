// `sedge kv` as functions. Each returns an ExitCode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// `context` outlives `app`.
void add_kv_commands(CLI::App& app, Context& context);

struct KvArguments {
    std::string topic;
    std::string key;
    std::optional<std::string> value;  // absent: standard input
    std::string if_version;
    bool if_absent = false;
    std::vector<std::string> filters;
    std::optional<std::string> format;
    std::optional<std::string> older_than;
};

int kv_get(const Context& context, const KvArguments& arguments);
int kv_put(const Context& context, const KvArguments& arguments);
int kv_delete(const Context& context, const KvArguments& arguments);
int kv_list(const Context& context, const KvArguments& arguments);
int kv_watch(const Context& context, const KvArguments& arguments);

}  // namespace sedge::cli
