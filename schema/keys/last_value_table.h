// The last record of each key among those that a reader has met, for listing the keys of a topic.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/keys/key_order.h"
#include "schema/last_values.h"
#include "schema/record_batch.h"
#include "schema/record_origin.h"
#include "schema/response.h"

namespace sedge {

// A listing of a topic that is not compacted reads so many of each partition's newest offsets.
inline constexpr std::uint64_t kListedOffsets = 1'000'000;
// Compaction may have replaced a record by one behind the end at which a listing aimed, so it takes a newer end so
// often.
inline constexpr std::uint32_t kMaxEndsFollowed = 4;

// Requires that the record has a key.
KeyRecord key_record_of(PartitionIndex partition, Offset offset, const RecordView& record,
                        const std::optional<RecordOrigin>& origin);
// The results point into `record`.
RecordView view_of(const KeyRecord& record);
std::optional<RecordOrigin> origin_of(const KeyRecord& record);
KeySighting sighting_of(const KeyRecord& record);
// Of one key's records in two partitions; see is_later_sighting().
bool is_later_record(const PartitionHistory& counts, std::uint64_t own_mesh, const KeyRecord& one,
                     const KeyRecord& other);
// Takes the newest record of a key in one partition, and leaves the key's last one in `last`. `rivals` keeps those of
// the other partitions that further records could make the last, see last_sighting().
void keep_last_record(const PartitionHistory& counts, std::uint64_t own_mesh, KeyRecord record, KeyRecord& last,
                      std::vector<KeyRecord>& rivals);

PartitionHistory partition_counts_of(const TopicInfo& topic);
// True if the response shows that the topic's past is unknown, although `topic` named it. A listing must begin again.
bool correct_past(TopicInfo& topic, const GetKeyResponse& response);

class LastValueTable {
  public:
    using Records = std::map<std::string, KeyRecord, std::less<>>;

    LastValueTable(const TopicInfo& topic, std::uint64_t own_mesh);

    // Takes the records of each partition in their order.
    void add(KeyRecord record);
    // Forgets the key that sorts last, and returns it. Requires a record.
    std::string drop_last();

    // Includes the tombstones.
    const Records& records() const { return records_; }
    Records take() { return std::move(records_); }
    // About the memory that the records take.
    std::size_t bytes() const { return bytes_; }
    // A key with records in two partitions, of which one is stray or the earlier one has the later timestamp. The
    // reader should get it once, since the mesh then looks for stray keys, and pass the response to correct_past().
    const std::optional<Buffer>& unexplained_key() const { return unexplained_key_; }

  private:
    std::vector<KeyRecord> take_rivals(const std::string& key);

    PartitionHistory counts_;
    std::uint64_t own_mesh_;
    bool may_lose_tombstones_;
    std::optional<Buffer> unexplained_key_;
    Records records_;
    std::map<std::string, std::vector<KeyRecord>, std::less<>> rivals_;
    std::size_t bytes_ = 0;
};

}  // namespace sedge
