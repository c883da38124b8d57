// A link's connections to one Kafka cluster, and what they have learned of its brokers, topics and coordinators. Pure.
//
// If a connection fails while a call waits, the whole client has failed, and no further handler runs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/far_systems/kafka/broker_connection.h"

namespace sedge::gateway::link {

using BrokerId = std::int64_t;

struct FarTopic {
    struct Partition {
        BrokerId leader = -1;
        std::int64_t leader_epoch = -1;
    };

    KafkaError error = KafkaError::unknown_topic_or_partition;
    TopicId id{};  // from its name if the cluster has no ids
    bool has_id = false;
    std::vector<Partition> partitions{};
    std::uint64_t seen_ms = 0;
};

struct Coordinator {
    enum class Kind : std::uint8_t { group, transaction };  // by Kafka's numbers

    Kind kind = Kind::group;
    std::string key;
    auto operator<=>(const Coordinator&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 errs
};

inline constexpr std::string_view kFencedCause = "a transaction has timed out, or another runner has taken the ";

// The native error that tells the engine and the operator about this one. `subject` is such as "topic 't'".
Status far_status(KafkaError error, const std::string& subject);
inline std::string topic_subject(std::string_view name) { return "topic '" + std::string(name) + "'"; }

class KafkaClient {
  public:
    // A broker serves the requests of a connection one by one, so long polls have their own.
    enum class Lane : std::uint8_t { work, watch };
    struct CoordinatorCall {
        Coordinator coordinator;
        ApiKey key{};
        std::function<void(KafkaWriter&)> write;
        // Takes what it needs from a response, and returns its first error.
        std::function<KafkaError(const KafkaFields&)> read;
        std::function<void(KafkaError)> done;
    };

    KafkaClient(BrokerAccess& access, std::string first_endpoint)
        : access_(access), first_endpoint_(std::move(first_endpoint)) {}

    void poll(Moment& moment);
    std::uint64_t wall_ms() const { return access_.world.wall_ms(); }
    std::uint64_t now_ms() const { return now_ms_; }
    const std::optional<LinkStall>& failure() const { return failure_; }
    std::uint64_t bytes_moved();
    // Whether an idle connection has ended since the last call.
    bool take_lost_connection() { return std::exchange(reported_losses_, losses_) != losses_; }
    // Whether, since the last call, a fetch has begun on a connection that was opened after such an end. One that has
    // outlived the end proves that the cluster has kept running.
    bool take_reopened_source() { return std::exchange(has_reopened_source_, false); }
    std::uint64_t throttled_until_ms() const { return access_.throttled_until_ms; }

    // Reads the brokers and these topics; with nullopt all topics that the link pulls.
    void refresh(const std::optional<std::vector<std::string>>& names, std::function<void()> done);
    const std::string& cluster_id() const { return cluster_id_; }
    const std::map<std::string, FarTopic, std::less<>>& topics() const { return topics_; }
    // One with an error if the topic is not known.
    const FarTopic& topic(std::string_view name) const;
    // Of the first broker. 0 if it lacks the API.
    int version_of(ApiKey key) const;
    bool speaks(ApiKey key) const { return versions_.contains(key); }

    bool knows(BrokerId broker) const { return brokers_.contains(broker); }
    // A broker that is not known means the first one.
    void start(BrokerId broker, BrokerCall call, Lane lane = Lane::work);
    // Finds the coordinator, and repeats the call for a while if that is loading, moving or busy.
    void ask(CoordinatorCall call);

  private:
    struct Connection {
        Connection(BrokerAccess& access, const std::string& endpoint, std::uint64_t losses)
            : broker(access, endpoint), earlier_losses(losses) {}

        BrokerConnection broker;
        std::uint64_t earlier_losses;
    };
    struct Errand {
        CoordinatorCall call;
        std::uint64_t until_ms = 0, pause_ms = 0;
    };

    void call_at(const std::string& endpoint, Lane lane, BrokerCall call);
    void on_metadata(const KafkaFields& response, bool is_listing);
    void run(const std::shared_ptr<Errand>& errand);
    void conclude(const std::shared_ptr<Errand>& errand, KafkaError error);

    BrokerAccess& access_;
    const std::string first_endpoint_;
    std::map<std::pair<std::string, Lane>, Connection> connections_;
    std::uint64_t now_ms_ = 0;
    std::optional<LinkStall> failure_;
    // Of idle connections: all, those that the push knows of, and those before the pull's last check of its source.
    std::uint64_t losses_ = 0, reported_losses_ = 0, checked_losses_ = 0;
    bool has_reopened_source_ = false;

    std::string cluster_id_;
    std::map<ApiKey, int> versions_;
    std::map<BrokerId, std::string> brokers_;
    std::map<std::string, FarTopic, std::less<>> topics_;
    std::map<Coordinator, std::string> coordinators_;
    std::multimap<std::uint64_t, std::shared_ptr<Errand>> paused_;  // by when they go on
};

}  // namespace sedge::gateway::link
