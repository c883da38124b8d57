#include "node/core/links/link_keyring.h"

#include <algorithm>
#include <cstring>

#include "schema/codec/link_messages.h"

namespace sedge::node {
namespace {

Status unusable_secret(const char* message) { return {ErrorCode::invalid_config, message}; }

bool is_unsealed_copy(const SealedSecret& copy) { return !copy.mesh_key && !copy.bytes.empty(); }

bool has_no_secret_copy(const StoredLink& link) {
    return std::ranges::all_of(link.secrets, [](const SealedSecret& each) { return each.bytes.empty(); });
}

}  // namespace

Result<CurveKey> LinkKeyring::secret_of(const CreateLinkRequest& request) const {
    if (sealer_ == nullptr) return unusable_secret("this node cannot store a secret key");
    const bool is_given = !request.secret_key.empty();
    const std::optional<CurveKey> secret = is_given ? key_from_z85(request.secret_key) : sealer_->draw_secret();
    if (!secret)
        return unusable_secret(is_given ? "secret_key must be 40 characters of Z85"
                                        : "this node has no random numbers");
    if (is_given && sealer_->public_key_of(*secret) != key_from_z85(request.link.public_key))
        return unusable_secret("the identity's public key and secret key are not a pair");
    return *secret;
}

Result<StoredLink> LinkKeyring::seal(const CreateLinkRequest& request) const {
    StoredLink link{request.link};
    if (request.link.public_key.empty() != request.secret_key.empty())
        return unusable_secret("a link's identity needs both public_key and secret_key");
    if (request.secret_key.empty() && request.credentials == LinkCredentials{}) return link;
    const Result<CurveKey> secret = secret_of(request);
    if (!secret.ok()) return secret.status();
    if (!request.credentials.invitation_key.empty())
        link.definition.public_key = to_z85(sealer_->public_key_of(*secret).value_or(CurveKey{}));
    if (security_.mesh_keys.empty()) {
        const ByteView bytes = std::as_bytes(std::span(*secret));
        link.secrets.push_back({std::nullopt, {bytes.begin(), bytes.end()}});
    }
    for (const CurveKey& mesh_key : security_.mesh_keys) {
        std::optional<Buffer> sealed = sealer_->seal(mesh_key, *secret);
        if (!sealed) return unusable_secret("this node failed to seal the secret key");
        link.secrets.insert(link.secrets.begin(),
                            {mesh_key, std::move(*sealed)});  // mesh_keys has the current one first
    }
    if (!lock(*secret, request.credentials, link)) return unusable_secret("this node failed to seal the credentials");
    return link;
}

bool LinkKeyring::lock(const CurveKey& secret, const LinkCredentials& credentials, StoredLink& link) const {
    if (credentials == LinkCredentials{}) return true;
    Buffer plain;
    MsgpackWriter writer(plain);
    codec::write_value(writer, credentials);
    std::optional<Buffer> locked = sealer_->lock(secret, plain);
    if (locked) link.credentials = std::move(*locked);
    return locked.has_value();
}

LinkCredentials LinkKeyring::credentials_of(const StoredLink& link) const {
    const std::optional<CurveKey> secret = link.credentials.empty() ? std::nullopt : unseal(link);
    const std::optional<Buffer> plain = secret ? sealer_->unlock(*secret, link.credentials) : std::nullopt;
    LinkCredentials credentials;
    if (!plain) return credentials;
    MsgpackReader reader(*plain);
    return codec::read_value(reader, credentials) ? credentials : LinkCredentials{};
}

Status LinkKeyring::keep_secrets(const StoredLink& old, CreateLinkRequest& request, std::string& key_text) const {
    LinkDefinition& link = request.link;
    LinkCredentials& given = request.credentials;
    const bool gives_key = !request.secret_key.empty() || !given.invitation_key.empty();
    if (!can_run(old) && !gives_key && given == LinkCredentials{})
        return {ErrorCode::invalid_config, unreadable_secret_text(old)};
    if (!can_run(old) || remote_kind_of(link) != remote_kind_of(old.definition)) return {};
    const LinkCredentials kept = credentials_of(old);
    const bool has_moved = link.remotes != old.definition.remotes || link.remote.proxy != old.definition.remote.proxy;
    for (const auto field : {&LinkCredentials::password, &LinkCredentials::proxy_password}) {
        if (!(given.*field).empty() || (kept.*field).empty()) continue;
        if (has_moved) return unusable_secret("a stored password is not sent to another address; give it again");
        given.*field = kept.*field;
    }
    for (const auto field : {&LinkCredentials::ca, &LinkCredentials::certificate, &LinkCredentials::key}) {
        if ((given.*field).empty()) given.*field = kept.*field;
    }
    if (gives_key || old.definition.public_key.empty()) return {};
    link.remote_mesh_key = old.definition.remote_mesh_key;
    given.invitation_key = kept.invitation_key;
    // keep_enrolment() provides the key of a link with an invitation.
    link.public_key = kept.invitation_key.empty() ? old.definition.public_key : "";
    if (kept.invitation_key.empty()) request.secret_key = key_text = to_z85(unseal(old).value_or(CurveKey{}));
    return {};
}

bool LinkKeyring::exposes_secret(const StoredLink& link) const {
    if (std::ranges::none_of(link.secrets, is_unsealed_copy)) return false;
    const LinkCredentials credentials = credentials_of(link);
    return !link.definition.public_key.empty() || credentials != LinkCredentials{.ca = credentials.ca};
}

SealedLink LinkKeyring::export_link(StoredLink link) const {
    const bool needs_secret = !link.secrets.empty();
    // An unsealed key that locks nothing but a CA's certificate is no secret.
    if (!can_run(link) || exposes_secret(link)) std::erase_if(link.secrets, is_unsealed_copy);
    link.definition.memory.deleted.clear();
    link.definition.memory.resumes = 0;
    if (has_no_secret_copy(link)) return {std::move(link.definition), {}, needs_secret};
    return {link.definition, encode_link_secrets(link)};
}

Result<StoredLink> LinkKeyring::import_link(const SealedLink& sealed) {
    StoredLink link{sealed.link};
    if (!decode_link_secrets(sealed.secrets, link)) return unusable_secret("the link's sealed secrets are malformed");
    const bool needs_secret = sealed.lacks_secret || !link.definition.public_key.empty() || !link.credentials.empty();
    if (needs_secret && link.secrets.empty()) link.secrets.emplace_back();
    return link;
}

void LinkKeyring::keep_enrolment(const StoredLink& old, StoredLink& link) const {
    const LinkCredentials credentials = credentials_of(link);
    const std::optional<CurveKey> secret = unseal(old);
    if (credentials.invitation_key.empty() || !secret || old.definition.public_key.empty() ||
        !lock(*secret, credentials, link))
        return;
    link.definition.public_key = old.definition.public_key;
    link.secrets = old.secrets;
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

std::string unreadable_secret_text(const StoredLink& link) {
    const LinkDefinition& definition = link.definition;
    std::string text = has_no_secret_copy(link)
                           ? "the backup did not have the link's key, password or certificates; run "
                           : "the link's secret key is sealed under a mesh secret that the node does not have; start "
                             "the nodes with that one as --previous-mesh-secret, or run ";
    text += "`sedge link create " + definition.name + "` again with its options";
    if (remote_kind_of(definition) == RemoteKind::sedge && !definition.remote.user.empty())
        text += ". Before it can enrol again, the hub must run `sedge user remove " + definition.remote.user +
                "` and give a new invitation";
    return text;
}

}  // namespace sedge::node
