// Retains the messages that links have copied with the retain flag into the topics of the rules. Pure.
//
// The engine reads a partition only as far as its last copy. How far it has come is a cursor of the retained messages'
// topic, as for a link, so each copy is retained once and in order however many nodes do this work.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "node/gateway/mqtt/store/retained_store.h"
#include "node/gateway/session/call_set.h"

namespace sedge::gateway::mqtt {

class CopiedRetained {
  public:
    using SyncTicket = std::uint64_t;

    CopiedRetained(EngineContext& context, MeshView& mesh, RetainedStore& retained)
        : context_(context), mesh_(mesh), retained_(retained), calls_(context.channel) {}

    // is_synced() holds once the copies that were stored before this call are retained, as far as their partitions
    // respond. Waiting tasks are woken then.
    SyncTicket request_sync() { return wanted_round_ = started_round_ + 1; }
    bool is_synced(SyncTicket ticket) const { return finished_round_ >= ticket; }

    void poll();

  private:
    // A partition with copies that may not be retained yet.
    struct Source {
        MappedTopic* topic = nullptr;
        TopicId id{};
        PartitionIndex partition{};
        Offset last_copy{};  // where its newest copied batch begins
    };
    struct Progress {
        Offset next{};
        std::uint64_t stored_ms = 0;  // when this engine last moved the cursor
    };
    enum class Step : std::uint8_t { find_cursor, sync, read };

    void begin_round();
    void on_copies(MappedTopic& topic, PartitionIndex partition, const Reply& reply);
    void work_on(const Source& source);
    void on_cursor(const Source& source, const Reply& reply);
    void on_records(const Source& source, const Reply& reply);
    // Adds the retained copies of the records from `next` on, and moves `next` behind those that it has looked at.
    void gather(const Source& source, const Reply& reply, Offset& next, BatchBuilder& changes);
    void store(const Source& source, Offset next, BatchBuilder& changes);
    void give_up(const Status& status);
    Progress& progress_of(const Source& source) { return progress_[{source.id, source.partition}]; }

    EngineContext& context_;
    MeshView& mesh_;
    RetainedStore& retained_;
    CallSet calls_;
    Retry retry_;
    std::map<PartitionId, Progress> progress_;
    std::deque<Source> sources_;  // of this round; the steps below are those of the first
    Step step_ = Step::find_cursor;
    OriginCursor cursor_;
    std::optional<LogTail::SyncTicket> sync_;
    std::uint64_t next_round_ms_ = 0;
    SyncTicket wanted_round_ = 0, started_round_ = 0, finished_round_ = 0;
};

}  // namespace sedge::gateway::mqtt
