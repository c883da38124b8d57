// `sedge security init`.
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/json.h"
#include "client/cli/security/new_key_files.h"
#include "schema/support/printable.h"

namespace sedge::cli {
namespace {

std::string steps_to_secure(const WrittenKeyPair& mesh, const WrittenKeyPair& admin) {
    return "Start every node with:\n  sedged --mesh-secret " + key_path_word(mesh.secret_file) + " --admin-key " +
           key_path_word(admin.public_file) +
           "\nThen work as the admin:\n  export SEDGE_MESH_KEY=" + key_path_word(mesh.public_file) +
           " SEDGE_IDENTITY=" + key_path_word(admin.secret_file) +
           "\n  sedge user add NAME --out DIR\n  sedge acl allow NAME write --topic TOPIC\n"
           "To secure a mesh that is running, see docs/reference/security.md.\n";
}

std::string steps_to_replace(const std::string& name, const WrittenKeyPair& pair) {
    if (name == "admin") {
        return "Restart the nodes one at a time with:\n  sedged --admin-key " + key_path_word(pair.public_file) + "\n";
    }
    return "To rotate the mesh's key, restart the nodes one at a time with:\n  sedged --mesh-secret " +
           key_path_word(pair.secret_file) + " --previous-mesh-secret OLD_SECRET_FILE\nThen give the clients " +
           key_path_word(pair.public_file) + ", and restart the nodes without --previous-mesh-secret.\n";
}

std::string key_file_line(const std::string& path, const char* purpose) {
    return "wrote " + printable(path) + " (" + purpose + ")\n";
}

}  // namespace

int security_init(const Context& context, const InitArguments& arguments) {
    NewKeyFiles files(arguments.directory);
    std::vector<std::pair<std::string, WrittenKeyPair>> pairs;
    std::string text;
    for (const std::string name : {"mesh", "admin"}) {
        if (!arguments.only.empty() && arguments.only != name) continue;
        const Result<WrittenKeyPair> pair = files.write(name);
        if (!pair) return refuse_usage("security init: " + pair.status().message);
        pairs.emplace_back(name, *pair);
        const bool is_mesh = name == "mesh";
        text += key_file_line(pair->public_file, is_mesh ? "public; for every client" : "public; for every node");
        text += key_file_line(pair->secret_file, is_mesh ? "secret; for every node" : "secret; for the admin only");
    }
    files.keep();
    text += "\n" + (arguments.only.empty() ? steps_to_secure(pairs.front().second, pairs.back().second)
                                           : steps_to_replace(arguments.only, pairs.front().second));
    return print(context.json ? json_of_key_pairs(pairs) : text) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
