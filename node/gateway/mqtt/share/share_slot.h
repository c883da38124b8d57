// One part of a shared subscription, while this node holds it. Pure.
//
// A slot is a session without a client: it is claimed and stored like one, and the share's reader delivers its records.
// Its stored cursors stay at its oldest unacknowledged record, so a successor may repeat messages but loses none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/gateway/mqtt/share/share_reader.h"
#include "node/gateway/mqtt/store/session_writer.h"

namespace sedge::gateway::mqtt {

// The id of the slot's session.
std::string slot_id(std::string_view share, std::size_t slot);
// The reverse, for any text.
std::string_view share_of_slot_id(std::string_view id);

class ShareSlot final : public LeaseHolder {
  public:
    // The slot delivers nothing from before `since`. Requires that this node has no lease on it.
    ShareSlot(EngineContext& context, SessionWriter& writer, std::shared_ptr<ShareReader> reader, std::size_t slot,
              std::vector<TopicOffsets> since);
    ~ShareSlot() override;

    // Waits a moment for the acknowledgements that are due, and stores the slot as free.
    void hand_over();
    bool is_retired() const { return phase_ == Phase::retired; }
    bool is_leaving() const { return phase_ >= Phase::draining; }
    // Another node has claimed the slot.
    bool is_fenced() const { return lease_->is_fenced(); }
    void on_tick();

  private:
    enum class Phase : std::uint8_t { claiming, delivering, draining, storing, retired };

    void advance() override;
    StoredSession snapshot() override;
    void on_staged_done(PacketId /*id*/, Reason /*reason*/) override {}
    bool on_contender(TaskNumber /*contender*/, std::uint64_t /*arrived_ms*/) override { return false; }

    EngineContext& context_;
    SessionWriter& writer_;
    const std::shared_ptr<ShareReader> reader_;
    const std::size_t slot_;
    const std::vector<TopicOffsets> since_;
    std::shared_ptr<SessionLease> lease_;
    Phase phase_ = Phase::claiming;
    std::uint64_t due_ms_ = 0;  // of the next checkpoint, or the end of draining
};

}  // namespace sedge::gateway::mqtt
