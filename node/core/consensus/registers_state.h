// The state of Registers, shared by its parts: registers.cc (proposing and accepting), register_spread.cc (what is known to be
// chosen, and telling it), voter_change.cc (changing who votes), forgetting.cc (floors).
#pragma once

#include <set>

#include "node/core/base/set_digest.h"
#include "node/core/consensus/forgetting.h"
#include "node/core/consensus/register_checks.h"
#include "node/core/consensus/registers.h"
#include "node/core/peer/link_times.h"

namespace sedge::node {

// A change of the voters under way: see voter_change.cc.
struct VoterChange {
    enum class Phase : std::uint8_t { proposing, fencing, copying, committing, reverting } phase = Phase::proposing;
    VoterSet joint;
    std::uint64_t attempt = 0;  // of this node: what an earlier one began may still end
    std::set<AcceptorId> fenced;
    std::set<RegisterKey> to_copy;
    std::size_t copies_under_way = 0;
    std::uint64_t resend_ms = 0;
    // In a round of forgetting:
    std::set<RegisterKey> dependents;  // copied last, and only if their owners are among `owners`
    std::set<std::string> owners;
    RegisterNews copied;  // the other nodes have yet to hear of the new ballots
};

// How far the votes of one other voter have been copied: see vote_copy.cc.
struct VoteCopy {
    RegisterKey next;
    bool is_done = false;
    std::uint64_t requests = 0;  // for the page that begins at `next`
    std::uint64_t resend_ms = 0;
};

struct Registers::State {
    struct Job {
        Change change;
        Done done;
        bool reverts_voters = false;  // decided by the old voters alone, see voter_change.cc
        std::shared_ptr<const bool> is_over = nullptr;
        std::optional<Ballot> first_write{};  // of the first attempt that asked for a new value

        bool is_wanted() const { return is_over == nullptr || !*is_over; }
    };
    struct Running {
        RegisterProposer proposer;
        Job job;
        std::uint64_t voters = 0;  // the number of the configuration that it goes by
        // An acceptor knows a newer configuration: until when to wait for it. 0: it does not wait.
        std::uint64_t waits_until_ms = 0;

        std::uint64_t next_tick_ms() const { return waits_until_ms != 0 ? waits_until_ms : proposer.next_tick_ms(); }
    };

    State(Options wanted, std::uint64_t seed) : options(std::move(wanted)), random(seed) {}

    // --- registers.cc ---
    void enqueue(std::uint64_t now_ms, RegisterKey key, Job job);
    void start_next(std::uint64_t now_ms, const RegisterKey& key);
    std::uint64_t round_trip_ms(NodeId node) const { return node == options.self || !options.round_trip_ms ? 0 : options.round_trip_ms(node); }
    std::uint64_t quorum_round_trip_ms() const;
    RegisterProposer::Timing proposer_timing() const;
    void take_back(Running& running);
    void restart(std::uint64_t now_ms, Running& running);
    void give_up(std::uint64_t now_ms, Running& running);
    void send_requests(const std::vector<AddressedRequest>& requests);
    void settle(std::uint64_t now_ms, const RegisterKey& key);
    void on_call(std::uint64_t now_ms, NodeId from, const AcceptorCall& call);
    void on_answer(std::uint64_t now_ms, NodeId from, const AcceptorAnswer& answer);
    void store(std::uint64_t now_ms, const Acceptor::Outcome& outcome);
    void store_fence();
    void send(NodeId to, PeerKind kind, Buffer payload) { output.messages.push_back({to, kind, std::move(payload)}); }

    // --- register_spread.cc ---
    // True if it was news. `tell`: everybody is told.
    bool learn(std::uint64_t now_ms, const RegisterKey& key, const ChosenValue& chosen, bool tell);
    void know(const RegisterKey& key, const ChosenValue& chosen);
    void unknow(const RegisterKey& key);
    bool is_only_voter() const { return voters.voters == std::vector{id} && !voters.changing(); }
    void on_voters(std::uint64_t now_ms);
    void send_news(NodeId to, const RegisterNews& news);
    void send_digest(NodeId to, const RegisterKey& first, const RegisterKey& last, bool wants_answer);
    // As many digests as the keys from `first` to `last` need. An empty `last` stands for the end.
    void send_digests(NodeId to, RegisterKey first, const RegisterKey& last);
    void relay(const RegisterKey& key, const ChosenValue& chosen);
    bool on_summary(NodeId from, ByteView summary);
    void on_digest(NodeId from, const RegisterDigest& digest);
    void tick_digest(std::uint64_t now_ms);
    void send_next_digest(NodeId to);
    // Own keys whose accepted value nobody said was chosen: when to read them.
    void doubt(const RegisterKey& key, std::uint64_t due_ms);
    void trust(const RegisterKey& key);
    bool is_doubtful(const AcceptorRecord& record) const;
    // Does this memory hold a newer value than one that is told to a start that knows nothing yet?
    bool is_outlived(const RegisterKey& key, const ChosenValue& chosen) const;
    void remember(const RegisterKey& key);
    void read(std::uint64_t now_ms, const RegisterKey& key);
    void read_doubtful(std::uint64_t now_ms);

