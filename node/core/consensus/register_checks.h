// Finds out whether this node knows a register's newest value, without the two syncs of a read. Pure.
//
// A quorum has accepted every chosen value. So the known value is the newest if a quorum of the voters has accepted
// nothing under a higher ballot, and knows of no newer set of voters.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "node/core/consensus/registers.h"

namespace sedge::node {

struct CheckQuestion {
    std::uint64_t nonce = 0;  // of the asker's incarnation
    std::uint64_t number = 0;
    AcceptorId acceptor;
    std::uint64_t voter_set = 0;
    Ballot known;
    RegisterKey key;
};

struct CheckAnswer {
    std::uint64_t nonce = 0;  // these three as in the question
    std::uint64_t number = 0;
    AcceptorId acceptor;
    bool has_newer = false;
};

void encode_check_question(const CheckQuestion& question, Buffer& out);
void encode_check_answer(const CheckAnswer& answer, Buffer& out);
// Both return nullopt for malformed bytes.
std::optional<CheckQuestion> decode_check_question(ByteView bytes);
std::optional<CheckAnswer> decode_check_answer(ByteView bytes);

class RegisterChecks {
  public:
    struct Check {
        RegisterKey key;
        Ballot known;
        VoterSet voters;
        std::function<void(std::uint64_t now_ms, bool is_newest)> done;
        std::shared_ptr<const bool> is_over;  // once it is true, the check ends without `done`
    };

    // `homes` says where the living acceptors are. It and `outbox` must outlive this object.
    RegisterChecks(std::uint64_t nonce, const std::map<AcceptorId, NodeId>& homes,
                   std::vector<Registers::Message>& outbox)
        : nonce_(nonce), homes_(homes), outbox_(outbox) {}

    void begin(Check check) { checks_.emplace(++last_number_, Running{std::move(check)}); }
    // Asks for the new checks, and again where voters have not answered in time.
    void ask(std::uint64_t now_ms, std::uint64_t quorum_round_trip_ms);
    // For a question to this node's acceptor.
    void on_question(NodeId from, const CheckQuestion& question, const Acceptor& acceptor, const VoterSet& voters);
    void on_answer(std::uint64_t now_ms, const CheckAnswer& answer);
    std::uint64_t next_tick_ms() const;

  private:
    struct Running {
        Check check;
        std::set<AcceptorId> agreed{};
        std::uint64_t ask_ms = 0;
    };

    const std::uint64_t nonce_;
    const std::map<AcceptorId, NodeId>& homes_;
    std::vector<Registers::Message>& outbox_;
    std::uint64_t last_number_ = 0;
    std::map<std::uint64_t, Running> checks_;
};

}  // namespace sedge::node
