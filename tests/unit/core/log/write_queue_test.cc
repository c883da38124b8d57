#include "node/core/journal/write_queue.h"

#include <catch2/catch.hpp>
#include <string_view>
#include <utility>
#include <vector>

namespace sedge::node {
namespace {

// A WriteQueue whose first segment is open and durable. Records what the queue reports.
class WriteQueueRig final : PeerAddresses, RecordBuffer, CheckpointSource, WriteListener {
  public:
    WriteQueueRig() {
        queue.connect(*this, *this, *this);
        queue.on_room({.next_segment_ready = true});
        queue.open_first_segment({});
        queue.on_durable({}, submit().token);
    }

    JournalWrite submit() {
        queue.submit({});
        REQUIRE(effects.writes.size() == 1);
        return std::exchange(effects.writes, {}).front();
    }
    void append(EntryType type) { queue.append({type, {}, {}, {}}); }
    void respond_when_durable() { queue.respond_when_durable({"client"}, 1, DeleteTopicResponse{}); }

    const BrokerOptions options;
    const Lifecycle lifecycle{};
    Effects effects;
    PeerSender peers{options, *this, effects.peer_sends};
    Responder responder{options, lifecycle, peers, effects.sends};
    WriteQueue queue{options, responder, effects.writes, effects.releases};
    std::vector<Milestone> milestones;
    std::uint64_t state_bytes = 0;

  private:
    Generation generation() const override { return {}; }
    std::string_view peer_address(NodeId) const override { return {}; }
    std::uint64_t checkpoint_bytes() const override { return state_bytes; }
    bool has_buffered_records() const override { return false; }
    void flush(Now) override {}
    void append_checkpoint(Now, bool) override { append(EntryType::checkpoint); }
    void on_log_durable(Now, const WrittenEnd&) override {}
    void on_milestone(Milestone milestone) override { milestones.push_back(milestone); }
    void on_acceptor_reply(Now, const AcceptorMessage&) override {}
    void on_log_acknowledged(Now, const PartitionId&) override {}
    void on_nearly_full(Now) override {}
};

}  // namespace

TEST_CASE("a write is synced if it has an entry that others rely on", "[write_queue]") {
    WriteQueueRig rig;
    for (const EntryType type : {EntryType::topic_created, EntryType::topic_altered, EntryType::topic_deleted,
                                 EntryType::log_start, EntryType::log_made, EntryType::truncated, EntryType::epoch_seen,
                                 EntryType::records_lost, EntryType::acceptor_made, EntryType::acceptor_record,
                                 EntryType::acceptor_fence, EntryType::members, EntryType::machine_boot}) {
        CAPTURE(type);
        rig.append(type);
        rig.append(EntryType::watermark);
        CHECK(rig.submit().sync);
    }
    rig.append(EntryType::watermark);
    rig.append(EntryType::running_time);
    rig.append(EntryType::disk_marks);
    CHECK_FALSE(rig.submit().sync);
}

TEST_CASE("records are synced if one of their topics demands it", "[write_queue]") {
    WriteQueueRig rig;
    rig.queue.append_records({}, true);
    rig.queue.append_records({}, false);
    CHECK(rig.submit().sync);
    rig.queue.append_records({}, false);
    CHECK_FALSE(rig.submit().sync);
}

TEST_CASE("a milestone forces a sync and is reported only after it", "[write_queue]") {
    WriteQueueRig rig;
    rig.append(EntryType::disk_marks);
    rig.queue.report_when_durable(Milestone::fencing_stored);
    const JournalWrite write = rig.submit();
    CHECK(write.sync);
    CHECK(rig.milestones.empty());
    rig.queue.on_durable({}, write.token);
    CHECK(rig.milestones == std::vector{Milestone::fencing_stored});
}

TEST_CASE("a response without a write of its own waits for all earlier writes", "[write_queue]") {
    WriteQueueRig rig;
    rig.append(EntryType::topic_created);
    const WriteToken first = rig.submit().token;
    rig.append(EntryType::topic_deleted);
    const WriteToken second = rig.submit().token;
    rig.respond_when_durable();
    rig.queue.submit({});
    CHECK(rig.effects.writes.empty());

    rig.queue.on_durable({}, first);
    CHECK(rig.effects.sends.empty());
    rig.queue.on_durable({}, second);
    CHECK(rig.effects.sends.size() == 1);
    CHECK(rig.queue.is_idle());
}

TEST_CASE("a roll submits the open batch first and begins with a checkpoint", "[write_queue]") {
    WriteQueueRig rig;
    rig.queue.on_room({.next_segment_ready = true});
    rig.append(EntryType::watermark);
    rig.queue.roll({});
    rig.queue.submit({});
    const std::vector<JournalWrite>& writes = rig.effects.writes;
    REQUIRE(writes.size() == 2);
    CHECK_FALSE(writes[0].roll);
    CHECK(writes[1].roll);
    CHECK(writes[1].sync);
    CHECK(writes[1].entries.front().type == EntryType::checkpoint);

    // The journal has not taken the roll yet, so the segment that it reports is the one just used.
    rig.queue.on_room({.next_segment_ready = true});
    CHECK_FALSE(rig.queue.segment().can_roll(RoomFor::deletion));
}

}  // namespace sedge::node
