// The publishers whose records wait in this node's queues, and what the sessions' log says about each. Pure.
//
// A source outlives its connection while records of it are queued, and the client's next connection at this node takes
// it over. Another node's claim on the session outdates it for good.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/base/user_rights.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class PublishSources;
class SessionLease;
struct PublishOutcome;

class PublishSource : public std::enable_shared_from_this<PublishSource> {
  public:
    PublishSource(PublishSources& all, std::string id, std::string user, std::shared_ptr<const UserRights> rights,
                  SessionBallot ballot, bool is_announced);
    ~PublishSource();
    PublishSource(const PublishSource&) = delete;
    PublishSource& operator=(const PublishSource&) = delete;

    const std::string& user() const { return user_; }
    const UserRights& rights() const { return *rights_; }

    // As in StampedFence.
    std::uint64_t valid_to() const { return valid_to_; }
    std::uint64_t needs() const { return needs_; }
    bool is_outdated() const { return valid_to_ != UINT64_MAX; }
    // False for a provisional session, until it is stored as connected. Another node's claim does not meet it.
    bool is_announced() const { return is_announced_; }
    void follow(std::uint64_t position) { needs_ = std::max(needs_, position); }
    // One of its records is left out, so no later one may be stored.
    void drop() { is_dropped_ = true; }
    bool is_dropped() const { return is_dropped_; }

    void on_queued() { ++unstored_; }
    void on_settled(std::size_t records);
    // Notes the MQTT topic of a queued record. False if each earlier record of the source with that topic has its
    // outcome.
    bool note_name(std::string_view name, const std::shared_ptr<const PublishOutcome>& outcome);

  private:
    friend class PublishSources;
    struct QueuedNames {
        std::shared_ptr<const PublishOutcome> outcome;
        std::bitset<256> hashes{};
    };

    PublishSources& all_;
    const std::string id_, user_;
    const std::shared_ptr<const UserRights> rights_;
    std::vector<SessionBallot> ballots_;  // of this node's leases since its oldest queued record, rising in time
    std::uint64_t valid_to_ = UINT64_MAX, needs_ = 0;
    std::vector<QueuedNames> names_;
    std::size_t unstored_ = 0;
    bool is_announced_;
    bool is_dropped_ = false, is_awaited_ = false;
};

class PublishSources {
  public:
    PublishSources(EngineContext& context, SessionTable& table);

    // For the holder of the session's lease at this node.
    std::shared_ptr<PublishSource> add(const SessionLease& lease, const std::string& user,
                                       std::shared_ptr<const UserRights> rights);
    // This node has taken a lease on the session.
    void on_lease(std::string_view id, SessionBallot ballot);
    // Whether records of the session are queued that no other node's claim has outdated. They linger no more, and a
    // task may wait() for them.
    bool has_unstored(std::string_view id);

  private:
    friend class PublishSource;
    using Sources = std::map<std::string_view, PublishSource*>;

    void on_record(const SessionKey& key);
    bool is_connected_under(std::string_view id, SessionBallot ballot) const;
    void outdate(Sources::iterator source);

    EngineContext& context_;
    SessionTable& table_;
    Sources sources_;  // those that are not outdated
};

}  // namespace sedge::gateway::mqtt
