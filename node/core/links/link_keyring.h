// Seals and unseals the secret keys of links with the mesh secrets that this node has.
//
// Nodes change their mesh secret one by one, so a link's secret has a copy for each mesh secret in use. A node adds the
// copy for its own secret as soon as it can open another. It removes only copies that are older than its own and that
// it does not accept any more; no node that needs those can reach it. So two nodes never undo each other's changes.
//
// A mesh without keys has nothing to seal with. Its unsealed copy counts as the one of the oldest mesh secret.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/api/options.h"
#include "node/core/links/link_register.h"
#include "node/core/links/secret_sealer.h"

namespace sedge::node {

class LinkKeyring {
  public:
    explicit LinkKeyring(const SecurityOptions& security) : security_(security) {}
    // Without a sealer no link can have an identity.
    void use_sealer(std::unique_ptr<const SecretSealer> sealer) { sealer_ = std::move(sealer); }

    // A new link. The keyring draws its secret key if it has credentials and no identity. No error repeats a secret.
    Result<StoredLink> seal(const CreateLinkRequest& request) const;
    // nullopt if the link has no secret key, or this node can open no copy.
    std::optional<CurveKey> unseal(const StoredLink& link) const;
    LinkCredentials credentials_of(const StoredLink& link) const;
    // See CreateLinkRequest::keeps_secrets. The request may then refer to `key_text`.
    Status keep_secrets(const StoredLink& old, CreateLinkRequest& request, std::string& key_text) const;
    bool can_run(const StoredLink& link) const { return link.secrets.empty() || unseal(link); }
    // True if the link has a key or a password, and the mesh stores it as it is.
    bool exposes_secret(const StoredLink& link) const;
    // The link for a backup, without any copy of a key or a password that no mesh secret seals.
    SealedLink export_link(StoredLink link) const;
    // The reverse. The link is stored even if this node cannot open its secrets, since a later start may.
    static Result<StoredLink> import_link(const SealedLink& sealed);
    // If `link` has an invitation, it takes over the identity of `old`, which the hub may have enrolled.
    void keep_enrolment(const StoredLink& old, StoredLink& link) const;
    // Brings the copies of all links up to date with this node's mesh secrets. False if that changes nothing.
    bool reseal(LinkRegister& value) const;

  private:
    Result<CurveKey> secret_of(const CreateLinkRequest& request) const;
    bool lock(const CurveKey& secret, const LinkCredentials& credentials, StoredLink& link) const;
    bool reseal(StoredLink& link) const;
    std::optional<CurveKey> secret_in(const SealedSecret& copy) const;
    bool is_accepted(const SealedSecret& copy) const;

    const SecurityOptions& security_;
    std::unique_ptr<const SecretSealer> sealer_;
};

// Why a node cannot run the link, and what would help.
std::string unreadable_secret_text(const StoredLink& link);

}  // namespace sedge::node
