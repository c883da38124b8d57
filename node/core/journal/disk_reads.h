// Numbers the reads that the core asks of the disk, and routes each result to the part that started the read.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "node/core/base/effects.h"

namespace sedge::node {

class ReadOwner {
  public:
    virtual ~ReadOwner() = default;
    // Called once for each read. The topic or the role that the read was for may be gone by then.
    virtual void on_read(Now now, std::uint64_t read_id, ReadResult& result) = 0;
};

class DiskReads {
  public:
    explicit DiskReads(std::vector<ReadEffect>& effects) : effects_(effects) {}

    // Assigns the read's id, which is never 0, and returns it. `owner` must outlive the read.
    std::uint64_t start(ReadEffect read, ReadOwner& owner);
    // Ignores an unknown id.
    void on_read(Now now, std::uint64_t read_id, ReadResult& result);

  private:
    std::vector<ReadEffect>& effects_;
    std::map<std::uint64_t, ReadOwner*> owners_;  // by read id
    std::uint64_t last_id_ = 0;
};

}  // namespace sedge::node
