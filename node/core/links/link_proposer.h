// Proposes changes of the links' register to the voters, and owns each proposal until its client has a response.
// A response that changes nothing rests on a read of a majority, so it is never stale.
//
// It also proposes the changes that a new mesh secret needs; see LinkKeyring.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "node/core/access/user_directory.h"
#include "node/core/base/random.h"
#include "node/core/journal/write_queue.h"
#include "node/core/links/link_directory.h"
#include "node/core/links/link_edit.h"

namespace sedge::node {

class LinkProposer {
  public:
    static constexpr std::size_t kMaxProposals = 128;

    LinkProposer(const BrokerOptions& options, Responder& responder, WriteQueue& writes, Cluster& cluster,
                 const UserDirectory& users, const LinkKeyring& keyring, const LinkDirectory& directory,
                 std::vector<Remark>& remarks);

    // `warning` goes into the response.
    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit, std::string warning);
    // Cancels the proposals that are overdue, and reseals.
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;

  private:
    struct Proposal {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::uint64_t deadline_ms = 0;
        std::uint64_t change_id = 0;
        LinkEdit edit;
        std::string warning;
        bool is_over = false;
        // The lowest revision with this change that voters may have accepted, and the response that belongs to it.
        std::optional<std::uint64_t> sent_revision{};
        LinkResponse if_chosen{};
        std::optional<Result<LinkResponse>> if_declined{};
    };
    using Handle = std::shared_ptr<Proposal>;

    std::optional<RegisterValue> change(Proposal& proposal, const RegisterValue& current) const;
    void finish(const Handle& proposal, Result<LinkResponse> result);
    void reseal(Now now);
    bool should_check_seals() const { return !is_resealing_ && sealed_version_ != directory_.version(); }
    std::uint64_t draw_id() { return random_.next() | 1U; }

    Responder& responder_;
    WriteQueue& writes_;
    Cluster& cluster_;
    const UserDirectory& users_;
    const LinkKeyring& keyring_;
    const LinkDirectory& directory_;
    std::vector<Remark>& remarks_;
    Random random_;
    std::vector<Handle> proposals_;     // oldest first
    std::uint64_t sealed_version_ = 0;  // of the directory, when its secrets were last checked
    bool is_resealing_ = false;
};

}  // namespace sedge::node
