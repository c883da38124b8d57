// Fills a partition as `sedge restore` does: batches with `at_offset` and gaps with skip_offsets, each repeated at any
// node until the log has it, and without a producer id. It is the partition's only writer, so it knows what each offset
// has to hold, and checks that by reading back.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/mesh/mesh_clients.h"

namespace sedge::sim {

class MeshRestorer : public MeshClient {
  public:
    // `omits_at_offset`: the planted bug of a leader that ignores the field.
    MeshRestorer(std::string name, Random random, ClientWorld& world, MeshTopic topic, std::uint32_t partition,
                 bool omits_at_offset);
    bool is_idle() const override { return true; }

  private:
    struct Step {
        std::uint64_t from = 0, to = 0;
        bool is_gap = false;
    };
    enum class Next : std::uint8_t { append, locate, read_back };

    void ask(std::uint64_t now_us) override;
    void on_response(std::uint64_t now_us, const Response& response) override;
    void append(std::uint64_t now_us);
    void on_error(const ErrorResponse& error);
    void on_located(std::uint64_t end);
    void on_stored();
    void check_read(const FetchResponse& fetched) const;
    std::uint64_t stored_end() const { return stored_.empty() ? 0 : stored_.back().to; }
    std::string value_at(std::uint64_t offset) const { return name_ + "@" + std::to_string(offset); }

    const MeshTopic topic_;
    const bool omits_at_offset_;
    PartitionId partition_;
    std::vector<Step> stored_;
    Step open_;  // empty if no step is under way
    Next next_ = Next::append;
    Step read_;  // of the fetch under way; `from` is the requested offset
};

}  // namespace sedge::sim
