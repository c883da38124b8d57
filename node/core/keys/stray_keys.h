// Notices that a topic's keys do not lie where its numbers of partitions put them, and sets its grown_from to
// "unknown". Gets, lists and watches then order a key's records by their timestamps (schema/keys/key_order.h).
//
// A stray key has one of three causes: a writer with another partitioner, a growth that release 0.2 did not note, or a
// link's source with another past. Writes, gets and indexes report the keys that they meet. This part also reads the
// oldest records of a topic that has grown, since a forgotten number of partitions shows there.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/log/transactions/committed_reads.h"
#include "node/core/topics/topic_manager.h"

namespace sedge::node {

class StrayKeys final : public Part, private ReadOwner {
  public:
    StrayKeys(const CoreContext& context, DiskReads& disk, Cluster& cluster, TopicManager& topics);

    // The key is stray by this node's description of the topic, which may be out of date. `is_copy`: a link has
    // brought its record.
    void on_stray(Now now, const PartitionId& partition, ByteView key, bool is_copy);
    // A link's source has begun again, perhaps with fewer partitions than before.
    void on_new_source(TopicId topic);

    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    struct Suspicion {
        std::optional<Buffer> key;  // absent: it needs no key to confirm it
        PartitionIndex partition;
        std::uint64_t due_ms = 0;
        std::shared_ptr<bool> is_question_void{};
    };

    void suspect(TopicId topic, Suspicion suspicion);
    void ask_voters(Now now, const Topic& topic, Suspicion& suspicion);
    void judge(Now now, TopicId topic, const RegisterValue& newest);
    void queue_samples();
    void read_sample(Now now);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Cluster& cluster_;
    TopicManager& topics_;
    CommittedReads reads_;

    std::map<TopicId, Suspicion> suspicions_;
    std::uint64_t catalogue_changes_ = 0;
    std::map<TopicId, std::uint32_t> sampled_;  // with the number of partitions at that time
    std::deque<PartitionId> unread_, postponed_;
    std::optional<PartitionId> reading_;
    std::uint64_t resume_ms_ = 0;  // of the postponed ones
};

}  // namespace sedge::node
