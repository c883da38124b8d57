// Consumers of Kafka's protocol of KIP-848 in one group. They change their subscriptions, give partitions up late,
// leave, pause and return, and send only the fields that have changed.
//
// Their sessions outlast the faults. So no partition may have two readers, and no heartbeat or commit may fail.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/kafka/kafka_caller.h"

namespace sedge::sim {

// What the members know together.
struct MemberLedger {
    std::map<std::string, TopicId> topics;
    std::map<PartitionId, std::string> readers;
    std::map<std::int64_t, std::int64_t> committed;  // in the topic "t"
};

class ModelMember {
  public:
    ModelMember(KafkaScene& scene, MemberLedger& ledger, const std::string& name, bool is_static)
        : scene_(scene), ledger_(ledger), caller_(scene, name), is_static_(is_static), id_(name) {}

    void heartbeat();
    // True if it reads something, only of its subscribed topics, and all their partitions have a reader.
    bool is_settled() const;
    std::string state() const { return caller_.state(); }

  private:
    void write_heartbeat(kafka::KafkaWriter& out) const;
    void take_assignment(const kafka::KafkaFields& response);
    void keep_only(const std::set<PartitionId>& kept);
    void act();
    void leave();
    void commit(std::int64_t partition);

    KafkaScene& scene_;
    MemberLedger& ledger_;
    KafkaCaller caller_;
    const bool is_static_;
    std::string id_;
    std::int64_t epoch_ = 0;
    std::set<std::string> topics_{"t"}, sent_topics_;
    std::set<PartitionId> owned_, sent_owned_;
};

}  // namespace sedge::sim
