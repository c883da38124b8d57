// A link's definition from the options of `sedge link create`, and from and to the settings with the same names.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/link/commands.h"
#include "client/cli/settings.h"

namespace sedge::cli {

// Those that define the link, without its name and its pause.
void add_link_options(CLI::App& command, LinkArguments& arguments);
Result<NewLink> link_of(const LinkArguments& arguments, bool keeps_secrets);

// "keep_alive" for --keep-alive.
std::vector<std::string> link_setting_keys();
// Of these options, those that a command line has given.
Settings given_link_settings(const CLI::App& command);
// Without secrets, and without the defaults.
Settings link_settings_of(const LinkDefinition& link);
// Requires known keys. Relative paths begin in `folder`.
Result<NewLink> link_from(const std::string& name, const Settings& settings, const std::filesystem::path& folder,
                          bool keeps_secrets);

}  // namespace sedge::cli
