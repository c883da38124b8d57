// The node's figures below $SYS/broker, under the names that Mosquitto's dashboards expect. Pure.
//
// They are retained messages of this node alone, and are never stored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/feed/local_relay.h"

namespace sedge::gateway::mqtt {

inline constexpr std::string_view kSystemPrefix = "$SYS/";

class SystemTopics {
  public:
    using Source = std::function<MqttCounters()>;

    SystemTopics(EngineContext& context, MqttFeeds& feeds, RetainedStore& retained, LocalRelay& relay, Source source);

    // Brings the retained messages up to date, for a new subscriber.
    void refresh() { publish(false); }
    // While there are subscribers, it sends them the figures that have changed, every 10 s.
    void poll();

  private:
    void publish(bool is_live);

    EngineContext& context_;
    MqttFeeds& feeds_;
    RetainedStore& retained_;
    LocalRelay& relay_;
    const Source source_;
    const std::uint64_t started_ms_;
    std::uint64_t next_ms_ = 0;
    std::map<std::string_view, std::string> sent_;
};

}  // namespace sedge::gateway::mqtt
