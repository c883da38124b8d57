// Two Kafka brokers, "k1:9092" and "k2:9092", as far as a link can tell. Each serves a connection's requests one by
// one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/gateway/kafka/codec/reader.h"
#include "node/gateway/kafka/codec/writer.h"
#include "tests/sim/far/far_net.h"
#include "tests/sim/far/kafka_logs.h"

namespace sedge::sim {

class KafkaModel {
  public:
    struct Terms {
        bool has_transactions = true;
        bool is_old = false;  // without flexible versions where a link can do so, and without the ids of topics
        std::size_t max_batch_bytes = SIZE_MAX;
    };

    KafkaModel(Timeline& time, FarBug bug, const Terms& terms)
        : time_(time), bug_(bug), terms_(terms), logs_(time, bug) {}

    void accept(const std::shared_ptr<FarPeer>& peer);
    KafkaLogs& logs() { return logs_; }
    // Moves the coordinators and some leaders. Returns the endpoint that has lost the coordinators.
    std::string move_leaders();

  private:
    using Fields = gateway::kafka::KafkaFields;
    using Writer = gateway::kafka::KafkaWriter;
    using Error = KafkaLogs::Error;
    struct Client {
        std::shared_ptr<FarPeer> peer;
        std::int64_t broker = 0;
        Buffer input{};
        std::uint64_t waiting_since_us = 0;  // 0: no request is held back
        std::uint64_t throttle_ms = 0;       // it reads nothing for so long after this response
    };

    void serve(const std::shared_ptr<Client>& client);
    bool has_records_for(const Fields& request, std::int64_t broker);
    void respond(const Client& client, std::int64_t key, const Fields& request, Writer& out);
    void list_versions(Writer& out) const;
    void describe(const Fields& request, Writer& out);
    void produce(std::int64_t broker, const Fields& request, Writer& out);
    void fetch(std::int64_t broker, const Fields& request, Writer& out);
    void list_offsets(std::int64_t broker, const Fields& request, Writer& out);
    void coordinate(std::int64_t broker, std::int64_t key, const Fields& request, Writer& out);
    Error leader_error(const KafkaLogs::Place& place, std::int64_t broker);

    Timeline& time_;
    const FarBug bug_;
    const Terms terms_;
    KafkaLogs logs_;
    std::int64_t coordinator_ = 0;
};

}  // namespace sedge::sim
