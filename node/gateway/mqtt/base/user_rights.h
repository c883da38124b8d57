// The permissions of the users that have a session at this node, as the node reports them. Pure.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"

namespace sedge::gateway::mqtt {

struct UserRights {
    // False from a change of the mesh's users until they have been read again. A task must wait() for that.
    bool is_known = false;
    bool exists = false;
    std::vector<Permission> permissions{};

    bool allows(Operation operation, std::string_view topic) const;
};

class RightsDirectory {
  public:
    explicit RightsDirectory(EngineContext& context);

    // The result stays up to date. The empty name and the admin may use all topics.
    std::shared_ptr<const UserRights> find(std::string_view user);
    void on_access_changed();
    void poll();

  private:
    void on_reply(const std::string& user, std::uint64_t generation, const Reply& reply);

    EngineContext& context_;
    const std::shared_ptr<const UserRights> unrestricted_;
    std::map<std::string, std::weak_ptr<UserRights>, std::less<>> users_;
    std::deque<std::string> wanted_;
    std::list<RequestChannel::Call> calls_;
    Retry retry_;
    std::uint64_t generation_ = 0;
};

}  // namespace sedge::gateway::mqtt
