// Proposes changes of a partition's register. The register decides who leads and who is in sync; a node only proposes,
// and acts on what it knows to be chosen. A partition has one proposal under way at most; see Candidacy.
#pragma once

#include <functional>
#include <optional>

#include "node/core/cluster/cluster.h"
#include "node/core/log/catalogue.h"
#include "node/core/replication/election/election_pacer.h"

namespace sedge::node {

class ProposalListener {
  public:
    virtual ~ProposalListener() = default;
    // `value`: what the proposal chose or found. Empty if the partition has never had a leader.
    virtual void on_proposal_finished(Now now, Partition& partition, const RegisterValue& value) = 0;
};

class PartitionProposer {
  public:
    // Maps the current value to the next one, or declines with nullopt. It may be called several times.
    using Change = std::function<std::optional<PartitionRegister>(const std::optional<PartitionRegister>&)>;

    PartitionProposer(const BrokerOptions& options, Catalogue& catalogue, Cluster& cluster, ProposalListener& listener)
        : options_(options),
          catalogue_(catalogue),
          cluster_(cluster),
          listener_(listener),
          pacer_(options.min_concurrent_elections) {}

    // Ask before any proposal that thousands of partitions may need at once. After false, the partition is reviewed
    // again when its turn has come.
    bool admit(const Partition& partition) { return pacer_.admit(partition.id); }
    ElectionPacer& pacer() { return pacer_; }
    const ElectionPacer& pacer() const { return pacer_; }

    void propose(Now now, Partition& partition, Change change);
    // Learns the value from a majority of the voters.
    void read(Now now, Partition& partition);
    // Gives up this incarnation's leadership in `epoch` for good.
    void resign(Now now, Partition& partition, Epoch epoch);

  private:
    const BrokerOptions& options_;
    Catalogue& catalogue_;
    Cluster& cluster_;
    ProposalListener& listener_;
    ElectionPacer pacer_;
};

// The longest time-out towards any other member of the ISR.
std::uint64_t isr_timeout_ms(const Cluster& cluster, const PartitionRegister& chosen, std::uint64_t at_least_ms,
                             RoundTrips count);

// nullopt for an empty or invalid value.
std::optional<PartitionRegister> partition_register_in(const RegisterValue& value);

}  // namespace sedge::node
