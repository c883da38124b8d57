#include "node/core/links/link_proposer.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

constexpr std::uint64_t kLinkProposerSeed = 0x6c696e6b;
// JSON numbers are exact up to here.
constexpr std::uint64_t kLinkIdMask = (std::uint64_t{1} << 53U) - 1;

const char* link_change_text(const LinkEdit& edit) {
    switch (edit.kind) {
        case LinkEdit::Kind::create: return "created";
        case LinkEdit::Kind::replace: return "replaced";
        case LinkEdit::Kind::restore: return "restored";
        case LinkEdit::Kind::erase: return "deleted";
        case LinkEdit::Kind::note:
        case LinkEdit::Kind::alter: break;
    }
    if (!edit.paused) return "altered";
    return *edit.paused ? "paused" : "resumed";
}

}  // namespace

LinkProposer::LinkProposer(const BrokerOptions& options, Responder& responder, WriteQueue& writes, Cluster& cluster,
                           const UserDirectory& users, const LinkKeyring& keyring, const LinkDirectory& directory,
                           std::vector<Remark>& remarks)
    : responder_(responder),
      writes_(writes),
      cluster_(cluster),
      users_(users),
      keyring_(keyring),
      directory_(directory),
      remarks_(remarks),
      random_(options.random_seed ^ kLinkProposerSeed) {}

void LinkProposer::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit,
                           std::string warning) {
    if (proposals_.size() >= kMaxProposals || !responder_.accounts().begin_wait(from)) {
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::busy, "too many changes of links wait for the voters; try again"});
    }
    edit.link.definition.id = draw_id() & kLinkIdMask;
    if (edit.kind != LinkEdit::Kind::restore) edit.link.definition.created_ms = now.wall_ms;
    const std::uint64_t deadline_ms = now.monotonic_ms + cluster_.request_timeout_ms();
    const auto proposal = std::make_shared<Proposal>(
        Proposal{from, correlation_id, deadline_ms, draw_id(), std::move(edit), std::move(warning)});
    proposals_.push_back(proposal);
    cluster_.change_register(
        now, RegisterKey(kLinksKey),
        [this, proposal](const RegisterValue& current) { return change(*proposal, current); },
        [this, proposal](Now, const RegisterValue&) {
            if (!proposal->is_over) finish(proposal, proposal->if_declined.value_or(proposal->if_chosen));
        },
        std::shared_ptr<const bool>(proposal, &proposal->is_over));
}

// The registers call it for each attempt, so its last call tells the outcome.
std::optional<RegisterValue> LinkProposer::change(Proposal& proposal, const RegisterValue& current) const {
    const auto decline = [&proposal](Result<LinkResponse> result) {
        proposal.if_declined = std::move(result);
        return std::nullopt;
    };
    std::optional<LinkRegister> value = decode_link_register(current);
    if (!value) return decline(Status{ErrorCode::invalid_config, "this node cannot read the mesh's links; upgrade it"});
    if (std::ranges::count(value->changes, proposal.change_id) > 0) return decline(proposal.if_chosen);
    if (proposal.sent_revision && value->revision >= *proposal.sent_revision + LinkRegister::kMaxChanges) {
        return decline(Status{ErrorCode::unconfirmed,
                              "other clients changed links at the same time, so this change may or may not have been "
                              "made; see `sedge link list`"});
    }
    Result<LinkResponse> result = apply_link_edit(proposal.edit, keyring_, *value);
    if (!result.ok() || proposal.edit.is_check || (!result->changed && proposal.edit.paused != false))
        return decline(std::move(result));
    value->count_change(proposal.change_id);
    proposal.sent_revision = std::min(proposal.sent_revision.value_or(UINT64_MAX), value->revision);
    proposal.if_chosen = std::move(result).value();
    proposal.if_declined.reset();
    return encode_link_register(*value);
}

void LinkProposer::finish(const Handle& proposal, Result<LinkResponse> result) {
    proposal->is_over = true;
    std::erase(proposals_, proposal);
    const ConnectionId& client = proposal->from;
    responder_.accounts().end_wait(client);
    if (!result.ok()) return responder_.reject(client, proposal->correlation_id, result.status());
    if (result->changed && !proposal->edit.is_check && proposal->edit.kind != LinkEdit::Kind::note) {
        remarks_.push_back({.event = "link_changed",
                            .reason = {},
                            .is_warning = false,
                            .fields = {{"link", proposal->edit.name},
                                       {"change", link_change_text(proposal->edit)},
                                       {"by", std::string(users_.name_of(client.principal))}},
                            .client = client});
    }
    result->link = shown_link(std::move(result->link));
    result->warning += (result->warning.empty() || proposal->warning.empty() ? "" : "; ") + proposal->warning;
    // This node need not be one of the voters that have stored the change, so its own copy is awaited too.
    writes_.respond_when_durable(client, proposal->correlation_id, std::move(result).value());
}

// A change must not take effect hours later, when the voters return.
void LinkProposer::on_tick(Now now) {
    while (!proposals_.empty() && proposals_.front()->deadline_ms <= now.monotonic_ms) {
        const Handle overdue = proposals_.front();
        finish(overdue, Status{ErrorCode::unconfirmed,
                               "a majority of the voters does not answer (see: sedge cluster health); the link may "
                               "still be changed"});
    }
    if (should_check_seals()) reseal(now);
}

std::uint64_t LinkProposer::next_tick_ms() const {
    if (should_check_seals()) return 0;
    return proposals_.empty() ? UINT64_MAX : proposals_.front()->deadline_ms;
}

// It has no deadline, because it is right whenever it takes effect.
void LinkProposer::reseal(Now now) {
    sealed_version_ = directory_.version();
    if (LinkRegister known = directory_.value(); !keyring_.reseal(known)) return;
    is_resealing_ = true;
    const auto add_and_remove_copies = [this, id = draw_id()](const RegisterValue& current) {
        std::optional<LinkRegister> value = decode_link_register(current);
        if (!value || !keyring_.reseal(*value)) return std::optional<RegisterValue>();
        value->count_change(id);
        return std::optional(encode_link_register(*value));
    };
    cluster_.change_register(now, RegisterKey(kLinksKey), add_and_remove_copies, [this](Now, const RegisterValue&) {
        is_resealing_ = false;
        remarks_.push_back({.event = "link_secrets_resealed", .reason = {}, .is_warning = false});
    });
}

}  // namespace sedge::node
