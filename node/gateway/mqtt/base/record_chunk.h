// The decoded records of one fetch. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/message.h"
#include "node/gateway/session/read/partition_fetcher.h"

namespace sedge::gateway::mqtt {

struct ChunkRecord {
    Offset offset{};
    Epoch epoch{};
    MqttMessage message;
    bool is_copy = false;      // a link has brought it
    std::uint64_t owner = 0;   // see BatchExtension::owner
    std::uint64_t origin = 0;  // of a copy: a hash of the partition that had it first
};

// Holds all committed records from begin() up to end(), and the memory to which they refer.
class RecordChunk {
  public:
    RecordChunk(RecordChunk&&) noexcept = default;
    RecordChunk& operator=(RecordChunk&&) noexcept = default;

    // For a PartitionFetcher.
    static FetchRequest request(std::string_view topic, PartitionIndex partition, std::uint32_t max_wait_ms);
    // Of a gap or of records. It leaves out the rest of a response that expands to too many records or bytes. With
    // `needed_text` it leaves out the records of batches that do not contain that.
    explicit RecordChunk(FetchEvent& event, std::string_view needed_text = {});

    Offset begin() const { return begin_; }
    Offset end() const { return end_; }
    bool is_gap() const { return is_gap_; }
    // Some offset has no record, as after compaction or a transaction.
    bool has_holes() const { return records_.size() + left_out_ < end_ - begin_; }
    ReadPosition end_position() const { return {end_, last_epoch_}; }
    // Of its last batch; 0 if it has none.
    Epoch last_epoch() const { return last_epoch_; }
    std::size_t size_bytes() const { return bytes_; }
    std::span<const ChunkRecord> records() const { return records_; }
    // Those at `offset` and behind it.
    std::span<const ChunkRecord> records_from(Offset offset) const;

    // Gives each record the topic that `name_of(record)` returns, unless that is empty. Removes those for which it
    // returns nothing, and returns their number.
    template <class NameOf>
    std::size_t rename(NameOf name_of) {
        for (ChunkRecord& each : records_) {
            std::optional<std::string> name = name_of(each);
            if (!name) each.message.topic = {};
            if (!name || name->empty()) continue;
            bytes_ += name->size() + sizeof name;
            each.message.topic = names_.emplace_back(std::move(*name));
        }
        return std::erase_if(records_, [](const ChunkRecord& each) { return each.message.topic.empty(); });
    }
    // Appends the records from `offset` on whose topics match the filter, in no order. Returns false if the search
    // would cost more than reading all records. Many sessions pass over the same chunk, so it is indexed.
    bool find(std::string_view filter, Offset offset, std::vector<const ChunkRecord*>& found) const;

  private:
    bool is_full() const;
    void add_batch(const BatchHeader& header, ByteView batch, std::string_view needed_text);

    Offset begin_;
    Offset end_;
    Epoch last_epoch_{};
    std::uint64_t left_out_ = 0;
    bool is_gap_ = false;
    std::size_t bytes_ = sizeof(RecordChunk);
    std::vector<ChunkRecord> records_;
    std::vector<SharedBytes> memory_;
    std::list<std::string> names_;
    mutable std::vector<const ChunkRecord*> by_topic_;  // built by the first find()
};

}  // namespace sedge::gateway::mqtt
