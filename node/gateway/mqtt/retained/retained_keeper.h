// Writes the copies that retained records lack, and the checkpoints, while this node is the keeper. At any node it
// writes the readings of MessageAges. Pure.
//
// All stay true however late they are stored, so the times here only save writes.
#pragma once

#include <map>

#include "node/gateway/mqtt/retained/retained_logs.h"

namespace sedge::gateway::mqtt {

class RetainedKeeper {
  public:
    RetainedKeeper(EngineContext& context, MeshView& mesh, RetainedStore& store, RetainedLogs& logs)
        : context_(context), mesh_(mesh), store_(store), logs_(logs), call_(context.channel) {}

    void poll();

  private:
    void add_copies(BatchBuilder& batch);
    void add_checkpoints(BatchBuilder& batch);
    std::optional<RetainedCheckpoint> checkpoint_for(const RetainedLogs::Topic& topic) const;
    std::uint64_t delay_ms_of(const RetainedLogs::Topic& topic, const RetainedCheckpoint& next) const;
    void write(BatchBuilder& batch, bool has_copies);

    EngineContext& context_;
    MeshView& mesh_;
    RetainedStore& store_;
    RetainedLogs& logs_;
    RequestChannel::Call call_;
    Retry retry_;
    std::map<std::string_view, std::uint64_t> behind_since_ms_;  // of the topics' checkpoints
    LogTail::SyncTicket read_back_ = 0;
    std::uint64_t next_copies_ms_ = 0, next_checkpoints_ms_ = 0;
    std::uint32_t races_ = 0;  // lost in a row
    bool awaits_other_write_ = false;
    bool skips_sync_ = false;  // of the batch at hand
};

}  // namespace sedge::gateway::mqtt
