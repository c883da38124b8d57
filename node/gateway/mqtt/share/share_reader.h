// Reads a shared subscription for the slots that this node holds, and hands the records to the members here. Pure.
//
// Each record belongs to one of kShareSlots slots, by its offset. One reader serves them all, so that a member gets its
// part of a partition in order.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/feed/local_relay.h"
#include "node/gateway/mqtt/share/share_directory.h"

namespace sedge::gateway::mqtt {

inline constexpr std::size_t kShareSlots = 8;

class ShareReader final : public EngineTask, private FeedTarget, private ShareSource {
  public:
    ShareReader(EngineContext& context, MqttFeeds& feeds, const LocalRelay& relay, ShareDirectory& directory,
                std::string share);
    bool is_share() const override { return true; }
    ~ShareReader() override;

    const std::string& share() const { return share_; }

    // The slot is being claimed. Its records may be older than the others', which therefore wait.
    // `task` is woken when one of its messages is settled after stop().
    void expect(std::size_t slot, TaskNumber task);
    // Further slots are about to come from another node, and may have older records.
    void set_awaits_others(bool awaits);
    // Out of touch with the sessions' log, the node may have lost its slots. Messages of QoS 0 wait meanwhile.
    void set_in_touch(bool is_in_touch) { is_in_touch_ = is_in_touch; }
    // Delivers the slot's records from the highest of these offsets on. `is_exact`: no former holder has gone beyond
    // them. Otherwise it leaves out the messages of QoS 0 that are stored already, which must not arrive twice.
    void start(std::size_t slot, std::vector<TopicOffsets> floor, bool is_exact);
    void stop(std::size_t slot);
    void remove(std::size_t slot);

    // Since when a record has waited while no member here took or acknowledged one; nothing if none waits.
    std::optional<std::uint64_t> refused_since_ms() const { return refused_since_ms_; }
    // Whether a member still has to acknowledge one of its messages.
    bool is_owed(std::size_t slot) const;
    // Whether it has moved so far since the last cursors_of() that they should be stored again.
    bool has_moved(std::size_t slot);
    SyncPolicy sync_policy() const { return reader_ ? reader_->sync_policy() : SyncPolicy(); }
    // At its oldest unacknowledged record.
    std::vector<TopicOffsets> cursors_of(std::size_t slot);

  private:
    enum class State : std::uint8_t { absent, expected, starting, reading, stopped };
    struct Slot {
        State state = State::absent;
        TaskNumber task = 0;
        std::vector<TopicOffsets> floor{};
        std::uint64_t stored_progress = 0;
        bool has_changed = false;
        bool may_repeat = false;  // until it has passed its backlog
    };
    struct Unsettled {
        RecordPlace place;
        bool is_returned = false;
    };

    void advance() override;
    bool offer(const MqttMessage& message, const RecordPlace& place, bool is_backlog) override;
    void offer_relayed(const MqttMessage& message, std::string_view topic, std::uint64_t sent_after_ms) override;
    void on_settled(const RecordPlace& place, bool is_acknowledged) override;

    bool has(State state) const;
    bool is_holding() const;
    void raise_floor(Slot& slot);
    void restart();
    ShareMember::Outcome hand_out(const MqttMessage& message, const RecordPlace& place);
    bool deliver_returned();
    void note_refusal();

    EngineContext& context_;
    MqttFeeds& feeds_;
    const LocalRelay& relay_;
    ShareDirectory& directory_;
    const std::string share_;
    const std::string_view filter_;  // the end of share_
    std::array<Slot, kShareSlots> slots_;
    std::optional<FeedReader> reader_;
    std::deque<Unsettled> unsettled_;  // in the order of delivery
    std::size_t returned_ = 0;
    std::optional<std::uint64_t> refused_since_ms_;
    bool awaits_others_ = false;
    bool is_in_touch_ = true;
    bool has_new_floors_ = false;
};

}  // namespace sedge::gateway::mqtt
