// Appends one record of the layout, with its seams, until the log has some record of that version. Pure.
//
// The batch also deletes the layout's spent records, the seams that have expired, and the oldest beyond the limits.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class LayoutWriter {
  public:
    using Seams = std::vector<std::pair<std::string, Seam>>;  // with their writers

    // Its owner destroys it when the log has reached the layout's version.
    LayoutWriter(EngineContext& context, MeshView& mesh, SessionTable& table, Layout layout, Seams seams);

    void poll();

  private:
    Buffer make_batch();

    EngineContext& context_;
    MeshView& mesh_;
    SessionTable& table_;
    Layout layout_;
    const Seams seams_;
    RequestChannel::Call call_;
    Retry retry_;
    bool is_stored_ = false;
};

}  // namespace sedge::gateway::mqtt
