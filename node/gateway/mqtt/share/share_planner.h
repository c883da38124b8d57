// Decides which slots of the shared subscriptions this node holds. Pure.
//
// Every node computes the same plan from the table of sessions: the slots are spread over the connected members, sorted
// by their nodes. Nodes that disagree for a moment do no harm, since a slot has one lease.
//
// A member that has lost a permission counts as absent until it has that again. MQTT could not tell it that its
// subscription has ended.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/base/user_rights.h"
#include "node/gateway/mqtt/share/share_slot.h"

namespace sedge::gateway::mqtt {

// A member must be able to take any message of the present rules. `share` is the whole filter, with "$share/NAME/".
bool may_serve_share(MeshView& mesh, const UserRights& rights, std::string_view share);

class SharePlanner {
  public:
    SharePlanner(EngineContext& context, MeshView& mesh, RightsDirectory& rights, SessionWriter& writer,
                 MqttFeeds& feeds, const LocalRelay& relay);

    ShareDirectory& directory() { return directory_; }
    // Where a share began, which a further member inherits; nullptr if no session, connected or not, is its member.
    const std::vector<TopicOffsets>* birth_of(std::string_view share) const;
    // Also true while the members have not been read since the last change of the table.
    bool may_have_members(std::string_view share) const;
    // Whether a session may join the share.
    bool has_capacity_for(std::string_view share, std::uint64_t user) const;
    // The different shares of the mesh.
    std::size_t size() const;
    bool holds_slots() const { return !slots_.empty(); }
    // A share whose members here take no messages, which so wait although it has members elsewhere; empty if none.
    const std::string& stalled_share() const { return stalled_share_; }

    void on_access_changed() { listed_routes_ = 0; }
    void poll();

  private:
    struct Member {
        std::string node, user;
        std::shared_ptr<const UserRights> rights;
    };
    struct Share {
        std::vector<TopicOffsets> birth;
        std::uint64_t user = 0;  // of one member
        std::vector<Member> connected{};
        std::vector<std::string> nodes{};  // of each of those that may serve it
    };

    void read_members();
    void add_member(const std::string& share, const std::vector<TopicOffsets>& since, const SessionHeader& header);
    bool list_nodes();
    void assign_slots();
    void find_stalled_share();
    bool is_planned_here(const Share& share, std::size_t slot) const;
    std::shared_ptr<ShareReader> reader_of(const std::string& share);
    bool is_free(const std::string& id);

    EngineContext& context_;
    MeshView& mesh_;
    RightsDirectory& rights_;
    SessionWriter& writer_;
    MqttFeeds& feeds_;
    const LocalRelay& relay_;
    ShareDirectory directory_;
    std::map<std::string, std::weak_ptr<ShareReader>> readers_;  // by share; the slots own them
    std::map<std::string, Share, std::less<>> shares_;
    std::map<std::string, std::unique_ptr<ShareSlot>> slots_;  // by id
    std::map<std::string, std::uint64_t> awaited_since_ms_;    // the slots that another node should hand over
    std::string stalled_share_;
    std::uint64_t read_version_ = 0;
    std::uint64_t listed_routes_ = 0;  // their version; 0 while the shares' nodes are outdated
    std::uint64_t next_read_ms_ = 0;
    std::uint64_t next_tick_ms_ = 0;
    std::uint64_t next_claim_ms_ = 0;
};

}  // namespace sedge::gateway::mqtt
