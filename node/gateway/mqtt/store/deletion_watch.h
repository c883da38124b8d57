// Reports the deletion of a topic that may have held messages for absent sessions. Pure.
//
// A session that resumes cannot tell by itself: it may never have had a cursor in that topic.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class DeletionWatch {
  public:
    DeletionWatch(EngineContext& context, MeshView& mesh, const SessionTable& table)
        : context_(context), mesh_(mesh), table_(table) {}

    void poll();

  private:
    void report(const std::string& topic);
    bool is_owed(const DeliveryState& session, const std::string& topic) const;

    EngineContext& context_;
    MeshView& mesh_;
    const SessionTable& table_;
    std::vector<std::pair<const MappedTopic*, std::uint64_t>> existing_;  // with the tags of their ids
    std::uint64_t version_ = 0;
};

}  // namespace sedge::gateway::mqtt
