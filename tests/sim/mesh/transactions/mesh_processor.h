// Reads the input topic in a group, and commits each piece of its input in one transaction with its output.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tests/sim/mesh/transactions/transactional_producer.h"

namespace sedge::sim {

class MeshProcessor final : public TransactionalProducer {
  public:
    MeshProcessor(const std::string& name, Random random, ClientWorld& world, TransactionLedger& ledger)
        : TransactionalProducer(name, random, world, ledger, name, false) {}

  private:
    void prepare(std::uint64_t now_us) override;
    void on_prepared(std::uint64_t now_us, const Response& response) override;
    TransactionOffsets offsets() const override;
    void on_restart() override;
    void on_assignment(std::uint64_t now_us, const GroupHeartbeatResponse& assignment);

    std::uint64_t joins_ = 0;
    std::string member_;  // empty: it has to join
    std::uint64_t member_epoch_ = 0;
    // Each round is a heartbeat, a fetch at the offset that the heartbeat has told, and a transaction.
    std::optional<TransactionLedger::Input> to_fetch_;
    TransactionLedger::Input input_;
};

}  // namespace sedge::sim
