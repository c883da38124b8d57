#include "client/cli/debug/commands.h"

#include "client/cli/command_builder.h"

namespace sedge::cli::debug {

void add_debug_commands(CLI::App& app, Context& context) {
    constexpr const char* kExample = "sedge debug bundle plant.tar.gz";
    auto* noun = add(app, "debug", "Collect information for a bug report", kExample);
    noun->require_subcommand(1);
    const auto path = std::make_shared<std::string>();
    auto* bundle =
        add(*noun, "bundle", "Write the mesh's state and each node's configuration, metrics and log into an archive",
            kExample,
            "The archive has no secret and no record, but it has names and addresses. If a node does not "
            "answer, the rest is written, missing.txt says what is missing, and the exit code is 5.");
    bundle->add_option("file", *path, "The .tar.gz file to create")->type_name("FILE")->required();
    run(bundle, context, path, write_bundle);
}

}  // namespace sedge::cli::debug
