// The model of what links may do. It is given every committed batch of every mesh, straight from the nodes' disks, and
// checks each copied batch against the log that it came from:
//
//  - Each record equals its source, tells its first origin, and was committed there.
//  - The records of a source partition arrive in order, and once.
//  - No record returns to a mesh that it has been in.
//  - A record is passed over only if it is aborted, an echo, there already, superseded in a compacted topic, or dropped
//  at the source.
//    A dropped one is counted in the cursor, and nothing else is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "schema/batch/batch_assembly.h"
#include "tests/sim/link/site.h"

namespace sedge::sim {

class LinkLedger {
  public:
    using LogName = std::pair<std::string, PartitionId>;  // with the mesh's id

    explicit LinkLedger(Timeline& time) : time_(time) {}

    // Reads what the node has newly committed. Throws Violation.
    void observe(const std::string& mesh_id, MeshNode& node);
    // The only node of the mesh has come back without its newest writes.
    void on_rollback(const std::string& mesh_id, MeshNode& node);
    // For a test that stores copies of its own making.
    void ignore() { is_ignoring_ = true; }
    // No record of this mesh may be dropped before it is copied.
    void demand_all_of(const std::string& mesh_id) { holding_.insert(mesh_id); }

    // Empty if `target` has all that it should have of `source`; otherwise what it lacks.
    std::string lacking(const LogName& source, const LogName& target) const;
    std::uint64_t missed(const LogName& source, const LogName& target) const;
    // In all logs of a topic of that name.
    std::uint64_t records(const std::string& mesh_id, const std::string& topic) const;
    // These include uncommitted ones, which a leader has acknowledged if the producer did not ask for acks=all.
    std::uint64_t offsets(const std::string& mesh_id, const std::string& topic) const;
    // Of all logs.
    std::uint64_t batches() const { return batches_; }

  private:
    enum class Fate : std::uint8_t { committed, open, aborted, lost };
    struct Entry {
        Offset offset;
        Epoch epoch;
        std::uint64_t digest = 0;  // of the key, the value, the headers and the timestamp
        std::string key;
        std::string origin;            // mesh, topic, partition and offset
        std::set<std::string> meshes;  // that it has been in
        Fate fate = Fate::committed;
    };
    // How far one source is copied, as of the target's batch at `at`.
    struct Progress {
        Offset at;
        std::size_t entries = 0;
        std::uint64_t missed = 0;
    };
    struct Log {
        std::string topic;
        bool is_compacted = false;
        Offset start{}, end{};
        std::vector<Entry> entries{};
        std::map<std::pair<ProducerId, std::uint32_t>, std::vector<std::size_t>> transactions{};
        std::map<LogName, std::vector<Progress>> sources{};
        Offset appended{};  // the highest end of any replica
    };

    void add_original(const LogName& name, Log& log, const BatchHeader& header, ByteView batch);
    void add_copy(const LogName& name, Log& log, const BatchHeader& header, ByteView batch,
                  const BatchExtension& extension);
    static bool needs_copy(const Log& source, std::size_t index, const std::string& target_mesh);
    static bool has_copy_of(const Log& target, const Entry& entry);
    Progress progress(const LogName& source, const LogName& target) const;

    Timeline& time_;
    std::map<LogName, Log> logs_;
    std::set<std::string> holding_;
    std::uint64_t batches_ = 0;
    bool is_ignoring_ = false;
};

}  // namespace sedge::sim
