// DescribeLogDirs, from which consoles take the sizes of topics. A node has one directory, and a replica is reported
// with the size of its leader's log.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/apis/offsets_topic.h"
#include "node/gateway/kafka/apis/topic_lookup.h"

namespace sedge::gateway::kafka {
namespace {

// Every user may ask, so the response does not reveal the true path.
constexpr std::string_view kLogDirectory = "/sedge";

class LogDirsCall {
  public:
    explicit LogDirsCall(KafkaCall& call) : call_(call), wants_all_(call.request().is_null("topics")) {
        for (const KafkaFields& topic : call.request().items("topics")) {
            auto& partitions = wanted_[topic.text("name")];
            for (const KafkaFields& item : topic.items("partitions")) partitions.insert(item.number("index"));
        }
    }

    void start() {
        const auto visit = [this](const TopicInfo& topic) {
            const auto is_listed = [&](const PartitionInfo& each) { return is_reported(topic, each); };
            if (std::ranges::any_of(topic.partitions, is_listed)) topics_.push_back({topic.name});
        };
        list_topics(call_, visit, [this](const Status& status) {
            error_ = topic_error(status);
            call_.for_each(
                status.ok() ? topics_.size() : 0,
                [this](std::size_t index, const KafkaCall::Task& done) { measure(topics_[index], done); },
                [this] { respond(); });
        });
    }

  private:
    struct MeasuredTopic {
        std::string name;
        std::vector<std::pair<PartitionIndex, std::uint64_t>> sizes{};
    };

    // A proxy stands for all nodes.
    bool is_reported(const TopicInfo& topic, const PartitionInfo& partition) const {
        const KafkaPolicy& policy = call_.policy();
        if (!policy.is_proxy && std::ranges::count(partition.replicas, policy.node_name) == 0) return false;
        const auto wanted = wanted_.find(kafka_topic_name(topic.name));
        return wants_all_ || (wanted != wanted_.end() && wanted->second.contains(partition.partition.value));
    }

    void measure(MeasuredTopic& topic, const KafkaCall::Task& done) {
        call_.send(DescribeTopicRequest{topic.name}, [this, &topic, done](const Reply& reply) {
            if (const auto* const response = std::get_if<TopicResponse>(&reply.body)) {
                for (const PartitionInfo& each : response->topic.partitions) {
                    if (is_reported(response->topic, each)) topic.sizes.emplace_back(each.partition, each.bytes);
                }
                call_.account(sizeof topic + topic.name.size() + topic.sizes.size() * sizeof topic.sizes[0]);
            } else if (reply.status().code != ErrorCode::unknown_topic) {
                error_ = topic_error(reply.status());
            }
            done();
        });
    }

    void respond() {
        std::erase_if(topics_, [](const MeasuredTopic& topic) { return topic.sizes.empty(); });
        call_.respond([this](KafkaWriter& out) {
            out.array("directories", std::span(&kLogDirectory, 1), [this](KafkaWriter& item, std::string_view path) {
                item.error(error_);
                item.text("path", path);
                item.array("topics", topics_, write_topic);
            });
        });
    }

    static void write_topic(KafkaWriter& out, const MeasuredTopic& topic) {
        out.text("name", kafka_topic_name(topic.name));
        out.array("partitions", topic.sizes, [](KafkaWriter& item, const auto& size) {
            item.number("index", size.first.value);
            item.count("bytes", size.second);
        });
    }

    KafkaCall& call_;
    bool wants_all_;
    std::map<std::string_view, std::set<std::int64_t>> wanted_;
    std::vector<MeasuredTopic> topics_;
    KafkaError error_ = KafkaError::none;
};

}  // namespace

void serve_describe_log_dirs(KafkaCall& call) { call.hold(LogDirsCall(call)).start(); }

}  // namespace sedge::gateway::kafka
