// Keeps a node that starts on an older or a copied disk from acting on stale state (docs/design/replication.md).
//
// A new incarnation first collects what its peers know of its disk, then claims its node's register, and only then
// votes and replicates. An older disk gets new ids for its logs and its acceptor before that. This class moves the
// Lifecycle through these stages, and ends the process if another one runs as this node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/startup/disk_renewal.h"
#include "node/core/startup/incarnations.h"
#include "node/core/startup/join_refusals.h"
#include "node/core/startup/join_requester.h"
#include "node/core/startup/topic_listing.h"

namespace sedge::node {

struct JoinAnswer;

class AdmissionListener {
  public:
    virtual ~AdmissionListener() = default;
    // Lifecycle::may_replicate() has become true.
    virtual void on_admitted(Now now) = 0;
};

class StartupFencing final : public DiskMarkSource, public Part, public ProblemSource {
  public:
    StartupFencing(const CoreContext& context, Cluster& cluster, PeerSender& peers, const WriteQueue& writes,
                   const AcceptorStore& acceptor, DiskHistory& disks, Incarnations& incarnations, DiskRenewal& renewal,
                   TopicListing& listing);
    // Required before start().
    void connect(AdmissionListener& listener) { listener_ = &listener; }

    // Call it after Cluster::start(), with the same members, and before the partitions get their roles.
    void start(Now now, const std::vector<Member>& remembered);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

    // A peer of this mesh has sent a message. Call it before the message is handled.
    void on_peer_message(Now now, const PeerEnvelope& envelope);
    // Another node has sent a join request from `address`.
    void on_join_request(NodeId from, const std::string& address);
    // See AddressBoard.
    void on_hint(NodeId node, const std::string& address);
    void on_join_response(Now now, const PeerEnvelope& envelope);
    void on_members_changed(Now now);
    // Checks whether fencing can go on. Call it when the voters change, and when copied votes arrive.
    void review(Now now);
    // Applies an update of a node's register; see life_key().
    void on_node_register(Now now, NodeId node, ByteView value);
    // True while the peers may report partitions that another disk has kept under this node's name.
    bool may_inherit_partitions() const;
    // True if this incarnation has begun on an older disk, or on an empty one under a known name.
    bool has_replaced_disk() const { return is_successor_ || (stale_ && !stale_->keeps_logs); }

    DiskMark reported_disk_mark() const override;
    // True if this node is still checking with its peers, and this one has not responded.
    bool awaits_response_of(NodeId node) const { return check_in_ && !check_in_->has_answer_of(node); }
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    using Stage = Lifecycle::Stage;

    bool has_predecessor() const;
    bool has_joined_under_known_name() const;

    // What fencing has found out about a disk that is older than the mesh knows it, or that has lost votes.
    struct StaleDisk {
        std::uint64_t most_heard = 0;  // the newest commit that a peer knows of
        bool keeps_logs = false;       // only votes were lost
        bool keeps_acceptor = false;   // the mesh could decide nothing without the old acceptor id
    };

    // --- Checking ---
    void begin_checking(Now now, bool is_announced);
    void request_from_all(Now now, bool only_new);
    void repeat_requests(Now now);
    CheckIn::Answer learn_members(Now now, const PeerEnvelope& envelope, const JoinAnswer& response);
    void announce(Now now);
    bool has_heard_enough(Now now);
    bool has_copied_votes(Now now);
    bool is_acceptor_needed() const;
    void recall_registers(Now now);
    // --- Claiming ---
    void claim(Now now);
    void leave_voter_change();
    void wait_for_voters(Now now);
    void on_claim_decided(Now now, const std::optional<NodeLife>& chosen);
    void finish(Now now);
    bool renew_disk(Now now);
    void confirm_groups_placement(Now now);
    bool knows_groups_placement() const;
    // --- Other incarnations ---
    void check_as_older_disk(Now now, const NodeLife& other, bool is_announced);
    void confirm_topics(Now now);
    void confirm_replacement(Now now);
    void replace_namesakes(Now now);
    void end_as_replaced(const NodeLife& life);
    std::string replaced_by(const std::string& address) const;
    void end_process(std::string reason);

    const BrokerOptions& options_;
    Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    const WriteQueue& writes_;
    const AcceptorStore& acceptor_;
    DiskHistory& disks_;
    Incarnations& incarnations_;
    DiskRenewal& renewal_;
    TopicListing& listing_;
    std::vector<Remark>& remarks_;
    AdmissionListener* listener_ = nullptr;

    JoinRequester requester_;
    const bool is_successor_ = has_joined_under_known_name();
    std::optional<CheckIn> check_in_;  // present exactly in the stage `checking`
    JoinRefusals refusals_{life_limits::kRefusedMs};
    std::optional<StaleDisk> stale_;
    bool have_voters_forgotten_ = false;  // see wait_for_voters(); the acceptor id then stays, whoever else votes
    bool has_claimed_alone_ = false;      // as the only voter, so no peer has confirmed the claim
    bool has_seen_voters_added_ = false;  // to this only voter, which a restored disk may attempt too
    bool was_replaced_ = false;           // after its admission, and checks again
    std::optional<NodeId> successor_;     // whose name this node reclaims
    AcceptorId claimed_acceptor_;
    TopicListing::Ticket topics_listed_ = 0;
    std::optional<std::uint32_t> groups_placement_ = 0;  // its version at the voters; empty while they are asked
    std::uint64_t listens_until_ms_ = 0;                 // checking lasts at least until then
    std::optional<std::uint64_t> copies_votes_since_ms_;
    std::uint64_t voters_present_since_ms_ = 0;
    std::uint64_t next_step_ms_ = UINT64_MAX;
    std::uint64_t next_rejoin_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
