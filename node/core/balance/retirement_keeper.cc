#include "node/core/balance/retirement_keeper.h"

#include <algorithm>
#include <utility>

#include "node/core/membership/join_message.h"

namespace sedge::node {
namespace {

std::string removed_text(const std::string& node) {
    return "node '" + node +
           "' was removed from its mesh (sedge node remove), so it stops. To use this machine again, start sedged with "
           "an empty data directory and --join";
}

// How the sender describes itself, in the messages that a node without peers keeps sending.
std::optional<Member> sender_described_in(const PeerEnvelope& envelope) {
    if (envelope.kind == PeerKind::join_request) {
        auto request = decode_join_request(envelope.payload);
        return request ? std::optional(std::move(request->self)) : std::nullopt;
    }
    const auto gossip = envelope.kind == PeerKind::gossip ? decode_gossip(envelope.payload) : std::nullopt;
    if (!gossip) return std::nullopt;
    const auto found = std::ranges::find(gossip->rumours, envelope.from, &Member::id);
    return found == gossip->rumours.end() ? std::nullopt : std::optional(*found);
}

const char* stage_event(Retirement::Stage stage) {
    switch (stage) {
        case Retirement::Stage::draining: return "node_draining";
        case Retirement::Stage::drained: return "node_drained";
        case Retirement::Stage::removing: return "node_removing";
        case Retirement::Stage::leaving: return nullptr;
    }
    return nullptr;
}

void log_retirements(const Retirements& before, const Retirements& now, std::vector<Remark>& remarks) {
    const auto log = [&remarks](const char* event, const std::string& node) {
        if (event != nullptr) remarks.push_back({event, {}, false, false, {{"node", node}}});
    };
    for (const Retirement& each : now.retiring) {
        const Retirement* earlier = before.find(each.name);
        if (earlier == nullptr || earlier->stage != each.stage) log(stage_event(each.stage), each.name);
    }
    for (const Retirement& each : before.retiring) {
        if (now.find(each.name) != nullptr) continue;
        const bool is_removed = std::ranges::any_of(now.removed, [&](const RemovedNode& node) {
            return node.name == each.name && std::ranges::count(before.removed, node) == 0;
        });
        log(is_removed ? "node_removed" : "node_reinstated", each.name);
    }
}

}  // namespace

void RetirementKeeper::start(Now now) {
    const RegisterValue* stored = cluster_.registers().remembered(RegisterKey(kRetirementsKey));
    if (auto retirements = stored == nullptr ? std::nullopt : decode_retirements(*stored))
        apply(now, std::move(*retirements));
}

void RetirementKeeper::on_register(Now now, ByteView value) {
    auto retirements = decode_retirements(value);
    if (!retirements) return;
    cluster_.registers().remember(RegisterKey(kRetirementsKey));
    log_retirements(this->value(), *retirements, remarks_);
    // This is the last chance: a member's address is forgotten with the member.
    for (const RemovedNode& each : retirements->removed) {
        const Member* member = each.id == options_.node_id ? nullptr : cluster_.member(each.id);
        if (member != nullptr && member->is_living()) send_register(each.id, member->facts.peer_address);
    }
    apply(now, std::move(*retirements));
}

void RetirementKeeper::apply(Now now, Retirements retirements) {
    if (retirements.is_removed(options_.node_id) && !value().is_removed(options_.node_id))
        remarks_.push_back({std::string(kRemovedEvent), removed_text(options_.node_name)});
    cluster_.membership().set_retirements(std::move(retirements));
    learned_ms_ = now.monotonic_ms;
}

bool RetirementKeeper::reject_if_removed(const PeerEnvelope& envelope) {
    if (!value().is_removed(envelope.from)) return false;
    const auto sender = sender_described_in(envelope);
    if (!sender || sender->facts.peer_address.empty() || envelope.from == options_.node_id) return true;
    send_register(envelope.from, sender->facts.peer_address);
    return true;
}

// The voters come first, because a node drops the messages of a later generation until it knows that generation.
void RetirementKeeper::send_register(NodeId to, const std::string& address) {
    for (const RegisterKey& key : {RegisterKey(kVotersKey), RegisterKey(kRetirementsKey)}) {
        const ChosenValue* known = cluster_.registers().known(key);
        if (known == nullptr) continue;
        Buffer update;
        encode_register_news({{key, *known}}, update);
        peers_.send_to_address(to, address, peers_.envelope(to, PeerKind::register_news, update));
    }
}

void RetirementKeeper::compare_and_set(Now now, const Retirements& expected, Retirements wanted,
                                       const std::shared_ptr<const bool>& is_over,
                                       std::function<void(Now, bool)> then) {
    const bool changes = wanted != expected;
    if (changes) wanted.revision = expected.revision + 1;
    cluster_.change_register(
        now, RegisterKey(kRetirementsKey),
        [changes, expected, wanted](const RegisterValue& current) -> std::optional<RegisterValue> {
            if (!changes || decode_retirements(current) != expected) return std::nullopt;
            return encode_retirements(wanted);
        },
        [is_over, wanted, then = std::move(then)](Now later, const RegisterValue& chosen) {
            if (!*is_over) then(later, decode_retirements(chosen) == wanted);
        },
        is_over);
}

}  // namespace sedge::node
