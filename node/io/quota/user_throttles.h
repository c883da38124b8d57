// The byte quotas of one user, which a listener hands to the network thread for each of the user's connections.
#pragma once

#include <memory>

namespace sedge::node {

class Throttle;

struct UserThrottles {
    std::shared_ptr<Throttle> in;   // from the client to the node
    std::shared_ptr<Throttle> out;  // from the node to the client
};

}  // namespace sedge::node
