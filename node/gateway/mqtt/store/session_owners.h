// Finds the stored sessions whose users the mesh has removed. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/base/user_rights.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class SessionOwners {
  public:
    SessionOwners(EngineContext& context, SessionTable& table, RightsDirectory& rights);

    // A user that this node has never seen may be on its way, by gossip or by a restore. It counts as removed only if
    // the mesh has no room for further sessions, and the voters do not know it. Otherwise its sessions stay until they
    // expire. A session stays an orphan when a new user gets the name.
    bool is_orphan(std::string_view id, std::string_view user) const;
    void on_access_changed();
    void poll();

  private:
    struct Owner {
        bool is_absent = false;
        bool was_seen = false;
        std::shared_ptr<const UserRights> rights{};  // of one that is absent and was never seen
    };

    void on_record(const SessionKey& key);
    void note_orphans();
    void on_page(const Reply& reply);

    EngineContext& context_;
    const SessionTable& table_;
    RightsDirectory& rights_;
    RequestChannel::Call call_;
    Retry retry_;
    std::map<std::string, Owner, std::less<>> owners_;
    std::set<std::string, std::less<>> listed_;  // so far
    std::string after_;
    std::map<std::string, SessionBallot, std::less<>> orphans_;  // by id, with the ballot of the removed user's state
    std::uint64_t next_sweep_ms_ = 0;
    bool is_current_ = true, has_new_owners_ = false;
};

}  // namespace sedge::gateway::mqtt
