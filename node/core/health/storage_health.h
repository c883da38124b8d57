// Decides which of the journal's problems still hold.
//
// The journal reports damage when it meets it and never learns that it was repaired, expired or deleted. So the first
// report about a partition makes the scrubber read that whole log, and the report is dropped once the log is known to
// be intact. Reports about whole files are dropped once every log of the node is.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/core/replication/node_context.h"
#include "node/core/replication/repair/scrubber.h"
#include "schema/response.h"

namespace sedge::node {

class StorageHealth {
  public:
    StorageHealth(Catalogue& catalogue, NodeContext& node, Scrubber& scrubber)
        : catalogue_(catalogue), node_(node), scrubber_(scrubber) {}

    // Replaces the journal's list.
    void on_journal_problems(std::vector<HealthProblem> problems);
    // The startup could not replay all entries of the journal; `problem` says so.
    void on_missing_entries(HealthProblem problem);
    // Records below `to` failed verification.
    void on_damage(const Partition& partition, Offset to);
    void forget(TopicId topic);

    // True while reports about whole files, or logs with more damage than can be listed, wait for check_files().
    bool has_file_problems() const { return has_file_problems_ || !overflowed_.empty(); }
    // Drops those reports if all that they may concern has been verified or copied again.
    void check_files();
    void add_problems(std::vector<HealthProblem>& all) const;

  private:
    void verify_once(const Partition& partition);
    void verify_replicated_logs();
    bool still_holds(const HealthProblem& problem) const;
    bool may_be_damaged(const Partition& partition) const;
    void add_replica_problems(std::vector<HealthProblem>& all) const;

    Catalogue& catalogue_;
    NodeContext& node_;
    Scrubber& scrubber_;
    std::vector<HealthProblem> journal_problems_;
    std::vector<HealthProblem> startup_problems_;
    // The partitions that have been verified because of damage, with the end of the last damage found.
    std::map<PartitionId, Offset> damaged_to_;
    std::set<PartitionId> overflowed_;  // to be verified again once their listed damage is repaired
    std::set<std::pair<std::string, std::string>> file_problems_;  // kind and subject of all that were reported
    bool has_file_problems_ = false;
};

}  // namespace sedge::node
