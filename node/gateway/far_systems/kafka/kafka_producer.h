// One producer session of a link at a Kafka cluster: its id, its sequences, and the requests of its transactions. Pure.
//
// Opening it fences the link's earlier sessions, and ends their transaction. Destroying it makes no request, and none
// of its handlers runs afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/far_systems/kafka/kafka_client.h"
#include "node/gateway/far_systems/kafka/kafka_parcel.h"

namespace sedge::gateway::link {

using FarPartition = std::pair<std::string, PartitionIndex>;

class KafkaProducer {
  public:
    using Done = std::function<void(const Status&)>;
    // The parcel outlives the session, or the batch's outcome.
    struct Shipment {
        const KafkaParcel* parcel = nullptr;
        const TargetBatch* batch = nullptr;
    };
    // `faulty`: the indexes of the records that the broker names.
    using OnShipped =
        std::function<void(const Shipment&, KafkaError, std::int64_t offset, const std::vector<std::int64_t>& faulty)>;

    // Without a transactional id it is only idempotent, as far as the cluster allows that.
    KafkaProducer(KafkaClient& client, std::string transactional_id)
        : client_(client), transactional_id_(std::move(transactional_id)) {}

    // Goes on without transactions if the cluster says that it has none.
    void sign_on(std::uint64_t timeout_ms, Done done);
    bool is_transactional() const { return !transactional_id_.empty(); }

    // Each of these needs a transactional session.
    void add_partitions(const std::set<FarPartition>& partitions,
                        std::function<void(const Status&, const std::string& topic)> done);
    void add_group(const std::string& group, Done done);
    // The book is the metadata of the group's offset for partition 0 of the piece's target.
    void commit_book(const std::string& group, const FarPiece& piece, Done done);
    void commit(Done done);

    // Requires that the client knows the partitions' leaders. `on_shipped` gets one call for each shipment.
    void ship(const std::vector<Shipment>& shipments, std::size_t max_request_bytes, const OnShipped& on_shipped);
    // A target that was made anew no longer knows this producer, so the next batch of each partition goes alone.
    void doubt_sequences() { sequenced_.clear(); }

  private:
    using Load = std::map<std::string, std::map<PartitionIndex, Shipment>>;  // of one request

    template <class Handler>
    auto while_alive(Handler handler) {
        return [alive = std::weak_ptr(life_), handler = std::move(handler)](const auto&... arguments) {
            if (!alive.expired()) handler(arguments...);
        };
    }
    void open_plain(Done done);
    // Writes the fields with which the transaction coordinator's requests begin.
    std::function<void(KafkaWriter&)> identity() const;
    // True if the shipment waits for the outcome of the one before it.
    bool holds_back(const Shipment& shipment);
    void release(BrokerId leader, const FarPartition& partition, const OnShipped& on_shipped);
    void send(BrokerId leader, const Load& load, const OnShipped& on_shipped);
    Coordinator own_coordinator() const { return {Coordinator::Kind::transaction, transactional_id_}; }
    std::string subject() const { return "transactional id '" + transactional_id_ + "'"; }

    KafkaClient& client_;
    std::string transactional_id_;
    std::int64_t id_ = -1, epoch_ = -1;
    std::map<FarPartition, std::uint32_t> sequences_;
    std::set<FarPartition> sequenced_;                    // their leaders check this session's sequences
    std::map<FarPartition, std::vector<Shipment>> held_;  // of the others, behind a batch in flight
    const std::shared_ptr<const bool> life_ = std::make_shared<const bool>();
};

// The first error among the partitions of the response's topics, and that topic.
std::pair<KafkaError, std::string> first_partition_error(const KafkaFields& response);

}  // namespace sedge::gateway::link
