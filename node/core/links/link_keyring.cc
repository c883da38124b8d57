#include "node/core/links/link_keyring.h"

#include <algorithm>
#include <cstring>

namespace sedge::node {

Result<std::vector<SealedSecret>> LinkKeyring::seal(const LinkDefinition& link, std::string_view secret_key) const {
    const auto invalid = [](const char* message) { return Status{ErrorCode::invalid_config, message}; };
    std::vector<SealedSecret> copies;
    if (link.public_key.empty() != secret_key.empty())
        return invalid("a link's identity needs both public_key and secret_key");
    if (secret_key.empty()) return copies;
    if (sealer_ == nullptr) return invalid("this node cannot store a secret key");
    const std::optional<CurveKey> secret = key_from_z85(secret_key);
    if (!secret) return invalid("secret_key must be 40 characters of Z85");
    if (sealer_->public_key_of(*secret) != key_from_z85(link.public_key))
        return invalid("the identity's public key and secret key are not a pair");
    if (security_.mesh_keys.empty()) {
        const ByteView bytes = std::as_bytes(std::span(*secret));
        copies.push_back({std::nullopt, {bytes.begin(), bytes.end()}});
    }
    for (const CurveKey& mesh_key : security_.mesh_keys) {
        std::optional<Buffer> sealed = sealer_->seal(mesh_key, *secret);
        if (!sealed) return invalid("this node failed to seal the secret key");
        copies.insert(copies.begin(), {mesh_key, std::move(*sealed)});  // mesh_keys has the current one first
    }
    return copies;
}

std::optional<CurveKey> LinkKeyring::secret_in(const SealedSecret& copy) const {
    if (copy.mesh_key) return sealer_->unseal(*copy.mesh_key, copy.bytes);
    CurveKey secret{};
    if (copy.bytes.size() != secret.size()) return std::nullopt;
    std::memcpy(secret.data(), copy.bytes.data(), secret.size());
    return secret;
}

std::optional<CurveKey> LinkKeyring::unseal(const StoredLink& link) const {
    if (sealer_ == nullptr) return std::nullopt;
    for (const SealedSecret& copy : link.secrets) {
        if (const std::optional<CurveKey> secret = secret_in(copy)) return secret;
    }
    return std::nullopt;
}

bool LinkKeyring::is_accepted(const SealedSecret& copy) const {
    return copy.mesh_key ? std::ranges::count(security_.mesh_keys, *copy.mesh_key) > 0 : security_.allows_plain;
}

bool LinkKeyring::reseal(LinkRegister& value) const {
    bool is_changed = false;
    for (StoredLink& link : value.links) is_changed = reseal(link) || is_changed;
    return is_changed;
}

bool LinkKeyring::reseal(StoredLink& link) const {
    const std::optional<CurveKey> secret = security_.mesh_keys.empty() ? std::nullopt : unseal(link);
    if (!secret) return false;
    const CurveKey& current = security_.mesh_keys.front();
    std::vector<SealedSecret> copies;
    bool has_own = false;
    for (const SealedSecret& copy : link.secrets) {
        has_own = has_own || copy.mesh_key == current;
        if (has_own || is_accepted(copy)) copies.push_back(copy);
    }
    if (!has_own) {
        std::optional<Buffer> sealed = sealer_->seal(current, *secret);
        if (!sealed || copies.size() == StoredLink::kMaxSecrets) return false;
        copies.push_back({current, std::move(*sealed)});
    }
    return std::exchange(link.secrets, copies) != copies;
}

}  // namespace sedge::node
