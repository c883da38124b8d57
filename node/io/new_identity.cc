#include "node/io/new_identity.h"

#include <utility>

#include "node/io/advertised_peer.h"
#include "node/io/config/config_values.h"
#include "node/io/storage/data_directory.h"

namespace sedge::node {

Result<std::string> give_new_identity(const std::string& data_directory, std::string mesh_id) {
    const bool is_first = mesh_id.empty();
    if (is_first) mesh_id = new_mesh_id();
    if (mesh_id == kNoMesh || mesh_id.size() != std::string_view(kNoMesh).size() ||
        mesh_id.find_first_not_of("0123456789abcdef") != std::string::npos)
        return invalid_config(
            "--new-identity takes no value, or the 32 hex digits that it has printed on another node");
    // Opening a directory would create it.
    const auto identity = read_identity(data_directory, {});
    if (!identity.ok()) return identity.status();
    if (identity->mesh_id == kNoMesh)
        return invalid_config(data_directory +
                              " belongs to no mesh yet, so its first start gives it an identity of its own");
    auto directory = DataDirectory::open(data_directory, identity->node_name);
    if (!directory.ok()) return directory.status();
    if (Status status = directory->adopt_mesh(mesh_id, identity->founded); !status.ok()) return status;
    std::string text =
        data_directory + " belongs to the mesh " + mesh_id + " now, instead of " + identity->mesh_id + "\n";
    if (is_first && stored_members(directory->journal_path(), identity->node_id).size() > 1) {
        text += "The copied mesh has other nodes. Run `sedged --new-identity " + mesh_id +
                "` on their copies. If they were not copied, start this node, and use `sedge cluster force-quorum` and "
                "`sedge node remove`.\n";
    }
    return text;
}

}  // namespace sedge::node
