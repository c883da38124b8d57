#include "client/partitioner.h"

#include <string>
#include <unordered_map>

#include "schema/topics/partitioner.h"

namespace sedge {
namespace {

// A topic's own count of what had no key.
class Turns {
  public:
    explicit Turns(std::uint32_t first) : first_(first) {}
    std::uint32_t& of(std::string_view topic) {
        if (last_ == nullptr || last_->first != topic) last_ = &*turns_.try_emplace(std::string(topic), first_).first;
        return last_->second;
    }

  private:
    const std::uint32_t first_;
    std::unordered_map<std::string, std::uint32_t> turns_;
    std::pair<const std::string, std::uint32_t>* last_ = nullptr;  // elements of an unordered_map stay where they are
};

class KeyHashPartitioner final : public Partitioner {
  public:
    explicit KeyHashPartitioner(std::uint32_t first) : turns_(first) {}
    PartitionIndex choose(std::string_view topic, std::optional<ByteView> key, std::uint32_t partitions) override {
        if (key) return partition_of_key(*key, partitions);
        auto& turn = turns_.of(topic);
        turn %= partitions;
        return PartitionIndex{turn};
    }
    void batch_closed(std::string_view topic, PartitionIndex partition) override {
        // Batches of keyed records close too; only the one that records without a key go to moves them on.
        auto& turn = turns_.of(topic);
        if (turn == partition.value) ++turn;
    }

  private:
    Turns turns_;
};

class RoundRobinPartitioner final : public Partitioner {
  public:
    explicit RoundRobinPartitioner(std::uint32_t first) : turns_(first) {}
    PartitionIndex choose(std::string_view topic, std::optional<ByteView> key, std::uint32_t partitions) override {
        if (key) return partition_of_key(*key, partitions);
        auto& turn = turns_.of(topic);
        turn %= partitions;
        return PartitionIndex{turn++};
    }

  private:
    Turns turns_;
};

}  // namespace

std::unique_ptr<Partitioner> make_key_hash_partitioner(std::uint32_t first) { return std::make_unique<KeyHashPartitioner>(first); }
std::unique_ptr<Partitioner> make_round_robin_partitioner() { return make_round_robin_partitioner_from(0); }
std::unique_ptr<Partitioner> make_round_robin_partitioner_from(std::uint32_t first) { return std::make_unique<RoundRobinPartitioner>(first); }

}  // namespace sedge
