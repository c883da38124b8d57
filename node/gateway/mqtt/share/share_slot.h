// One part of a shared subscription, while this node holds it. Pure.
//
// Each record belongs to one of kShareSlots slots, by its offset. A slot is a session without a client: it is claimed
// and stored like one, and hands its records to the members at this node. Its stored cursors stay at its oldest
// unacknowledged record, so a successor may repeat messages but loses none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/share/share_directory.h"
#include "node/gateway/mqtt/store/session_writer.h"

namespace sedge::gateway::mqtt {

inline constexpr std::size_t kShareSlots = 8;

// The id of the slot's session.
std::string slot_id(std::string_view share, std::size_t slot);
// The reverse, for any text.
std::string_view share_of_slot_id(std::string_view id);

class ShareSlot final : public LeaseHolder, private FeedTarget, private ShareSource {
  public:
    // The slot delivers nothing from before `since`. Requires that this node has no lease on it.
    ShareSlot(EngineContext& context, SessionWriter& writer, MqttFeeds& feeds, ShareDirectory& directory,
              std::string share, std::size_t slot, std::vector<TopicOffsets> since);
    ~ShareSlot() override;

    // Waits a moment for the acknowledgements that are due, and stores the slot as free.
    void hand_over();
    bool is_retired() const { return phase_ == Phase::retired; }
    void on_tick();

  private:
    enum class Phase : std::uint8_t { claiming, positioning, delivering, draining, storing, retired };
    struct Unsettled {
        RecordPlace place;
        bool is_returned = false;
    };

    void advance() override;
    StoredSession snapshot() override;
    void on_staged_done(PacketId /*id*/, Reason /*reason*/) override {}
    bool on_contender(TaskNumber /*contender*/) override { return false; }
    bool offer(const MqttMessage& message, const RecordPlace& place, bool is_backlog) override;
    void on_settled(const RecordPlace& place, bool is_acknowledged) override;

    void start_delivering();
    bool deliver_returned();

    EngineContext& context_;
    SessionWriter& writer_;
    MqttFeeds& feeds_;
    ShareDirectory& directory_;
    const std::string share_;
    const std::string_view filter_;  // the end of share_
    const std::size_t slot_;
    const std::vector<TopicOffsets> since_;
    std::shared_ptr<SessionLease> lease_;
    std::vector<TopicOffsets> inherited_;
    std::optional<EndsQuery> ends_;
    FeedReader reader_;
    std::vector<Unsettled> unsettled_;
    std::size_t returned_ = 0;
    Phase phase_ = Phase::claiming;
    bool has_changed_ = false;
    std::uint64_t stored_progress_ = 0;
    std::uint64_t due_ms_ = 0;  // of the next checkpoint, or the end of draining
};

}  // namespace sedge::gateway::mqtt
