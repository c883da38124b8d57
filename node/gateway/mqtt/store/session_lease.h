// One node's hold on one session, under one ballot. Pure.
//
// The holder may act on a write only when stored_version() has reached it. The node has then read the log up to that
// write and found no higher ballot, so every later holder starts from that state or a newer one. A higher ballot fences
// the lease for good.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "node/gateway/mqtt/base/mesh_view.h"
#include "schema/mqtt/session_record.h"
#include "schema/mqtt/visit_record.h"

namespace sedge::gateway::mqtt {

class SessionWriter;

// A message that is stored in one transaction with its session.
struct StagedMessage {
    MappedTopic* topic = nullptr;  // is_known(); nullptr once a new rule has made it forbidden
    Buffer record{};               // see pack_record()
    bool retain = false;
    PacketId id = 0;                   // joins the session's received ids. 0: it is the will, which leaves the session
    bool is_kept = true;               // with `retain`; see SessionCore::may_retain()
    std::uint64_t routes_version = 0;  // under which `topic` is known to be right
};

class LeaseHolder : public EngineTask {
  public:
    using EngineTask::EngineTask;

    // The state to store now, without the effect of staged messages.
    virtual StoredSession snapshot() = 0;
    // The same as a delta from the last snapshot(); nothing if the change needs a whole state.
    virtual std::optional<SessionDelta> delta() { return std::nullopt; }
    // A staged message is committed, or has failed for good. From now on snapshot() must reflect that.
    virtual void on_staged_done(PacketId id, Reason reason) = 0;
    // A new rule maps a staged message to `topic`, which is known. Sets the message's topic, unless that must wait.
    virtual void redirect(StagedMessage& /*message*/, MappedTopic& /*topic*/) {}
    // Asked when the partition of a staged message has failed for seconds while the sessions' topic works.
    // True fails all its staged messages.
    virtual bool gives_up_staged() { return false; }
    // Another task of this node wants the session, for a CONNECT that has arrived at that time. Returns true if the
    // holder will store the session and release the lease.
    virtual bool on_contender(TaskNumber contender, std::uint64_t arrived_ms) = 0;
};

// The holder is woken whenever stored_version() or is_fenced() changes.
class SessionLease : public std::enable_shared_from_this<SessionLease> {
  public:
    enum class Content : std::uint8_t {
        claim,
        state,       // and tombstones for the lower ballots
        end,         // tombstones for this and the lower ballots
        withdrawal,  // a tombstone for this ballot
    };

    SessionLease(SessionWriter& writer, LeaseHolder& holder, std::string id, std::string user, SessionBallot ballot);

    const std::string& id() const { return id_; }
    const std::string& user() const { return user_; }
    const SessionBallot& ballot() const { return ballot_; }
    LeaseHolder* holder() const { return holder_; }

    // Returns the version to wait for. A state is taken from the holder when the write starts.
    std::uint32_t write(Content content);
    // Writes the state together with the node's next other write, or after kSharedSyncWaitMs or a round of `linger`.
    // Only its positions in topics of this policy have changed.
    void write_soon(SyncPolicy policy);
    void stage(StagedMessage message);
    // The event joins the next write of the state or the end, and causes none by itself.
    void note_visit(bool is_departure, std::string_view user, std::string_view detail);
    // Whether that version, or a later one, is stored.
    bool has_stored(std::uint32_t version) const { return static_cast<std::int32_t>(stored_ - version) >= 0; }
    bool is_settled() const { return stored_ == wanted_ && staged_.empty(); }
    bool was_written() const { return was_written_; }
    bool is_fenced() const { return is_fenced_; }
    // The client's messages must follow this position of the sessions' log; see StampedFence::needs.
    std::uint64_t needs() const { return needs_; }
    // Call it once the claim is stored.
    void follow_former_holders();

  private:
    friend class SessionWriter;
    friend class WriteRound;

    SessionWriter& writer_;
    LeaseHolder* holder_;  // nullptr once it is released
    const std::string id_;
    const std::string user_;
    const SessionBallot ballot_;
    std::list<StagedMessage> staged_;
    std::shared_ptr<const Visit> visit_;  // until it is stored
    std::uint64_t staged_pause_ms_ = 0;   // 0 unless the partition of a staged message has failed
    std::uint64_t staged_due_ms_ = 0;
    std::uint64_t needs_ = 0;
    std::uint32_t wanted_ = 0;  // versions wrap around
    std::uint32_t taken_ = 0;
    std::uint32_t stored_ = 0;
    std::uint32_t base_bytes_ = 0;   // of the last whole state, unless its write may have failed
    std::uint32_t delta_bytes_ = 0;  // written since
    bool may_have_delta_ = false;
    Content content_ = Content::claim;
    bool is_listed_ = false;
    bool is_deferred_ = false;
    bool may_linger_ = false, skips_sync_ = false;  // of all that is not stored yet
    bool was_written_ = false;
    bool is_fenced_ = false;
};

}  // namespace sedge::gateway::mqtt
