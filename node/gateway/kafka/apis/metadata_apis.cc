// Metadata: which broker a client should talk to.
#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "node/gateway/kafka/apis/authorized_operations.h"
#include "node/gateway/kafka/apis/brokers.h"
#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/apis/offsets_topic.h"
#include "node/gateway/kafka/apis/topic_lookup.h"
#include "node/gateway/kafka/kafka_limits.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstMetadataWithNullNames = 12;

struct ListedTopic {
    TopicInfo info;
    KafkaError error = KafkaError::none;
    bool has_name = true;
};

void write_broker_ids(KafkaWriter& out, ArrayField field, const std::vector<std::string>& nodes) {
    out.array(field, nodes, [](KafkaWriter& item, const std::string& node) { item.number("id", broker_id(node)); });
}

void write_listed_topic(KafkaWriter& out, const ListedTopic& topic, const BrokerList& brokers) {
    out.error(topic.error);
    if (topic.has_name) out.bytes("name", as_bytes(topic.info.name));
    write_topic_id(out, topic.info.id);
    out.number("is_internal", is_internal_for_kafka(topic.info.name) ? 1 : 0);
    out.array("partitions", topic.info.partitions, [&brokers](KafkaWriter& item, const PartitionInfo& partition) {
        item.error(partition.leader ? KafkaError::none : KafkaError::leader_not_available);
        item.number("index", partition.partition.value);
        item.number("leader", brokers.leader_of(partition));
        write_broker_ids(item, "replicas", partition.replicas);
        write_broker_ids(item, "isr", partition.isr);
        write_broker_ids(item, "offline", brokers.offline_replicas(partition));
    });
}

void write_brokers(KafkaWriter& out, const BrokerList& brokers) {
    out.array("brokers", brokers.brokers(), [](KafkaWriter& item, const KafkaBroker& broker) {
        item.number("id", broker.id);
        item.text("host", broker.host);
        item.number("port", broker.port);
        item.text("rack", broker.rack);
    });
}

class MetadataLookup {
  public:
    explicit MetadataLookup(KafkaCall& call) : call_(call) {}

    void start() {
        const KafkaFields& request = call_.request();
        for (const KafkaFields& topic : request.items("topics")) {
            // Java sends an empty name beside an id, and librdkafka a null one.
            if (const TopicId id = read_topic_id(topic); id != TopicId{} && topic.text("name").empty()) {
                ids_.insert(id);
            } else {
                names_.insert(topic.text("name"));
            }
        }
        wants_all_ = request.is_null("topics") || (call_.version() == 0 && names_.empty());
        may_create_ = call_.policy().creates_topics && request.flag("auto_create");
        const bool wants_operations = request.flag("cluster_operations") || request.flag("topic_operations");
        operations_.look_up(call_, wants_operations,
                            [this] { wants_all_ || !ids_.empty() ? list() : look_up_names(); });
    }

  private:
    void list() {
        const auto visit = [this](const TopicInfo& topic) {
            if (wants_all_ || ids_.erase(topic.id) != 0) add(topic);
        };
        list_topics(call_, visit, [this](const Status& status) {
            // The response has no error of its own, and an empty list would mean that there are no topics.
            if (!status.ok()) return give_up();
            const bool has_name = call_.version() < kFirstMetadataWithNullNames;
            for (const TopicId& id : ids_)
                topics_.push_back({{{}, id, {}, {}}, KafkaError::unknown_topic_id, has_name});
            look_up_names();
        });
    }

    void look_up_names() {
        MetadataRequest request;
        for (const std::string_view name : names_) {
            if (name != kGroupsTopic && check_topic_name(name).ok()) {
                request.topics.push_back(native_topic_name(name));
            } else {
                add(name, KafkaError::invalid_topic);
            }
        }
        if (request.topics.empty()) return look_up_brokers();
        call_.send(request, [this, asked = request.topics](const Reply& reply) {
            const auto* const found = std::get_if<MetadataResponse>(&reply.body);
            if (found == nullptr) {
                for (const std::string_view name : asked) add(kafka_topic_name(name), KafkaError::leader_not_available);
                return look_up_brokers();
            }
            for (const TopicInfo& topic : found->topics) add(topic);
            unknown_ = found->unknown;
            call_.for_each(
                unknown_.size(), [this](std::size_t index, const auto& done) { resolve_unknown(index, done); },
                [this] { look_up_brokers(); });
        });
    }

