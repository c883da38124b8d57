// Deletes the retained messages that have expired or whose topic is gone, and names the topic of those that release 0.2
// has stored. Pure.
//
// Its records are appended only where this node's copy of their topic ends, so they cannot replace a newer message.
#pragma once

#include <map>

#include "node/gateway/mqtt/retained/retained_store.h"
#include "node/gateway/session/call_set.h"

namespace sedge::gateway::mqtt {

class RetainedSweep {
  public:
    RetainedSweep(EngineContext& context, MeshView& mesh, RetainedStore& store)
        : context_(context), mesh_(mesh), store_(store), calls_(context.channel) {}

    void poll();

  private:
    void sweep(std::string_view name, const RetainedValue& copy, BatchBuilder& changes);
    bool is_deleted(const RetainedValue& copy);

    EngineContext& context_;
    MeshView& mesh_;
    RetainedStore& store_;
    CallSet calls_;
    std::map<std::uint64_t, bool> deleted_;  // by the tag of a topic's id; false while the voters are asked
    std::uint64_t swept_version_ = 0, next_ms_ = 0;
    bool is_needed_ = false;
};

}  // namespace sedge::gateway::mqtt
