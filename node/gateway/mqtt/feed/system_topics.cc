#include "node/gateway/mqtt/feed/system_topics.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kSystemFiguresEveryMs = 10'000;

std::vector<std::pair<std::string_view, std::string>> system_figures(const MqttCounters& counters) {
    using std::to_string;
    const std::uint64_t total = std::max(counters.sessions, counters.connections);
    return {{"clients/connected", to_string(counters.connections)},
            {"clients/active", to_string(counters.connections)},
            {"clients/total", to_string(total)},
            {"clients/expired", to_string(counters.expired_sessions)},
            {"messages/received", to_string(counters.received_messages)},
            {"messages/sent", to_string(counters.sent_messages)},
            {"publish/messages/received", to_string(counters.received_messages)},
            {"publish/messages/sent", to_string(counters.sent_messages)},
            {"publish/messages/dropped", to_string(counters.dropped_publishes)},
            {"bytes/received", to_string(counters.received_bytes)},
            {"bytes/sent", to_string(counters.sent_bytes)},
            {"subscriptions/count", to_string(counters.subscriptions)},
            {"retained messages/count", to_string(counters.retained_messages)}};
}

}  // namespace

SystemTopics::SystemTopics(EngineContext& context, MqttFeeds& feeds, RetainedStore& retained, LocalRelay& relay,
                           Source source)
    : context_(context),
      feeds_(feeds),
      retained_(retained),
      relay_(relay),
      source_(std::move(source)),
      started_ms_(context.environment.now().monotonic_ms) {}

void SystemTopics::poll() {
    if (feeds_.index().has_prefix(kSystemPrefix) && context_.is_due(next_ms_)) publish(true);
}

void SystemTopics::publish(bool is_live) {
    const bool is_first = !feeds_.index().has_prefix(kSystemPrefix);
    if (is_live || is_first) context_.is_due(next_ms_ = context_.now_ms() + kSystemFiguresEveryMs);
    auto figures = system_figures(source_());
    figures.emplace_back("uptime", std::to_string((context_.now_ms() - started_ms_) / 1000) + " seconds");
    figures.emplace_back("version", context_.options.version);
    RecordMaker records;
    for (const auto& [name, value] : figures) {
        const std::string topic = std::string(kSystemPrefix) + "broker/" + std::string(name);
        const RecordView& record =
            records.make({topic, as_bytes(value), QoS::at_most_once, true}, context_.wall_ms(), {});
        retained_.keep_locally(record);
        const bool has_changed = (is_live || is_first) && std::exchange(sent_[name], value) != value;
        if (has_changed && is_live) relay_.deliver(record);
    }
}

}  // namespace sedge::gateway::mqtt
