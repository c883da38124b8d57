// Reads one of the engine's own compacted topics from its start, and then follows it. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "node/gateway/mqtt/base/mesh_view.h"
#include "node/gateway/mqtt/base/record_chunk.h"

namespace sedge::gateway::mqtt {

class LogTail {
  public:
    using OnRecord = std::function<void(const RecordView&)>;
    using SyncTicket = std::uint64_t;

    // It reads once the topic exists, and does not create it.
    LogTail(EngineContext& context, MappedTopic& topic, OnRecord on_record);

    // The position when the tail last stood at the log's stable end. Compaction may have replaced a record by a later
    // one, so only here has the reader seen every key that lies before.
    std::uint64_t confirmed_position() const { return confirmed_position_; }
    // Within OnRecord, that record's offset.
    std::uint64_t position() const { return position_; }
    // Whether it has ever reached the end. Waiting tasks are woken then.
    bool is_loaded() const { return is_loaded_; }
    // Since when it has been in touch with the log's leader; nothing if it is not now.
    std::optional<std::uint64_t> in_touch_since_ms() const;
    // It has read all that was acknowledged before this time; nothing at first. An open transaction holds it back.
    std::optional<std::uint64_t> complete_at_ms() const { return complete_at_ms_; }

    // is_synced() holds once the tail has read all that was acknowledged before this call, and all transactions that
    // were open then. Waiting tasks are woken then.
    SyncTicket request_sync() { return wanted_sync_ = started_sync_ + 1; }
    bool is_synced(SyncTicket ticket) const { return finished_sync_ >= ticket; }

    void poll();

  private:
    struct End {
        std::uint64_t offset = 0;
        std::uint64_t at_ms = 0;
    };

    void on_fetched(const Reply& reply, std::uint64_t asked_ms);
    void on_end(End end);
    bool is_same_log(const FetchResponse& response);
    void poll_sync();

    EngineContext& context_;
    MappedTopic& topic_;
    const OnRecord on_record_;
    RequestChannel::Call fetch_call_;
    RequestChannel::Call sync_call_;
    Retry fetch_retry_;
    Retry sync_retry_;
    std::uint64_t position_ = 0;
    std::uint64_t confirmed_position_ = 0;
    std::uint64_t tag_ = 0;
    std::uint64_t horizon_ = 0;
    bool is_loaded_ = false;
    std::optional<std::uint64_t> first_touch_ms_;
    std::uint64_t last_touch_ms_ = 0;
    std::uint64_t lost_at_ms_ = kNeverMs;
    std::optional<std::uint64_t> complete_at_ms_;
    std::optional<End> unreached_end_;
    SyncTicket wanted_sync_ = 0;
    SyncTicket started_sync_ = 0;
    SyncTicket finished_sync_ = 0;
    std::optional<std::uint64_t> sync_end_;
};

}  // namespace sedge::gateway::mqtt
