// Counts the messages that wait for a session before the node's limit of expiry ends it, and reports them as a loss.
// A session that ends when its client has asked for that loses nothing. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/gateway/mqtt/base/engine_context.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class ExpiredQueues {
  public:
    ExpiredQueues(EngineContext& context, const SessionTable& table)
        : context_(context), table_(table), call_(context.channel) {}

    // For a stored session that is due. False until its messages are counted; ask again later.
    bool may_finish(const std::string& id);

  private:
    bool ends_by_limit(const std::string& id) const;
    void on_counted(const std::string& first, const Reply& reply);

    EngineContext& context_;
    const SessionTable& table_;
    RequestChannel::Call call_;
    std::set<std::string> counted_;  // ids of sessions
};

}  // namespace sedge::gateway::mqtt
