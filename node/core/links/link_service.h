// Checks a request to change a link before LinkProposer gets it. The Authorizer has admitted these requests.
#pragma once

#include <cstdint>

#include "node/core/base/core_context.h"
#include "node/core/cluster/voter_manager.h"
#include "node/core/links/link_proposer.h"
#include "node/core/peer/own_requests.h"
#include "schema/request.h"

namespace sedge::node {

class LinkService {
  public:
    LinkService(const CoreContext& context, OwnRequests& requests, Responder& responder, WriteQueue& writes,
                const Cluster& cluster, const VoterManager& voters, const LinkKeyring& keyring,
                const LinkDirectory& directory, LinkProposer& proposer);

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const CreateLinkRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const AlterLinkRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const DeleteLinkRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const NoteLinkRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const RestoreLinkRequest& request);

  private:
    Result<StoredLink> seal_checked(Now now, CreateLinkRequest request);
    // Reads where the pushed partitions end, and then proposes.
    void read_ends(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit);
    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit);
    Status check_mesh(Now now) const;
    Status check_remotes(const LinkDefinition& link) const;
    Status check_capacity(Now now);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    OwnRequests& requests_;
    Responder& responder_;
    WriteQueue& writes_;
    const Cluster& cluster_;
    const VoterManager& voters_;
    const LinkKeyring& keyring_;
    const LinkDirectory& directory_;
    LinkProposer& proposer_;
};

}  // namespace sedge::node
