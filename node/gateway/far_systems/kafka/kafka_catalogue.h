// Responds to the engine's questions about the topics that a link pulls from Kafka. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/gateway/far_systems/base/translator.h"
#include "node/gateway/far_systems/kafka/kafka_client.h"

namespace sedge::gateway::link {

class KafkaCatalogue {
  public:
    // Kafka's stand-ins for a time.
    static constexpr std::int64_t kEarliest = -2, kLatest = -1;
    // By partition; -1 for a time behind the last record.
    using Offsets = std::map<std::uint32_t, std::int64_t>;

    KafkaCatalogue(KafkaClient& client, Answers& answers) : client_(client), answers_(answers) {}

    void on_metadata(std::uint64_t correlation_id, const MetadataRequest& request);
    void on_describe(std::uint64_t correlation_id, std::string_view topic);
    void on_list_offsets(std::uint64_t correlation_id, const ListOffsetsRequest& request);

    // `partitions` is not empty. `done` never runs from within this call.
    void find_offsets(const std::string& topic, const std::vector<std::uint32_t>& partitions, std::int64_t time_ms,
                      std::function<void(const Result<Offsets>&)> done, Isolation isolation = Isolation::committed);

  private:
    struct Description {
        std::uint64_t correlation_id = 0;
        TopicInfo info;
        int unanswered = 0;
        Status error{};
    };

    TopicInfo info_of(const std::string& topic) const;
    void read_cleanup(const std::shared_ptr<Description>& description);
    void on_part_done(Description& description);

    KafkaClient& client_;
    Answers& answers_;
};

}  // namespace sedge::gateway::link
