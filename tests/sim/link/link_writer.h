// Writes records of every shape to one topic of a site, with or without transactions. It never repeats a batch, and
// does not care which are stored: the ledger reads that from the disks.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/link/linked_sites.h"

namespace sedge::sim {

class LinkWriter {
  public:
    struct Plan {
        std::string topic;
        std::uint32_t partitions = 1;  // that the topic may come to have
        bool needs_keys = false;
        bool has_transactions = false;
    };

    LinkWriter(Timeline& time, LinkedSites& world, Site& site, Plan plan);

    void stop() { is_stopping_ = true; }
    bool has_stopped() const { return has_stopped_; }

  private:
    void pause();
    void next();
    void write();
    void end_transaction();
    void on_transaction(const ResponseBody* response);
    Buffer make_batch(PartitionIndex partition);

    Timeline& time_;
    LinkedSites& world_;
    Site& site_;
    const Plan plan_;
    Random random_;
    const std::string name_;
    std::uint64_t written_ = 0;
    std::optional<TransactionResponse> producer_;
    std::map<PartitionIndex, std::uint32_t> sequences_;  // of the open transaction
    bool is_stopping_ = false, has_stopped_ = false;
};

}  // namespace sedge::sim
