#include "node/gateway/kafka/apis/authorized_operations.h"

#include <algorithm>
#include <string>
#include <utility>

#include "schema/keys/key_permissions.h"

namespace sedge::gateway::kafka {
namespace {

constexpr std::int64_t kMayRead = 1 << 3, kMayWrite = 1 << 4, kMayCreate = 1 << 5, kMayDelete = 1 << 6,
                       kMayAlter = 1 << 7, kMayDescribe = 1 << 8, kMayActAsBroker = 1 << 9,
                       kMayDescribeConfigs = 1 << 10, kMayAlterConfigs = 1 << 11, kMayWriteIdempotently = 1 << 12;

}  // namespace

void AuthorizedOperations::look_up(KafkaCall& call, bool is_wanted, KafkaCall::Task then) {
    const std::string_view user = call.environment().user_name();
    if (!is_wanted || user.empty()) {
        is_known_ = is_wanted;
        return then();
    }
    call.send(ListUsersRequest{.user = call.hold(std::string(user)), .effective = true},
              [this, then = std::move(then)](const Reply& reply) {
                  if (const auto* const list = std::get_if<ListUsersResponse>(&reply.body);
                      list != nullptr && !list->users.empty()) {
                      permissions_ = list->users.front().permissions;
                      is_known_ = true;
                  }
                  then();
              });
}

bool AuthorizedOperations::allows(Operation operation, ResourceKind resource, std::string_view name) const {
    return !permissions_ || std::ranges::any_of(*permissions_, [&](const Permission& each) {
        return concerns(each, operation, resource, name);
    });
}

std::int64_t AuthorizedOperations::of_topic(std::string_view name) const {
    if (!is_known_) return kNotReported;
    std::int64_t bits = 0;
    if (allows(Operation::read, ResourceKind::topic, name)) bits |= kMayRead;
    if (allows(Operation::write, ResourceKind::topic, name)) bits |= kMayWrite;
    if (allows(Operation::manage, ResourceKind::topic, name))
        bits |= kMayCreate | kMayDelete | kMayAlter | kMayAlterConfigs;
    return bits == 0 ? 0 : bits | kMayDescribe | kMayDescribeConfigs;
}

std::int64_t AuthorizedOperations::of_group(std::string_view name) const {
    if (!is_known_) return kNotReported;
    std::int64_t bits = 0;
    if (allows(Operation::read, ResourceKind::group, name)) bits |= kMayRead | kMayDescribe;
    if (allows(Operation::manage, ResourceKind::group, name)) bits |= kMayDelete;
    return bits;
}

std::int64_t AuthorizedOperations::of_cluster() const {
    if (!is_known_) return kNotReported;
    std::int64_t bits = kMayDescribe | kMayDescribeConfigs | kMayWriteIdempotently;
    // Only the pattern "*" matches this name.
    if (allows(Operation::manage, ResourceKind::topic, "*")) bits |= kMayCreate;
    return permissions_ ? bits : bits | kMayAlter | kMayAlterConfigs | kMayActAsBroker;
}

}  // namespace sedge::gateway::kafka
