// Encrypts the secret keys of links under the mesh's secret. The shell implements it, because the core holds no mesh
// secret and draws no true randomness.
#pragma once

#include <optional>

#include "schema/bytes.h"
#include "schema/z85.h"

namespace sedge::node {

// `mesh_key` is the public half of one of this node's mesh secrets, and chooses that secret.
class SecretSealer {
  public:
    virtual ~SecretSealer() = default;
    // nullopt if this node lacks that mesh secret.
    virtual std::optional<Buffer> seal(const CurveKey& mesh_key, const CurveKey& secret) const = 0;
    // nullopt also if the bytes were not sealed under it, or were changed since.
    virtual std::optional<CurveKey> unseal(const CurveKey& mesh_key, ByteView sealed) const = 0;
    virtual std::optional<CurveKey> public_key_of(const CurveKey& secret) const = 0;

    virtual std::optional<CurveKey> draw_secret() const = 0;
    // A link's credentials are encrypted under its secret key, so that a new mesh secret has only that to seal.
    virtual std::optional<Buffer> lock(const CurveKey& secret, ByteView plain) const = 0;
    virtual std::optional<Buffer> unlock(const CurveKey& secret, ByteView locked) const = 0;
};

}  // namespace sedge::node
