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
#include <utility>
#include <vector>

#include "node/core/base/options.h"
#include "node/core/links/link_register.h"
#include "node/core/links/secret_sealer.h"

namespace sedge::node {

class LinkKeyring {
  public:
    explicit LinkKeyring(const SecurityOptions& security) : security_(security) {}
    // Without a sealer no link can have an identity.
    void use_sealer(std::unique_ptr<const SecretSealer> sealer) { sealer_ = std::move(sealer); }

    // The copies for a new link. `secret_key` is Z85, or empty. No error repeats it.
    Result<std::vector<SealedSecret>> seal(const LinkDefinition& link, std::string_view secret_key) const;
    // nullopt if the link has no identity, or this node can open no copy.
    std::optional<CurveKey> unseal(const StoredLink& link) const;
    bool can_run(const StoredLink& link) const { return link.definition.public_key.empty() || unseal(link); }
    // Brings the copies of all links up to date with this node's mesh secrets. False if that changes nothing.
    bool reseal(LinkRegister& value) const;

  private:
    bool reseal(StoredLink& link) const;
    std::optional<CurveKey> secret_in(const SealedSecret& copy) const;
    bool is_accepted(const SealedSecret& copy) const;

    const SecurityOptions& security_;
    std::unique_ptr<const SecretSealer> sealer_;
};

}  // namespace sedge::node