    // A topic that the user may not see is unknown too. Only a request about it tells the difference.
    void resolve_unknown(std::size_t index, const KafkaCall::Task& done) {
        const std::string& name = unknown_[index];
        if (name == kGroupsTopic) {
            add(kOffsetsTopic, KafkaError::unknown_topic_or_partition);
            return done();
        }
        if (!call_.policy().has_keys || index >= kafka_limits::kMaxCreatedByMetadata) return create(index, done);
        call_.send_once(DescribeTopicRequest{name}, [this, index, &name, done](const Reply& reply) {
            if (reply.status().code != ErrorCode::not_authorized) return create(index, done);
            add(name, KafkaError::topic_authorization_failed);
            done();
        });
    }

    void create(std::size_t index, const KafkaCall::Task& done) {
        const std::string& name = unknown_[index];
        if (!may_create_ || index >= kafka_limits::kMaxCreatedByMetadata) {
            add(name, KafkaError::unknown_topic_or_partition);
            return done();
        }
        const CreateTopicRequest request{name, call_.policy().default_partitions, kDefaultReplicas, {}};
        call_.send_once(request, [this, &name, done](const Reply& reply) {
            const ErrorCode code = reply.status().code;
            if (const auto* const created = std::get_if<TopicResponse>(&reply.body)) {
                add(created->topic);
            } else if (code == ErrorCode::topic_exists || is_retriable(code) || is_maybe_done(code)) {
                add(name, KafkaError::leader_not_available);
            } else {
                add(name, KafkaError::unknown_topic_or_partition);
            }
            done();
        });
    }

    void look_up_brokers() {
        call_.send(ClusterInfoRequest{}, [this](const Reply& reply) {
            const auto* const cluster = std::get_if<ClusterInfoResponse>(&reply.body);
            if (cluster == nullptr) return give_up();
            call_.respond([&](KafkaWriter& out) { write(out, BrokerList(call_.policy(), cluster->nodes)); });
        });
    }

    void write(KafkaWriter& out, const BrokerList& brokers) const {
        write_brokers(out, brokers);
        out.text("cluster_id", call_.policy().mesh_id);
        out.number("controller", brokers.controller());
        const bool has_operations = call_.request().flag("topic_operations");
        out.array("topics", topics_, [&](KafkaWriter& item, const ListedTopic& topic) {
            write_listed_topic(item, topic, brokers);
            if (has_operations && topic.error == KafkaError::none)
                item.number("operations", operations_.of_topic(topic.info.name));
        });
        if (call_.request().flag("cluster_operations")) out.number("operations", operations_.of_cluster());
    }

    void add(const TopicInfo& topic) {
        topics_.push_back({topic});
        topics_.back().info.name = kafka_topic_name(topic.name);
        call_.policy().topic_names->add(topic.id, topics_.back().info.name);
        call_.account(topic.partitions.size() * 2 * sizeof(PartitionInfo));  // the names of nodes add about as much
    }
    void add(std::string_view name, KafkaError error) { topics_.push_back({{std::string(name), {}, {}, {}}, error}); }

    // The client then asks another broker.
    void give_up() {
        call_.close_afterwards();
        call_.respond_with_nothing();
    }

    KafkaCall& call_;
    std::set<std::string_view> names_;
    std::set<TopicId> ids_;
    bool wants_all_ = false;
    bool may_create_ = false;
    AuthorizedOperations operations_;
    std::vector<std::string> unknown_;
    std::vector<ListedTopic> topics_;
};

}  // namespace

void serve_metadata(KafkaCall& call) { call.hold(MetadataLookup(call)).start(); }

void serve_describe_cluster(KafkaCall& call) {
    AuthorizedOperations& operations = call.hold(AuthorizedOperations());
    const auto on_reply = [&call, &operations](const Reply& reply) {
        const auto* const cluster = std::get_if<ClusterInfoResponse>(&reply.body);
        if (cluster == nullptr) return call.respond_with(topic_error(reply.status()));
        call.respond([&](KafkaWriter& out) {
            const BrokerList brokers(call.policy(), cluster->nodes);
            out.text("cluster_id", call.policy().mesh_id);
            out.number("controller", brokers.controller());
            write_brokers(out, brokers);
            out.number("operations", operations.of_cluster());
        });
    };
    operations.look_up(call, call.request().flag("operations"),
                       [&call, on_reply] { call.send(ClusterInfoRequest{}, on_reply); });
}

}  // namespace sedge::gateway::kafka
