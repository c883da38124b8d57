// `sedged --new-identity`: gives a copied data directory another mesh id. Its topics, users and links stay.
#pragma once

#include <string>

#include "schema/status.h"

namespace sedge::node {

// Returns the text for the operator. `mesh_id` is empty, or the id that the first node of a copied mesh has got.
Result<std::string> give_new_identity(const std::string& data_directory, std::string mesh_id);

}  // namespace sedge::node
