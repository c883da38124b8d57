// The keys with which a client connects to a secured mesh. Part of the public face of libsedge.
#pragma once

#include <string>

#include "schema/status.h"
#include "schema/z85.h"

namespace sedge {

struct ClientKeys {
    CurveKey mesh_key{};  // the mesh's public key, which is the CURVE server key of every node
    CurveKey public_key{};
    CurveKey secret_key{};
};

// Reads mesh.key and NAME.key_secret. Fails with invalid_config if a file is missing, malformed or of the wrong kind,
// or if other users can read the identity's file.
Result<ClientKeys> read_client_keys(const std::string& mesh_key_file, const std::string& identity_file);

}  // namespace sedge
