// The options of `sedge link create` that say how to reach the far side, and the files that they name.
#pragma once

#include <optional>
#include <string>

#include "client/admin.h"

namespace CLI {
class App;
}

namespace sedge::cli {

struct RemoteArguments {
    RemoteOptions options;
    std::optional<std::string> proxy;  // a URL
    std::optional<std::string> invited_user;
    // Paths:
    std::optional<std::string> mesh_key, identity, invitation, password, ca, certificate, key, proxy_password;
};

void add_remote_options(CLI::App& command, RemoteArguments& arguments);

// Completes the remotes and the options of the link, and reads its keys and credentials.
Status read_remote(const RemoteArguments& arguments, NewLink& link);

}  // namespace sedge::cli
