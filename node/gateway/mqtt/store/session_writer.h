// Gives out the leases on sessions, and stores what their holders have changed. Pure.
//
// The writer works in rounds, one at a time; all sessions of the node share a round and its syncs.
//  1. It produces the sessions' records. With staged messages, the round is a transaction that holds those too.
//  2. It reads the log up to its own batch, and thereby learns of every claim that came first.
//  3. It commits the transaction if none of its sessions has been fenced and the layout is the same, and aborts
//     it otherwise. A claim or an intent behind the batch is harmless: its node cannot read it back before the
//     transaction has ended.
// A failed round is not resent. Its sessions are written anew, in a higher producer epoch that fences the old batch.
//
// The end of a session leaves no ballot that would outbid a former holder's late write. So it raises the floor of the
// sessions' own log above every takeover, and the leader refuses the plain rounds of nodes that have missed one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/layout/placement.h"
#include "node/gateway/mqtt/store/fence_follower.h"
#include "node/gateway/mqtt/store/node_transactions.h"
#include "node/gateway/mqtt/store/publish_source.h"
#include "node/gateway/mqtt/store/write_round.h"

namespace sedge::gateway::mqtt {

class SessionWriter {
  public:
    SessionWriter(EngineContext& context, MeshView& mesh, SessionTable& table, const Placement& placement,
                  PublishSources& sources, const RetainedStore& retained);

    SessionTable& table() { return table_; }
    // This node's lease on a session; nullptr if it has none.
    const SessionLease* find(std::string_view id) const;
    // A lease that has not written anything. Requires !find(id), and a loaded table before the first write.
    // Of two claims that are made at once, one that `yields` loses.
    std::shared_ptr<SessionLease> acquire(LeaseHolder& holder, std::string id, std::string user, bool yields);
    // Drops what the lease has not stored, resets the pointer, and wakes the waiting tasks.
    void release(std::shared_ptr<SessionLease>& lease);
    // Takes a session from its holder at this node, who finds its lease fenced. Requires find(id).
    void evict(std::string_view id);
    // True if the disk is full, or no session has been stored for so long that a failover does not explain it.
    // Each call says that a session waits.
    bool is_down();
    // The sessions whose writes are waiting or under way.
    std::size_t unwritten_sessions() const;
    // Rises with each round that fails.
    std::uint64_t failures() const { return failures_; }

    void poll();

  private:
    friend class SessionLease;
    enum class Step : std::uint8_t { produce, check_claims, end_transaction, read_back };

    void enlist(SessionLease& lease);
    void on_record(const SessionKey& key, bool is_tombstone);
    void fence(SessionLease& lease);
    void redirect_staged(SessionLease& lease);
    void enlist_deferred();
    std::uint64_t next_tie(bool yields);
    void start_round();
    void send_plain(Buffer batch);
    void on_produced(const Reply& reply);
    void on_part_failed(std::size_t part, const Status& status);
    void pause_suspects(const std::vector<std::size_t>& failed_parts);
    void advance_round();
    void finish_round();
    void fail_round();
    void repeat_round();
    void finish_staged(SessionLease& lease, Reason reason);

    EngineContext& context_;
    MeshView& mesh_;
    SessionTable& table_;
    const Placement& placement_;
    PublishSources& sources_;
    const RetainedStore& retained_;
    WriteRound::Marks marks_;
    NodeTransactions transactions_;
    FenceFollower fence_;
    std::map<std::string_view, SessionLease*> leases_;
    std::vector<std::shared_ptr<SessionLease>> listed_;    // those with something to write
    std::vector<std::shared_ptr<SessionLease>> deferred_;  // see write_soon()
    std::uint64_t deferred_until_ms_ = kNeverMs;
    LingerRound::Number deferred_round_ = 0;
    std::optional<WriteRound> round_;
    Step step_ = Step::produce;
    std::uint64_t round_offset_ = 0, round_layout_ = 0;
    std::size_t max_items_ = SIZE_MAX;
    TransactionResponse plain_producer_;
    bool is_plain_round_due_ = false;
    bool has_transaction_failed_ = false;
    LogTail::SyncTicket sync_ = 0;
    RequestChannel::Call call_;
    Retry retry_;
    Retry message_retry_;
    std::uint64_t seen_position_ = 0, seen_since_ms_ = 0;  // of the sessions' log
    std::uint64_t failures_ = 0;
    std::uint64_t waiting_since_ms_ = kNeverMs, last_wait_ms_ = 0;
    bool is_disk_full_ = false;
};

}  // namespace sedge::gateway::mqtt
