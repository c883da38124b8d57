// Copies the new records of one partition from the mesh into a backup.
//
// Invariants:
//  - The copy continues only while the mesh still has the batch with which the copy ends, what compaction has left of
//    it, or no longer has that offset at all. A log that was truncated and has grown again therefore never mixes with
//    its former records.
//  - The copy does not continue once compaction has removed tombstones beyond its end. It would keep the values that
//    they deleted, and a restore would bring those back.
#pragma once

#include <functional>

#include "client/cli/backup/batches.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/parallel_work.h"
#include "client/cli/backup/record_files.h"
#include "client/cli/backup/report.h"

namespace sedge::cli::backup {

class PartitionBackup {
  public:
    // From the best to the worst; after the last four, the topic has to be looked at again.
    enum class Outcome : std::uint8_t {
        finished,
        failed,     // the report says why
        deleted,    // the topic is gone
        recreated,  // another topic has its name
        truncated,  // the log has lost records that the copy has
        compacted,  // the log has lost tombstones that the copy lacks
    };

    struct Surroundings {
        MeshCalls& mesh;
        const Directory& directory;
        ParallelWork& work;
        Report& report;
    };

    // `publish` gets the state of the copy whenever that is durable.
    PartitionBackup(const Surroundings& surroundings, PartitionAddress address, TopicId topic, PartitionPlace place,
                    PartitionCopy copy, std::function<void(const PartitionCopy&)> publish);

    // Copies at least what is committed when the call begins. `is_first`: no run has finished this topic yet.
    Outcome run(bool is_first);

  private:
    // These return nullopt if the work can go on.
    using Stop = std::optional<Outcome>;
    Stop copy_records();
    Stop fetch_more(Offset until);
    Stop on_error(const Reply& reply, Offset until);
    Stop store(const FetchedBatch& batch);
    Stop check_last_batch();
    Stop compare_last_offset(const FetchedBatch& batch);
    Stop fail(const Status& status);
    Stop fail_on_disk(const Status& status);
    void commit();

    const Surroundings with_;
    const PartitionAddress address_;
    const TopicId topic_;
    const PartitionPlace place_;
    PartitionCopy copy_;
    const std::function<void(const PartitionCopy&)> publish_;
    RecordWriter writer_;
    bool is_first_ = false;
    bool has_disk_failed_ = false;
};

}  // namespace sedge::cli::backup
