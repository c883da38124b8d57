// Serves the requests about invitations, and tells the UserDirectory their keys.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "node/core/access/user_service.h"
#include "node/core/base/core_context.h"
#include "node/core/cluster/register_editor.h"
#include "node/core/cluster/stored_register.h"
#include "node/core/invitations/invitation_register.h"
#include "node/core/links/link_directory.h"
#include "node/core/peer/own_requests.h"
#include "node/core/topics/mqtt_rules.h"

namespace sedge::node {

class Invitations final : public Part {
  public:
    // The parts that know what else a site's name may reach.
    struct Neighbours {
        const MqttRules& rules;
        const LinkDirectory& links;
        OwnRequests& requests;
    };

    Invitations(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
                const VoterManager& voters, UserDirectory& users, UserService& user_service,
                const Neighbours& neighbours);

    void on_start(const Startup& startup) override { load(startup.now); }
    // Again after a forced quorum.
    void load(Now now);
    void on_register(Now now, ByteView value);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const CreateInvitationRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const DeleteInvitationRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const ListInvitationsRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const EnrolRequest& request);

  private:
    using Edit = std::function<Status(InvitationList&)>;
    struct KnownClaim {
        std::uint64_t since_ms = 0;
        std::optional<PublicKey> key{};  // of its user; nullopt if this node has seen only the removal
    };

    void apply(Now now, ByteView value);
    Status check_creation(Now now, const CreateInvitationRequest& request);
    // With the permissions of every user, since those take the name too.
    std::vector<Permission> templates_for(const ConnectionId& invitee) const;
    Status check_name(std::string_view user, const std::vector<Permission>& templates) const;
    Result<UserEdit> enrolment_of(Now now, const ConnectionId& from, const EnrolRequest& request) const;
    void enrol(Now now, const ConnectionId& from, std::uint64_t correlation_id, const EnrolRequest& request);
    void change(Now now, const ConnectionId& from, std::uint64_t correlation_id, const char* event, std::string name,
                Edit edit);
    InvitationsResponse listing(Now now, bool changed) const;
    std::uint64_t revision_of(std::string_view user) const;
    void note_claims(Now now);
    void settle_claims(Now now);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    std::vector<Remark>& remarks_;
    Responder& responder_;
    WriteQueue& writes_;
    Cluster& cluster_;
    UserDirectory& users_;
    UserService& user_service_;
    const Neighbours neighbours_;
    StoredRegister stored_;
    RegisterEditor editor_;
    Random random_;
    InvitationList list_;
    std::map<std::string, KnownClaim, std::less<>> known_claims_;  // the open ones whose users were added
    std::uint64_t users_version_ = 0, settle_ms_ = UINT64_MAX;
    bool is_settling_ = false;
};

}  // namespace sedge::node
