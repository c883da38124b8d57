// What a model of a Kafka cluster stores: partitions, transactions and offsets. It knows no protocol.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/kafka/codec/errors.h"
#include "schema/record_batch.h"
#include "tests/sim/far/far_bug.h"
#include "tests/sim/link/site.h"

namespace sedge::sim {

class KafkaLogs {
  public:
    using Error = gateway::kafka::KafkaError;
    using Place = std::pair<std::string, std::int64_t>;
    enum class Outcome : std::uint8_t { open, committed, aborted };
    struct Batch {
        BatchHeader header;  // a marker has no body
        Buffer body{};
        Outcome outcome = Outcome::committed;
        bool is_compacted_away = false;
    };
    struct Partition {
        std::int64_t leader = 0;
        std::uint32_t epoch = 0;
        std::vector<Batch> batches{};
        std::map<ProducerId, std::pair<std::uint32_t, std::uint32_t>> sequences{};  // the epoch, and the next one

        Offset end() const { return batches.empty() ? Offset{} : batches.back().header.end_offset(); }
        Offset stable_end() const;
    };
    struct Session {
        std::int64_t producer = 0, epoch = 0;
    };

    KafkaLogs(Timeline& time, FarBug bug) : time_(time), bug_(bug) {}

    void add_topic(const std::string& name, std::size_t partitions) { topics_[name].resize(partitions); }
    std::map<std::string, std::vector<Partition>, std::less<>>& topics() { return topics_; }
    Partition* find(const Place& place);

    // An empty name makes a producer without transactions.
    Error init(const std::string& name, std::uint64_t timeout_ms, Session& session);
    // Without a place it only begins the transaction.
    Error enlist(const std::string& name, const Session& session, const std::optional<Place>& place);
    Error append(const std::string& name, const Place& place, BatchHeader header, ByteView body);
    Error commit_offset(const std::string& name, const Session& session, const std::string& group,
                        std::string metadata);
    Error end(const std::string& name, const Session& session, bool commits);
    Error offset_of(const std::string& group, std::string& metadata);
    void forget_offsets() { offsets_.clear(); }
    bool has_open_transaction() const;

  private:
    struct Transaction {
        Session session;
        std::uint64_t timeout_ms = 0, number = 0;
        bool is_open = false, is_ending = false;
        std::set<Place> places{};
        std::map<std::string, std::string> offsets{};
    };

    Error check(const std::string& name, const Session& session);
    void begin_to_end(Transaction& transaction, bool commits);

    Timeline& time_;
    const FarBug bug_;
    std::map<std::string, std::vector<Partition>, std::less<>> topics_;
    std::map<std::string, Transaction> transactions_;
    std::map<std::string, std::string> offsets_;  // the metadata, by group
    std::int64_t next_producer_ = 0;
};

}  // namespace sedge::sim