    // --- vote_copy.cc ---
    void request_votes(std::uint64_t now_ms, NodeId from, VoteCopy& copy);
    void on_vote_request(NodeId from, const VoteRequest& request);
    void on_vote_page(std::uint64_t now_ms, NodeId from, const VotePage& page);
    void adopt_vote(std::uint64_t now_ms, const RegisterKey& key, const ChosenValue& accepted);
    void adopt_promises(std::uint64_t now_ms);

    // --- voter_change.cc ---
    void want_voters(std::uint64_t now_ms, std::vector<AcceptorId> wanted);
    void propose_voters(std::uint64_t now_ms, VoterSet first_step);
    void revert_voters(std::uint64_t now_ms);
    void begin_fencing(VoterSet joint);
    void send_fences(std::uint64_t now_ms);
    void on_fenced(std::uint64_t now_ms, AcceptorId from, const Fenced& fenced);
    void copy_keys(std::uint64_t now_ms);
    void commit_voters(std::uint64_t now_ms);
    void tick_voters(std::uint64_t now_ms);

    const Options options;
    Random random;
    AcceptorId id;
    Acceptor acceptor;
    bool is_silent = false, recalls = false;
    std::deque<std::pair<NodeId, AcceptorCall>> unanswered;  // while it is silent
    VoterSet voters;
    ChosenValue chosen_voters;
    std::map<RegisterKey, ChosenValue, std::less<>> known;
    std::uint64_t known_bytes = 0;  // as entries of the journal; only know() changes both
    SetDigest known_digest;         // of the keys and ballots in `known`
    SetDigest users_digest;         // the same for the users' registers alone
    std::vector<std::pair<RegisterKey, ChosenValue>> news;
    std::map<RegisterKey, std::deque<Job>, std::less<>> queued;
    std::map<RegisterKey, Running, std::less<>> running;
    std::uint64_t counter = 0;  // the highest of a ballot that this node used or saw
    std::map<AcceptorId, NodeId> homes;
    std::vector<NodeId> others;  // living, without this node
    std::optional<VoterChange> voter_change;
    std::uint64_t voter_attempts = 0;
    std::map<NodeId, VoteCopy> vote_copies;
    std::map<RegisterKey, Ballot> copied_promises;  // until the acceptor speaks again
    RegisterKey digest_from;
    std::uint64_t next_digest_ms = 0;
    std::map<RegisterKey, std::uint64_t> doubts;                 // due when
    std::set<std::pair<std::uint64_t, RegisterKey>> doubts_due;  // the same, by time
    std::size_t doubts_under_way = 0;
    VoteTest makes_tentative = nullptr;
    Forgetting forgetting{*this};
    Output output;
    RegisterChecks checks{options.start_nonce, homes, output.messages};
};

void add_record_entries(const AcceptorRecord& record, std::vector<JournalEntry>& out);
// Ask before the acceptor takes the value. `test` may be null.
bool is_tentative_vote(Registers::VoteTest test, const Acceptor& acceptor, const std::map<RegisterKey, ChosenValue, std::less<>>& known,
                       const RegisterKey& key, const RegisterValue& value);

namespace register_limits {
inline constexpr std::size_t kReadsUnderWay = 64;
inline constexpr std::uint64_t kDoubtAfterMs = 2'000;  // meanwhile others may tell what was chosen
inline constexpr std::uint64_t kDoubtSpreadMs = 1'000;  // a random part of it more: not all voters read the same at once
inline constexpr std::uint64_t kFenceAgainMs = 300;
inline constexpr std::uint64_t kCopyAgainMs = 100;
inline constexpr std::size_t kCopyPageBytes = 256u << 10;
inline constexpr std::size_t kMaxUnanswered = 256;  // newer questions take the place of the oldest
}  // namespace register_limits

}  // namespace sedge::node
