// Carries out clients' changes of one register, and owns each until its client has a response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "node/core/cluster/voter_manager.h"
#include "node/core/peer/responder.h"

namespace sedge::node {

class RegisterEditor {
  public:
    static constexpr std::size_t kMaxProposals = 128;

    // The register's next value, or nullopt to keep the present one. It runs for each attempt.
    using Edit = std::function<Result<std::optional<RegisterValue>>(const RegisterValue& current)>;
    // Responds to an edit that has succeeded. It has changed the register if any attempt has, since a later one may
    // find that attempt's value.
    using Done = std::function<void(Now, bool has_changed)>;

    // `subject` names the register's content in messages, in the plural.
    RegisterEditor(Responder& responder, Cluster& cluster, const VoterManager& voters, std::string_view key,
                   std::string_view subject)
        : responder_(responder), cluster_(cluster), voters_(voters), key_(key), subject_(subject) {}

    // Rejects the request itself if the edit fails. `shard` is the key, for content that is spread over several
    // registers.
    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Edit edit, Done done,
                 std::string_view shard = {});
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const { return proposals_.empty() ? UINT64_MAX : proposals_.front()->deadline_ms; }

  private:
    struct Proposal {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::uint64_t deadline_ms = 0;
        Done done;
        Status status{};
        bool has_changed = false, is_over = false;
    };

    void finish(Now now, const std::shared_ptr<Proposal>& proposal);

    Responder& responder_;
    Cluster& cluster_;
    const VoterManager& voters_;
    const std::string_view key_, subject_;
    std::deque<std::shared_ptr<Proposal>> proposals_;  // oldest first
};

}  // namespace sedge::node
