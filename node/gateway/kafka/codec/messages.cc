#include "node/gateway/kafka/codec/messages.h"

#include "node/gateway/kafka/codec/api_layouts.h"

namespace sedge::gateway::kafka {
namespace {

std::vector<KafkaApi> parse_apis() {
    std::vector<KafkaApi> apis;
    apis.reserve(kApiDescriptions.size());
    for (const ApiDescription& each : kApiDescriptions) {
        apis.push_back({each.key, each.name, each.min_version, each.max_version, each.first_flexible_version,
                        parse_layout(each.request), parse_layout(each.response)});
    }
    return apis;
}

}  // namespace

const std::vector<KafkaApi>& served_apis() {
    static const std::vector<KafkaApi> apis = parse_apis();
    return apis;
}

const KafkaApi* find_api(std::int64_t key) {
    for (const KafkaApi& api : served_apis()) {
        if (static_cast<std::int64_t>(api.key) == key) return &api;
    }
    return nullptr;
}

}  // namespace sedge::gateway::kafka
