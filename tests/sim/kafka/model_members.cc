#include "tests/sim/kafka/model_members.h"

#include <algorithm>
#include <array>

#include "node/gateway/kafka/apis/topic_lookup.h"
#include "tests/sim/kafka/model_producer.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr const char* kSharedGroup = "shared";

}  // namespace

void ModelMember::write_heartbeat(kafka::KafkaWriter& out) const {
    out.text("group", kSharedGroup);
    out.text("member", id_);
    out.number("epoch", epoch_);
    if (epoch_ < 0) return;
    if (epoch_ == 0 && is_static_) out.text("instance", caller_.name());
    if (epoch_ == 0) out.number("rebalance_ms", 300'000);
    if (epoch_ == 0 || topics_ != sent_topics_)
        out.array("names", topics_, [](kafka::KafkaWriter& item, const std::string& name) { item.text("name", name); });
    if (epoch_ != 0 && owned_ == sent_owned_) return;
    out.array("topics", owned_, [](kafka::KafkaWriter& topic, const PartitionId& id) {
        kafka::write_topic_id(topic, id.topic);
        topic.array("partitions", std::array{id.partition.value},
                    [](kafka::KafkaWriter& item, std::uint32_t index) { item.number("index", index); });
    });
}

void ModelMember::heartbeat() {
    const auto then = [this](kafka::KafkaError error, const kafka::KafkaFields& response) {
        if (error != kafka::KafkaError::none)
            violated("a heartbeat of " + id_ + " fails: " + std::string(response.text("message")));
        sent_topics_ = topics_;
        sent_owned_ = owned_;
        if (epoch_ >= 0) return take_assignment(response);
        epoch_ = 0;
        if (is_static_) id_ += "'";  // a new process
        caller_.think([this] { heartbeat(); });
    };
    caller_.call({KafkaCaller::Route::group, kafka::ApiKey::consumer_group_heartbeat, 1,
                  [this](kafka::KafkaWriter& out) { write_heartbeat(out); }, then});
}

void ModelMember::take_assignment(const kafka::KafkaFields& response) {
    require(response.number("epoch") >= std::max<std::int64_t>(epoch_, 1), "a member's epoch never falls");
    epoch_ = response.number("epoch");
    std::set<PartitionId> target;
    for (const kafka::KafkaFields& topic : response.items("assignment").at(0).items("topics")) {
        for (const kafka::KafkaFields& item : topic.items("partitions"))
            target.insert({kafka::read_topic_id(topic), {static_cast<std::uint32_t>(item.number("index"))}});
    }
    for (const PartitionId& id : target) {
        const std::string& reader = ledger_.readers.try_emplace(id, id_).first->second;
        if (reader != id_) violated(id_ + " gets a partition that " + reader + " still reads");
        owned_.insert(id);
    }
    if (owned_ != target && caller_.random().one_in(3)) {
        scene_.world.time.mark("partitions given up");
        keep_only(target);
    }
    caller_.think([this] { act(); });
}

void ModelMember::keep_only(const std::set<PartitionId>& kept) {
    std::erase_if(owned_, [&](const PartitionId& id) { return !kept.contains(id) && ledger_.readers.erase(id) != 0; });
}

void ModelMember::act() {
    Random& random = caller_.random();
    if (!scene_.has_faults) return heartbeat();
    if (random.one_in(12)) return leave();
    if (random.one_in(8) && topics_.erase("purged") == 0) topics_.insert("purged");
    const PartitionIndex index{static_cast<std::uint32_t>(random.below(ModelProducer::kPartitions))};
    owned_.contains({ledger_.topics.at("t"), index}) ? commit(index.value) : heartbeat();
}

void ModelMember::leave() {
    scene_.world.time.mark(is_static_ ? "static members paused" : "members left");
    keep_only({});
    epoch_ = is_static_ ? -2 : -1;
    heartbeat();
}

// It first reads the offset, which another member may have committed.
void ModelMember::commit(std::int64_t partition) {
    const auto write = [this, partition](kafka::KafkaWriter& out) {
        out.text("group", kSharedGroup);
        out.number("generation", epoch_);
        out.text("member", id_);
        write_partition(out, "t", partition,
                        [&](kafka::KafkaWriter& item) { item.number("offset", ledger_.committed.at(partition)); });
    };
    const auto then = [this](kafka::KafkaError error, const kafka::KafkaFields&) {
        require(error == kafka::KafkaError::none, "a member can commit a partition until it has given it up");
        heartbeat();
    };
    caller_.call(fetch_offsets(kSharedGroup, [this, partition, write, then](const auto& offsets) {
        std::int64_t& last = ledger_.committed[partition];
        require((offsets.contains(partition) ? offsets.at(partition) : 0) == last, "a reader finds the last commit");
        ++last;
        caller_.call({KafkaCaller::Route::group, kafka::ApiKey::offset_commit, 9, write, then});
    }));
}

bool ModelMember::is_settled() const {
    for (const auto& [name, topic] : ledger_.topics) {
        for (std::uint32_t index = 0; index < ModelProducer::kPartitions; ++index) {
            const PartitionId id{topic, {index}};
            if (topics_.contains(name) ? !ledger_.readers.contains(id) : owned_.contains(id)) return false;
        }
    }
    return !owned_.empty();
}

}  // namespace sedge::sim
