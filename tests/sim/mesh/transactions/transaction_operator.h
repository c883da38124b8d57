// Creates and compacts the transactions' topics, aborts some transactions, and in the end reads the groups' offsets.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/mesh/transactions/transaction_client.h"

namespace sedge::sim {

class TransactionOperator final : public TransactionClient {
  public:
    TransactionOperator(Random random, ClientWorld& world, TransactionLedger& ledger, std::vector<MeshTopic> topics)
        : TransactionClient("txn-operator", random, world, ledger), topics_(std::move(topics)) {}

    // Compares the offsets of these groups with the ledger, which must know every outcome by now.
    void check_groups(std::vector<std::string> groups);
    bool is_idle() const override { return groups_.empty(); }

  private:
    void ask(std::uint64_t now_us) override;
    void on_response(std::uint64_t now_us, const Response& response) override;
    void create(std::uint64_t now_us, const MeshTopic& topic);
    void check_group(const DescribeGroupResponse& group);

    const std::vector<MeshTopic> topics_;
    std::string to_abort_;
    std::vector<std::string> groups_;
};

}  // namespace sedge::sim
