// Proves that the catalogue lacks no topic and no partition that the mesh had at some moment.
//
// A quorum of the voters lists its topic registers, and so names every topic that was created. A listed topic that the
// catalogue lacks may be deleted, or never have been chosen, so its register is read. Concurrent callers share a
// listing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/consensus/survey_messages.h"
#include "node/core/log/catalogue.h"

namespace sedge::node {

class TopicListing final : public Part {
  public:
    using Ticket = std::uint64_t;

    TopicListing(const CoreContext& context, Cluster& cluster, PeerSender& peers)
        : options_(context.options), catalogue_(context.catalogue), cluster_(cluster), peers_(peers) {}

    // is_done() holds once the catalogue has what the mesh had at this call. That needs a majority of the voters.
    Ticket request();
    bool is_done(Ticket ticket) const { return finished_ >= ticket; }

    // False if the payload does not decode.
    bool on_page(Now now, const PeerEnvelope& envelope);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return finished_ < wanted_ ? next_review_ms_ : UINT64_MAX; }

  private:
    struct Voter {
        RegisterKey next;
        std::uint64_t requests = 0, resend_ms = 0;
    };
    struct Missing {
        Ballot listed;
        bool is_reading = false, is_read = false;
    };
    struct Round {
        std::uint64_t nonce = 0, voter_set = 0;
        std::map<NodeId, Voter> voters{};
        std::set<AcceptorId> complete{};
        std::map<RegisterKey, Missing> missing{};
        std::shared_ptr<bool> is_over = std::make_shared<bool>(false);
    };

    void begin();
    void end();
    void ask_voters(Now now);
    void note_missing(const RegisterNews& listed);
    void read_missing(Now now);
    bool lacks(const RegisterValue& topic) const;

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    PeerSender& peers_;
    std::unique_ptr<Round> round_;
    Ticket wanted_ = 0, started_ = 0, finished_ = 0;
    std::uint64_t next_review_ms_ = 0;
};

}  // namespace sedge::node
