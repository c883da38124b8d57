// `sedge ship`: follows log files, and stores each line once.
#pragma once

#include "client/cli/commands.h"

namespace sedge::cli::ship {

struct ShipArguments {
    std::string topic;
    std::vector<std::string> files;
    std::string state;
    std::string from = "beginning";
    std::string delimiter = "\\n";
    std::string interval = "1s";
    std::optional<std::string> key;
    std::vector<std::string> headers;  // "name=value"
    bool stop_at_end = false;
};

void add_ship_command(CLI::App& app, Context& context);

}  // namespace sedge::cli::ship
