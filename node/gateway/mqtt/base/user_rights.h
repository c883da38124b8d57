// The permissions of the users that have a session at this node, as the node reports them. Pure.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"

namespace sedge::gateway::mqtt {

// False for the admin, and for a client without a user.
inline bool is_stored_user(std::string_view name) { return !name.empty() && name != kAdminName; }

struct UserRights {
    // False from a change of the mesh's users until they have been read again. A task must wait() for that.
    bool is_known = false;
    bool exists = false;
    std::vector<Permission> permissions{};  // with those of every user

    // For all of its records, or for some keys.
    bool allows_some(Operation operation, std::string_view topic) const;
    // For the record with this key, which for a publish is its MQTT topic.
    bool allows(Operation operation, std::string_view topic, std::optional<ByteView> key) const;
    // Whether the user may read some, or all, of the topic's messages that match a subscription's filter.
    bool reads_some_of(std::string_view topic, std::string_view filter) const;
    bool reads_all_of(std::string_view topic, std::string_view filter) const;
};

class RightsDirectory {
  public:
    explicit RightsDirectory(EngineContext& context);

    // The result stays up to date. The empty name and the admin may use all topics.
    std::shared_ptr<const UserRights> find(std::string_view user);
    // As SessionTerms::revocation, for a login at this time. It is 0 from a change of the mesh's users until they have
    // been read again. A task may wait() for that.
    std::uint64_t revocation_of(std::string_view user);
    void on_access_changed();
    void poll();

  private:
    void on_reply(const std::string& user, std::uint64_t generation, const Reply& reply);
    void on_revocations(const Reply& reply);

    EngineContext& context_;
    const std::shared_ptr<const UserRights> unrestricted_;
    std::map<std::string, std::weak_ptr<UserRights>, std::less<>> users_;
    std::deque<std::string> wanted_;
    std::list<RequestChannel::Call> calls_;
    Retry retry_;
    std::uint64_t generation_ = 0;
    std::map<std::string, std::uint64_t, std::less<>> revocations_;
    RequestChannel::Call revocations_call_;
    Retry revocations_retry_;
    bool wants_revocations_ = false, knows_revocations_ = false;
};

}  // namespace sedge::gateway::mqtt
