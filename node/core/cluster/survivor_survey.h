// Finds out which members are alive, by asking them, and collects the newest value of each register that any of them
// holds. A forced quorum begins with it. Gossip cannot do this job, because a node that has restarted without a
// majority does not gossip.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "node/core/cluster/cluster.h"
#include "node/core/consensus/survey_messages.h"

namespace sedge::node {

class SurvivorSurvey {
  public:
    enum class Finding : std::uint8_t {
        none_yet,
        majority_alive,
        yields,       // a member with a lower id is making a survey too
        no_majority,  // every survivor has sent all its values
        incomplete,   // a member is alive, but has not sent its values in time
    };

    SurvivorSurvey(const BrokerOptions& options, const Lifecycle& lifecycle, Cluster& cluster, PeerSender& peers)
        : options_(options), lifecycle_(lifecycle), cluster_(cluster), peers_(peers) {}

    void begin(Now now, std::uint64_t nonce);
    void end() { running_.reset(); }
    // Repeats the requests that are due. It and the two calls below require a survey that has begun.
    Finding review(Now now);
    // This node is one of them.
    std::set<NodeId> survivors() const;
    std::map<RegisterKey, RegisterValue> values();

    // These two return false if the payload does not decode.
    bool on_request(const PeerEnvelope& envelope);
    bool on_page(Now now, const PeerEnvelope& envelope);

  private:
    struct Peer {
        AcceptorId voter;
        RegisterKey next;
        bool has_responded = false;
        bool is_done = false;
        std::uint64_t resend_ms = 0;
    };
    struct Running {
        std::uint64_t nonce = 0;
        std::uint64_t listens_until_ms = 0;
        std::uint64_t deadline_ms = 0;
        bool yields = false;
        std::map<NodeId, Peer> peers{};
        std::map<RegisterKey, ChosenValue> newest{};
    };

    AcceptorId own_vote() const;
    void request(Now now, NodeId node, Peer& peer);
    void merge(RegisterNews&& values);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Cluster& cluster_;
    PeerSender& peers_;
    std::optional<Running> running_;
};

}  // namespace sedge::node
