#include "node/gateway/far_systems/kafka/kafka_catalogue.h"

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <utility>

#include "node/gateway/far_systems/kafka/fetched_batches.h"

namespace sedge::gateway::link {
namespace {

constexpr std::int64_t kTopicResource = 2;
// Kafka does not tell a partition's size to a reader. The engine only orders and groups its fetches by it.
constexpr std::uint64_t kGuessedRecordBytes = 100;

}  // namespace

TopicInfo KafkaCatalogue::info_of(const std::string& topic) const {
    const FarTopic& known = client_.topic(topic);
    TopicInfo info{topic, known.id, {}, {}};
    for (const FarTopic::Partition& each : known.partitions) {
        PartitionInfo& partition = info.partitions.emplace_back();
        partition.partition = {static_cast<std::uint32_t>(info.partitions.size() - 1)};
        partition.epoch = epoch_of_kafka(each.leader_epoch);
    }
    return info;
}

void KafkaCatalogue::on_metadata(std::uint64_t correlation_id, const MetadataRequest& request) {
    std::optional<std::vector<std::string>> names;
    if (!request.topics.empty()) names.emplace(request.topics.begin(), request.topics.end());
    client_.refresh(names, [this, correlation_id] {
        MetadataResponse response;
        for (const auto& [name, topic] : client_.topics()) {
            if (topic.error == KafkaError::none) response.topics.push_back(info_of(name));
        }
        answers_.respond(correlation_id, response);
    });
}

void KafkaCatalogue::on_describe(std::uint64_t correlation_id, std::string_view topic) {
    client_.refresh(std::vector{std::string(topic)}, [this, correlation_id, name = std::string(topic)] {
        const KafkaError error = client_.topic(name).error;
        if (error != KafkaError::none) return answers_.reject(correlation_id, far_status(error, topic_subject(name)));
        const auto description = std::make_shared<Description>(Description{correlation_id, info_of(name), 2});
        std::vector<std::uint32_t> all(description->info.partitions.size());
        std::iota(all.begin(), all.end(), 0U);
        for (const std::int64_t time_ms : {kEarliest, kLatest}) {
            find_offsets(name, all, time_ms, [this, description, time_ms](const Result<Offsets>& found) {
                if (!found.ok()) description->error = found.status();
                for (const auto& [index, offset] : found.ok() ? *found : Offsets()) {
                    PartitionInfo& partition = description->info.partitions[index];
                    (time_ms == kEarliest ? partition.start : partition.end) =
                        Offset{static_cast<std::uint64_t>(std::max<std::int64_t>(offset, 0))};
                }
                on_part_done(*description);
            });
        }
        if (client_.speaks(ApiKey::describe_configs)) read_cleanup(description);
    });
}

// A user who may not read the settings gets an ordinary target.
void KafkaCatalogue::read_cleanup(const std::shared_ptr<Description>& description) {
    constexpr std::string_view kPolicy = "cleanup.policy";
    ++description->unanswered;
    const auto write = [description, kPolicy](KafkaWriter& out) {
        out.array("resources", std::array{description->info.name}, [&](KafkaWriter& resource, const std::string& name) {
            resource.number("type", kTopicResource);
            resource.text("name", name);
            resource.array("keys", std::array{kPolicy},
                           [](KafkaWriter& key, std::string_view each) { key.text("key", each); });
        });
    };
    const auto on_response = [this, description, kPolicy](const KafkaFields& response) {
        for (const KafkaFields& resource : response.items("resources")) {
            for (const KafkaFields& each : resource.items("configs")) {
                const std::string_view policy = each.text("name") == kPolicy ? each.text("value") : "";
                if (policy.find("compact") != std::string_view::npos)
                    description->info.config = {
                        {"cleanup", policy.find("delete") == std::string_view::npos ? "compact" : "compact,delete"}};
            }
        }
        on_part_done(*description);
    };
    client_.start(-1, {ApiKey::describe_configs, write, on_response});
}

void KafkaCatalogue::on_part_done(Description& description) {
    if (--description.unanswered != 0) return;
    if (!description.error.ok()) return answers_.reject(description.correlation_id, description.error);
    for (PartitionInfo& each : description.info.partitions) {
        each.high_watermark = each.end = std::max(each.start, each.end);
        each.bytes = (each.end - each.start) * kGuessedRecordBytes;
    }
    answers_.respond(description.correlation_id, TopicResponse{description.info});
}

void KafkaCatalogue::on_list_offsets(std::uint64_t correlation_id, const ListOffsetsRequest& request) {
    const std::string topic(request.topic);
    const std::vector partitions{request.partition.value};
    const auto respond = [this, correlation_id](const Result<Offsets>& found) {
        if (!found.ok()) return answers_.reject(correlation_id, found.status());
        answers_.respond(
            correlation_id,
            ListOffsetsResponse{Offset{static_cast<std::uint64_t>(std::max<std::int64_t>(found->begin()->second, 0))}});
    };
    // The end is read first, so that a record which comes in between is not passed over.
    find_offsets(topic, partitions, kLatest,
                 [this, topic, partitions, respond, time_ms = request.timestamp_ms](const Result<Offsets>& end) {
                     if (!end.ok()) return respond(end);
                     find_offsets(topic, partitions, static_cast<std::int64_t>(time_ms),
                                  [respond, end](const Result<Offsets>& found) {
                                      respond(found.ok() && found->begin()->second < 0 ? end : found);
                                  });
                 });
}

void KafkaCatalogue::find_offsets(const std::string& topic, const std::vector<std::uint32_t>& partitions,
                                  std::int64_t time_ms, std::function<void(const Result<Offsets>&)> done,
                                  Isolation isolation) {
    struct Search {
        std::function<void(const Result<Offsets>&)> done;
        std::size_t unanswered = 0, wanted = 0;
        Offsets offsets{};
        KafkaError error = KafkaError::leader_not_available;
    };
    std::map<BrokerId, std::vector<std::uint32_t>> by_leader;
    const std::vector<FarTopic::Partition>& known = client_.topic(topic).partitions;
    for (const std::uint32_t index : partitions)
        by_leader[index < known.size() ? known[index].leader : -1].push_back(index);
    const auto search = std::make_shared<Search>(Search{std::move(done), by_leader.size(), partitions.size()});
    for (const auto& [leader, led] : by_leader) {
        const auto write = [topic, indexes = led, time_ms, isolation](KafkaWriter& out) {
            out.number("replica", -1);
            out.number("isolation", isolation == Isolation::committed ? 1 : 0);
            out.array("topics", std::array{topic}, [&](KafkaWriter& each, const std::string& name) {
                each.text("name", name);
                each.array("partitions", indexes, [&](KafkaWriter& partition, std::uint32_t index) {
                    partition.number("index", index);
                    partition.number("leader_epoch", -1);
                    partition.number("timestamp", time_ms);
                });
            });
        };
        const auto on_response = [this, search, topic, indexes = led](const KafkaFields& response) {
            for (const KafkaFields& each : response.items("topics")) {
                for (const KafkaFields& partition : each.items("partitions")) {
                    const auto index = static_cast<std::uint32_t>(partition.number("index"));
                    if (error_in(partition) != KafkaError::none) search->error = error_in(partition);
                    if (error_in(partition) == KafkaError::none && std::ranges::binary_search(indexes, index))
                        search->offsets[index] = partition.number("offset");
                }
            }
            if (--search->unanswered != 0) return;
            if (search->offsets.size() == search->wanted) return search->done(search->offsets);
            client_.refresh(std::vector{topic},
                            [search, topic] { search->done(far_status(search->error, topic_subject(topic))); });
        };
        client_.start(leader, {ApiKey::list_offsets, write, on_response});
    }
}

}  // namespace sedge::gateway::link
