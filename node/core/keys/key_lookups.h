// Serves get_key for one partition that this node leads: from the index of a compacted topic if that fits, and
// otherwise by a search.
//
// No response is stale. A lookup begins once this node has proved that it still leads, and covers every record that was
// committed then. It therefore waits for transactions that are open.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>

#include "node/core/keys/key_indexes.h"
#include "node/core/keys/key_search.h"
#include "node/core/keys/stray_keys.h"
#include "node/core/log/filtering/filtered_reads.h"
#include "schema/request.h"

namespace sedge::node {

class KeyLookups final : public Part, private ReadOwner {
  public:
    KeyLookups(const CoreContext& context, Responder& responder, DiskReads& disk, ReplicaManager& replicas,
               KeyIndexes& indexes, StrayKeys& strays);

    // Requires that the request names its partition. The response never leaves from within this call, unless it is an
    // error.
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const GetKeyRequest& request);
    // Continues the lookups that wait. Once in each loop iteration.
    void resume(Now now);
    std::uint64_t next_tick_ms() const override { return due_ms_; }
    bool is_idle() const { return running_.empty(); }

  private:
    struct Lookup {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        PartitionId partition;
        Buffer key;
        std::uint64_t from_ms = 0;
        Offset end{};                   // the high watermark when it began
        std::uint64_t deadline_ms = 0;  // of its wait for the index or a transaction; 0: not set yet
        LastRecord indexed{};           // while that record is read
        std::optional<KeySearch> search{};
        bool has_met_stray = false;
        std::uint64_t compaction = 0;  // when its search began
    };
    enum class Step : std::uint8_t { waits, has_left };

    Step advance(Now now, Lookup& lookup);
    Step advance_by_index(Now now, Lookup& lookup, const Topic& topic, Partition& partition);
    Step advance_by_search(Lookup& lookup, const Topic& topic, const Partition& partition);
    Step wait_for_end(Now now, Lookup& lookup, const Topic& topic, const Partition& partition);
    Step start_read(Lookup& lookup, ReadRecords read, Isolation isolation);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    Step take_indexed(Lookup& lookup, const std::vector<SharedBytes>& batches);
    void enqueue(Lookup lookup);
    Step respond(const Lookup& lookup, std::optional<KeyRecord> record);
    Step reject(const Lookup& lookup, Status status);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Responder& responder_;
    ReplicaManager& replicas_;
    KeyIndexes& indexes_;
    StrayKeys& strays_;
    FilteredReads reads_;

    std::list<Lookup> waiting_;
    std::map<std::uint64_t, Lookup> running_;  // by read id
    std::uint64_t due_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
