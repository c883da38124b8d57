// Makes each key's winner the last record, in the compacted topics that are linked both ways (docs/design/keys.md).
//
// Every replica follows the winners, and keeps compaction away from those that are unsettled. The leader stores them
// again. Links copy such a repeat like any record, so a mesh that has missed a conflict ends with the winner too.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/core/keys/key_indexes.h"
#include "node/core/log/log_appender.h"

namespace sedge::node {

class KeySettler final : public Part, public TopicListener, private ReadOwner {
  public:
    KeySettler(const CoreContext& context, DiskReads& disk, LogAppender& appender, ReplicaManager& replicas,
               KeyIndexes& indexes);

    // Looks for new records, at most every few milliseconds. Once in each loop iteration.
    void resume(Now now);
    std::uint64_t next_tick_ms() const override { return due_ms_; }

    void on_topic_created(Now now, Topic& topic) override;
    void on_topic_altered(Now now, Topic& topic, const TopicDescription& next) override;
    void on_topic_deleted(Topic& topic) override;
    void add_metrics(std::vector<Metric>& out) const;

  private:
    struct Log {
        std::uint64_t read_id = 0;  // 0: no read is running
        Offset read_from{};
        // The last repeats end here. No further ones are stored until the index has seen them.
        Offset repeated_to{};
        Epoch epoch{};
        Offset counted_to{};  // overridden writes below it are counted, here or before the last start
        Offset copies_to{};   // once the index is here, the winners from other meshes are repeated
    };
    struct Tally {
        std::uint64_t overridden = 0, repeats = 0;
    };

    void list_logs();
    // Null unless this node leads the partition, and can store repeats now.
    KeyIndex* index_to_settle(Now now, const Topic& topic, Partition& partition, const Log& log);
    void look_at(Now now, Topic& topic, Partition& partition, Log& log);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    // `batches` begin with the one that holds `log.read_from`.
    void repeat_winners(Now now, Topic& topic, Partition& partition, Log& log, const std::vector<SharedBytes>& batches);
    void give_up(const Topic& topic, Winners& winners, Offset offset, const char* reason);

    Catalogue& catalogue_;
    const Lifecycle& lifecycle_;
    std::vector<Remark>& remarks_;
    DiskReads& disk_;
    LogAppender& appender_;
    ReplicaManager& replicas_;
    KeyIndexes& indexes_;

    std::map<PartitionId, Log> logs_;
    std::map<std::uint64_t, PartitionId> running_;  // by read id
    std::map<std::string, Tally> tallies_;          // by topic
    bool must_list_ = true, has_listed_ = false;
    std::uint64_t next_look_ms_ = 0;
    std::uint64_t due_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
