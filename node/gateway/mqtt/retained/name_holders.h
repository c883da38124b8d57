// Whose share the retained message of an MQTT topic counts against: the user with the narrowest permission to write it.
// So every node finds the same holder, through whatever protocol the message came. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"

namespace sedge::gateway::mqtt {

class NameHolders {
  public:
    explicit NameHolders(EngineContext& context) : context_(context), call_(context.channel) {}

    void on_access_changed();
    // Lists the users unless it knows them.
    void poll();
    // Changes with each new list.
    std::uint64_t version() const { return version_; }
    // Users with the same permission are one holder without a name. FairShares::kExempt if no user is known to write
    // it.
    std::uint64_t holder_of(std::string_view topic, std::string_view name) const;

  private:
    // By literal_levels(), and by the filter of keys and the pattern of topics.
    using Scopes = std::map<std::string, std::map<std::pair<std::string, std::string>, std::uint64_t>, std::less<>>;

    void on_page(const Reply& reply);

    EngineContext& context_;
    RequestChannel::Call call_;
    Retry retry_;
    Scopes scopes_, listed_;
    std::vector<Permission> of_everyone_;
    std::string after_;
    std::uint64_t version_ = 0;
    bool is_current_ = false;
};

}  // namespace sedge::gateway::mqtt
