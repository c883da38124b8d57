#include "node/core/access/member_owner.h"

#include <algorithm>
#include <variant>

namespace sedge::node {

std::vector<NamedMember> members_named_by(const RequestBody& request) {
    std::vector<NamedMember> named;
    std::visit(
        [&named](const auto& body) {
            if constexpr (requires { body.instance; }) {
                named.push_back({body.group, body.member, body.instance});
            } else if constexpr (requires { body.groups; }) {
                for (const TransactionOffsets& each : body.groups)
                    named.push_back({each.group, each.member, each.instance});
            }
        },
        request);
    return named;
}

}  // namespace sedge::node
