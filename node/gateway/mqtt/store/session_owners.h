// Finds the users that have stored sessions, and that the mesh no longer has. Pure.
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
    SessionOwners(EngineContext& context, const SessionTable& table, RightsDirectory& rights)
        : context_(context), table_(table), rights_(rights), call_(context.channel) {}

    // A user that this node has never seen may be on its way, by gossip or by a restore. It counts as removed only if
    // the mesh has no room for further sessions, and the voters do not know it. Otherwise its sessions stay until they
    // expire.
    bool is_removed(std::string_view user) const;
    void on_access_changed();
    void poll();

  private:
    struct Owner {
        bool is_absent = false;
        bool was_seen = false;
        std::shared_ptr<const UserRights> rights{};  // of one that is absent and was never seen
    };

    void on_page(const Reply& reply);

    EngineContext& context_;
    const SessionTable& table_;
    RightsDirectory& rights_;
    RequestChannel::Call call_;
    Retry retry_;
    std::map<std::string, Owner, std::less<>> owners_;
    std::set<std::string, std::less<>> listed_;  // so far
    std::string after_;
    std::uint64_t next_check_ms_ = 0;
    bool is_current_ = true;
};

}  // namespace sedge::gateway::mqtt
