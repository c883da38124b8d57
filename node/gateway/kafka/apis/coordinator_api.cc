// FindCoordinator. Every node forwards to the mesh's coordinator, so a client need not notice when that changes. A node
// names itself only after the coordinator has responded to it, or the client would go on retrying at a node that cannot
// serve it.
#include <algorithm>
#include <optional>
#include <utility>

#include "node/gateway/kafka/apis/brokers.h"
#include "node/gateway/kafka/apis/handlers.h"

namespace sedge::gateway::kafka {
namespace {

// No id sorts after the last character of Unicode, so the list is empty. The request needs no permission.
constexpr ListTransactionsRequest kCoordinatorProbe{"\xf4\x8f\xbf\xbf"};

void respond_with_coordinator(KafkaCall& call, const std::optional<KafkaBroker>& found) {
    const KafkaBroker broker = found.value_or(KafkaBroker{-1, {}, -1});
    const KafkaError error = found ? KafkaError::none : KafkaError::coordinator_not_available;
    const std::string_view message = found ? "" : "this node cannot reach the coordinator";
    const auto write_broker = [&broker](KafkaWriter& out) {
        out.number("id", broker.id);
        out.text("host", broker.host);
        out.number("port", broker.port);
    };
    call.respond([&](KafkaWriter& out) {
        out.error(error);
        out.text("message", message);
        write_broker(out);
        out.array("coordinators", call.request().items("keys"), [&](KafkaWriter& item, const KafkaFields& key) {
            item.text("key", key.text("key"));
            write_broker(item);
            item.error(error);
            item.text("message", message);
        });
    });
}

bool sees_majority_of_voters(const ClusterInfoResponse& cluster) {
    const auto living =
        std::ranges::count_if(cluster.nodes, [](const NodeInfo& node) { return node.voter && is_living_node(node); });
    return cluster.voters == 0 || std::cmp_greater(2 * living, cluster.voters);
}

// The client may reach a node that this one cannot. After an error, Java's client would ask this node again and again.
std::optional<KafkaBroker> broker_beyond_partition(KafkaCall& call, const ClusterInfoResponse& cluster) {
    std::vector<KafkaBroker> brokers = unreachable_brokers(call.policy(), cluster.nodes);
    if (brokers.empty()) return std::nullopt;
    return std::move(brokers[static_cast<std::size_t>(call.environment().random_number() % brokers.size())]);
}

bool has_reached_coordinator(const Reply& reply) {
    const ErrorCode code = reply.status().code;
    return code != ErrorCode::not_leader && code != ErrorCode::shutting_down && !is_maybe_done(code);
}

// A coordinator can outlast the majority, but a mesh that has none yet needs the majority to create its topic.
void find_coordinator_in_minority(KafkaCall& call, const std::optional<KafkaBroker>& other) {
    call.send_once(MetadataRequest{{kGroupsTopic}}, [&call, &other](const Reply& described) {
        const auto* const metadata = std::get_if<MetadataResponse>(&described.body);
        if (metadata == nullptr || metadata->topics.empty()) return respond_with_coordinator(call, other);
        call.send_once(kCoordinatorProbe, [&call, &other](const Reply& reply) {
            respond_with_coordinator(call, has_reached_coordinator(reply) ? own_broker(call.policy()) : other);
        });
    });
}

}  // namespace

void serve_find_coordinator(KafkaCall& call) {
    call.send(ClusterInfoRequest{}, [&call](const Reply& listed) {
        const auto* const cluster = std::get_if<ClusterInfoResponse>(&listed.body);
        if (cluster == nullptr) return respond_with_coordinator(call, std::nullopt);
        if (!sees_majority_of_voters(*cluster))
            return find_coordinator_in_minority(call, call.hold(broker_beyond_partition(call, *cluster)));
        call.send(kCoordinatorProbe, [&call](const Reply& reply) {
            if (!has_reached_coordinator(reply)) return respond_with_coordinator(call, std::nullopt);
            respond_with_coordinator(call, own_broker(call.policy()));
        });
    });
}

}  // namespace sedge::gateway::kafka
