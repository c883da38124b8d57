// Appends one partition of a backup to the mesh, at the offsets that it had.
//
// Invariant: the mesh's log is a prefix of the copy. Each request names the offset at which the log has to end, so a
// repeated or late request stores nothing, and nothing is ever appended after another writer's record. That record is
// therefore the last one, and comparing the last record with the copy proves the invariant after any interruption.
#pragma once

#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/parallel_work.h"
#include "client/cli/backup/record_files.h"

namespace sedge::cli::backup {

class PartitionRestore {
  public:
    PartitionRestore(MeshCalls& mesh, const Directory& directory, const Manifest& manifest, PartitionPlace place);

    const PartitionAddress& address() const { return address_; }
    const PartitionCopy& copy() const { return copy_; }

    // Returns the offset up to which the mesh has the copy. topic_exists if it has other records instead.
    Result<Offset> locate();
    // Appends the rest. Small batches are merged up to `merged_bytes`.
    Status run(ParallelWork& work, std::size_t merged_bytes, std::uint32_t patience_ms);

  private:
    Status check_record_before(Offset end);
    // These advance `position_`, and fail with offset_out_of_range if the log does not end there.
    Status append_rest(ParallelWork& work, std::size_t merged_bytes);
    Status append_merged(std::vector<Buffer>& batches, std::size_t merged_bytes, ParallelWork& work);
    Status append(Buffer batch);
    Status skip_to(Offset to);
    Status purge_below_start();

    MeshCalls& mesh_;
    const Directory& directory_;
    const PartitionPlace place_;
    const PartitionAddress address_;
    const PartitionCopy& copy_;
    const bool holds_commands_;
    Offset position_;
};

}  // namespace sedge::cli::backup
