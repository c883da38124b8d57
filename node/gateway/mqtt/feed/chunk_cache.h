// The chunks that the node has read lately, for the subscribers that are behind. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <utility>

#include "node/gateway/mqtt/base/engine_context.h"
#include "node/gateway/mqtt/base/record_chunk.h"

namespace sedge::gateway::mqtt {

class ChunkCache {
  public:
    // Identifies a partition's log. A log that is replaced gets a new one, and its old chunks age out.
    using LogNumber = std::uint64_t;

    explicit ChunkCache(EngineContext& context) : context_(context) {}

    LogNumber new_log() { return ++last_log_; }
    // The results are valid until the next trim(), or the next add() with the same start.
    const RecordChunk& add(LogNumber log, RecordChunk chunk);
    // The chunk that holds the offset; nullptr if there is none.
    const RecordChunk* find(LogNumber log, Offset offset);
    // Drops the chunks that are old, or beyond the limit. Call it only when no task is ready, so that a chunk that was
    // loaded for a task is there when the task runs.
    void trim();

  private:
    using Key = std::pair<LogNumber, Offset>;
    struct Entry {
        Key key;
        RecordChunk chunk;
        std::uint64_t used_ms = 0;
    };

    void erase(std::list<Entry>::iterator entry);

    EngineContext& context_;
    std::list<Entry> entries_;  // least recently used first
    std::map<Key, std::list<Entry>::iterator> by_start_;
    LogNumber last_log_ = 0;
};

}  // namespace sedge::gateway::mqtt
