// Serves the engine's fetches from a Kafka cluster. Pure.
//
// A fetch that does not wait goes to its leaders at once. The long polls share one request for each broker, on a
// connection of its own. That request cannot take a further partition in, so it is short after any news, and grows
// longer while nothing happens.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/far_systems/kafka/kafka_catalogue.h"

namespace sedge::gateway::link {

class KafkaFetches {
  public:
    KafkaFetches(const FarContext& context, KafkaClient& client, KafkaCatalogue& catalogue, Answers& answers)
        : context_(context), client_(client), catalogue_(catalogue), answers_(answers) {}

    void on_fetch(std::uint64_t correlation_id, const FetchManyRequest& request);
    void poll(Moment& moment);

  private:
    struct Part {
        std::string topic;
        PartitionIndex partition{};
        Offset offset{};
        std::uint32_t max_bytes = 0;
        FetchedPart result{};
        Buffer batches{};
        bool has_news = false, has_response = false;
    };
    using Parts = std::vector<std::shared_ptr<Part>>;
    struct Wanted {
        std::uint64_t correlation_id = 0;
        std::optional<std::uint64_t> deadline_ms;  // of a long poll
        Parts parts{};
    };
    struct Watch {
        bool is_running = false;
        std::uint64_t wait_ms = 0;
    };

    // nullopt after it has given the part an error.
    std::optional<BrokerId> leader_of(Part& part);
    void start_watches();
    void ask(BrokerId leader, const Parts& parts, std::uint32_t max_bytes, std::uint64_t wait_ms);
    void take(const std::shared_ptr<Part>& part, const KafkaFields& fields, const TopicId& id);
    void fail(Part& part, KafkaError error);
    void respond(const Wanted& wanted);

    const FarContext& context_;
    KafkaClient& client_;
    KafkaCatalogue& catalogue_;
    Answers& answers_;
    std::list<Wanted> wanted_;
    std::map<BrokerId, Watch> watches_;
    std::map<std::string, std::uint64_t> refreshed_ms_;  // after an error, by topic
};

}  // namespace sedge::gateway::link
