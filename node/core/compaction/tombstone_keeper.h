// Finds the tombstones that compaction must keep beyond their time: those that hide a value in another partition, such
// as one that their key had before the topic grew. Without them that value would be the key's last one again.
//
// Each replica checks the tombstones that a pass has left, by asking the leaders of those partitions. The result
// is not stored. Until a tombstone is checked, it stays.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "node/core/keys/key_lookups.h"
#include "node/core/log/retention/log_holds.h"
#include "node/core/requests/forwarding/request_router.h"
#include "schema/keys/key_order.h"

namespace sedge::node {

class TombstoneKeeper final : public Part,
                              public TombstoneHolds,
                              public PartListener,
                              private QueryListener,
                              private ReadOwner {
  public:
    TombstoneKeeper(const CoreContext& context, DiskReads& disk, Forwarder& forwarder, const RequestRouter& router,
                    KeyLookups& lookups);

    Kept kept_in(const Topic& topic, const Partition& partition) const override;
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return due_ms_; }

    void on_part(std::uint64_t correlation_id, const ResponseBody& response) override;
    void on_encoded_part(Send response) override;

  private:
    // A check is void once any of this has changed.
    struct Basis {
        std::uint16_t life = 0;
        std::uint64_t log = 0;
        std::uint32_t partitions = 0;
        std::string grown_from;
        bool operator==(const Basis&) const = default;
    };
    struct Log {
        Basis basis{};
        std::uint64_t begun_ms = 0;
        Offset checked_to{};
        std::vector<Offset> kept{};
        std::uint64_t retry_ms = 0;
    };
    struct Tombstone {
        Offset offset;
        Buffer key;
        KeySighting sighting;
    };
    // The check of one read. Only one runs at a time.
    struct Step {
        PartitionId partition;
        bool is_reading = true, has_failed = false;
        Offset end{};
        std::deque<Tombstone> unasked{};
        std::vector<PartitionIndex> others{};        // that are still to be asked about the first of those
        std::map<std::uint64_t, Tombstone> asked{};  // by correlation id
        std::map<std::uint64_t, std::uint64_t> correlation_ids{};  // by query
        std::vector<Offset> kept{};
    };

    static Basis basis_of(const Topic& topic, const Partition& partition);
    void begin_step(Now now);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    void ask_next(Now now, const Topic& topic, Step& step);
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void end_step(Now now);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    KeyLookups& lookups_;
    CommittedReads reads_;

    std::map<PartitionId, Log> logs_;
    std::optional<Step> step_;
    std::uint64_t next_id_ = 1;
    std::uint64_t due_ms_ = 0;
};

}  // namespace sedge::node
