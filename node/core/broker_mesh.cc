// The node in its mesh: who is there, what is agreed, and the messages between nodes.
#include <algorithm>
#include <charconv>

#include "node/core/broker_monitor.h"
#include "node/core/membership/join_message.h"
#include "node/core/base/log_entries.h"
#include "node/core/membership/member_codec.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kSmallestSegmentBytes = 8u << 20;  // nobody configures less

constexpr std::uint64_t kMembershipSeed = 0x6d656d62, kRegistersSeed = 0x72656769, kTicketsSeed = 0x7469636b;

Member self_of(const BrokerOptions& options, AcceptorId acceptor) {
    NodeFacts facts{options.node_name, options.advertised_address, options.peer_address, {}, options.software, options.labels,
                    options.start_nonce, acceptor};
    advertise_feature_level(facts, options.feature_level);
    if (options.segment_bytes < BrokerOptions().segment_bytes && facts.labels.size() < gossip_limits::kMaxLabels)
        facts.labels.emplace_back(kSegmentLabel, std::to_string(options.segment_bytes));
    return {options.node_id, options.starts << 32, MemberState::alive, std::move(facts)};
}

bool same_addresses(const std::vector<Member>& a, const std::vector<Member>& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const Member& x, const Member& y) {
        return x.id == y.id && x.facts.peer_address == y.facts.peer_address && x.facts.name == y.facts.name;
    });
}

}  // namespace

// --- Starting ---

bool Broker::State::restore_members(ByteView payload) {
    auto members = decode_members(payload);
    if (!members) return false;
    mesh.stored_members = std::move(*members);
    return true;
}

std::unique_ptr<Registers> Broker::State::make_registers() const {
    Registers::Options wanted;
    wanted.self = options.node_id;
    wanted.start_nonce = options.start_nonce;
    wanted.max_keys = mesh_limits::kMaxRegisterKeys;
    return std::make_unique<Registers>(std::move(wanted), options.random_seed ^ kRegistersSeed);
}

void Broker::State::start_mesh(Now now) {
    mesh.started_ms = now.monotonic_ms;
    // What an earlier start had sent on may still be answered, and must fit no request of this one.
    mesh.last_ticket = Random(options.random_seed ^ kTicketsSeed).next();
    mesh.next_join_ms = options.join_addresses.empty() ? UINT64_MAX : now.monotonic_ms;
    std::vector<Member> others = mesh.stored_members;
    others.insert(others.end(), options.known_members.begin(), options.known_members.end());
    for (const Member& each : others)
        if (each.id == options.node_id) mesh.life.other_address = each.facts.peer_address;
    std::erase_if(others, [this](const Member& each) { return each.id == options.node_id; });
    const bool founds = options.founds && others.empty() && !mesh.has_acceptor;
    mesh.registers->start(now.monotonic_ms, founds);
    mesh.membership = std::make_unique<Membership>(self_of(options, mesh.has_acceptor ? mesh.registers->acceptor_id() : AcceptorId{}),
                                                   options.membership, options.random_seed ^ kMembershipSeed);
    if (!others.empty()) mesh.membership->meet(now.monotonic_ms, others);
    mesh.registers->on_members(mesh.membership->members());
    mesh.members_changed = true;
    clocks.review(now, options.node_id, mesh.membership->members());
    restore_feature_level();
    if (!others.empty()) check_in(now, false);
    renew_lazy_logs();
    const bool decides_alone = mesh.registers->is_only_voter() && mesh.membership->known() <= 1;
    for (const auto& [name, topic] : catalogue.topics()) {
        make_roles(*topic);
        // Topics from before there was a mesh become agreed ones, and so do those that damage has taken out of this node's memory.
        if (!decides_alone || is_backed_by_memory(topic_key(name), *topic)) continue;
        mesh.registers->change(
            now.monotonic_ms, topic_key(name),
            [value = encode_topic_register({false, topic->description})](const RegisterValue&) { return std::optional(value); },
            [](const Registers::Outcome&) {});
    }
}

// --- Each turn ---

void Broker::State::tick_mesh(Now now) {
    // Whoever is not even asked must not seem dead.
    if (mesh.life.may_speak() && now.monotonic_ms >= mesh.membership->next_tick_ms()) mesh.membership->on_tick(now.monotonic_ms);
    if (now.monotonic_ms >= mesh.registers->next_tick_ms()) mesh.registers->on_tick(now.monotonic_ms);
    if (now.monotonic_ms >= mesh.next_voters_ms) {
        want_voters(now);
        raise_feature_level(now);
    }
    if (now.monotonic_ms >= mesh.next_roles_ms) tick_roles(now);
    if (shutting_down) hand_over(now);
    if (now.monotonic_ms >= mesh.next_join_ms) ask_to_join(now);
    if (now.monotonic_ms >= mesh.life.next_ms) tick_life(now);
    if (!mesh.forwarded.empty()) expire_forwarded(now);
    if (!mesh.topic_changes.empty()) expire_topic_changes(now);
    if (!mesh.recoveries.empty()) tick_recoveries(now);
}

std::uint64_t Broker::State::next_mesh_tick_ms() const {
    if (mesh.membership == nullptr) return UINT64_MAX;
    const bool alone = mesh.membership->known() <= 1;
    std::uint64_t next = std::min({mesh.registers->next_tick_ms(), mesh.next_roles_ms, mesh.catch_up.next_ms(), mesh.life.next_ms});
    if (alone) next = std::min(next, mesh.next_join_ms);
    if (!alone) next = std::min(next, mesh.next_voters_ms);
    if (!alone && mesh.life.may_speak()) next = std::min(next, mesh.membership->next_tick_ms());
    for (const auto& [ticket, each] : mesh.forwarded) next = std::min(next, each.deadline_ms);
    if (!mesh.topic_changes.empty()) next = std::min(next, mesh.topic_changes.front().deadline_ms);
    for (const MadeTopic& each : mesh.made) next = std::min(next, each.deadline_ms);
    for (const auto& [id, each] : mesh.recoveries) next = std::min(next, each.deadline_ms);
    return next;
}

void Broker::State::pump_mesh(Now now) {
    pump_membership(now);
    // What is agreed may lead to new changes at once; each round ends with messages or entries, so this ends.
    for (int rounds = 0; rounds < 8; ++rounds) {
        for (auto& [key, chosen] : mesh.registers->take_news()) mesh.news.push_back(std::move(key));
        apply_news(now);
        for (auto& finish : std::exchange(mesh.finished, {})) finish(now);
        if (!mesh.made.empty()) answer_made(now);
        if (!mesh.registers->has_output() && mesh.held_output.empty()) break;
        if (!pump_registers(now)) break;
    }
    store_marks(now);
    flush_outbox();
}

// Each request leaves a reply, and most of them an entry.
bool Broker::State::holds_many_votes() const {
    const Registers::Output& held = mesh.held_output;
    return std::max(held.entries.size(), held.messages_when_durable.size()) >= mesh_limits::kMaxHeldVotes;
}

bool Broker::State::pump_registers(Now now) {
    Registers::Output& output = mesh.held_output;
    const bool is_stuck = holds_many_votes();
    output.add(mesh.registers->take_output());
    const auto messages = std::exchange(output.messages, {});
    if (!segment.is_open()) return false;  // nobody hears of a node that cannot store; what is lost is sent again
    for (const Registers::Message& message : messages) {
        if (message.to != options.node_id)
            send_peer(message.to, message.kind, message.payload);
        else if (!is_stuck || message.kind != PeerKind::register_request)  // it will ask itself again
            mesh.registers->on_message(now.monotonic_ms, options.node_id, message.kind, message.payload);
    }
    std::uint64_t bytes = 0;
    for (const JournalEntry& entry : output.entries) bytes += SegmentBudget::entry_bytes(entry.payload.size());
    if (bytes > 0 && !make_room(now, bytes, RoomFor::upkeep).ok()) return false;
    for (JournalEntry& entry : output.entries) {
        turn_syncs = true;
        turn.makes_acceptor = turn.makes_acceptor || entry.type == EntryType::acceptor_made;
        add_entry(std::move(entry));
    }
    std::move(output.messages_when_durable.begin(), output.messages_when_durable.end(), std::back_inserter(turn.register_messages));
    output = {};
    return true;
}

void Broker::State::pump_membership(Now now) {
    for (const Membership::Change& change : mesh.membership->take_changes()) {
        mesh.members_changed = true;
        monitor->on_member(change);
        const bool is_down = !change.now.is_living();
        if (!is_down && mesh.life.may_speak()) send_peer(change.now.id, PeerKind::clock, encode_number(now.wall_ms).view());
        if (!is_down) continue;
        for (auto& [ticket, each] : mesh.forwarded)
            if (each.to == change.now.id) each.deadline_ms = now.monotonic_ms;
    }
    if (std::exchange(mesh.members_changed, false)) {
        mesh.registers->on_members(mesh.membership->members());
        note_full_disks(mesh.membership->members());
        clocks.review(now, options.node_id, mesh.membership->members());
        store_members(now);
        if (mesh.replicated_partitions > 0) mesh.next_roles_ms = now.monotonic_ms;
        if (mesh.life.check_in) ask_newcomers(now);
    }
    for (const Membership::Outgoing& each : mesh.membership->take_messages()) {
        if (!mesh.life.may_speak()) continue;
        Buffer payload;
        encode_gossip(each.message, payload);
        send_peer(each.to, PeerKind::gossip, payload);
        if (std::holds_alternative<Digest>(each.message.body)) send_peer(each.to, PeerKind::clock, encode_number(now.wall_ms).view());
    }
}

// A memory that a power cut may still take must not be let in among the voters: so others hear of it only now.
void Broker::State::on_acceptor_stored() {
    if (!std::exchange(mesh.has_acceptor, true)) tell_memory(mesh.registers->acceptor_id());
}

void Broker::State::tell_memory(AcceptorId memory) {
    NodeFacts facts = mesh.membership->self().facts;
    if (facts.acceptor == memory) return;
    facts.acceptor = memory;
    mesh.membership->update_facts(std::move(facts));
    mesh.members_changed = true;
}

// So that a restart finds somebody of its mesh.
void Broker::State::store_members(Now now) {
    std::vector<Member> members = mesh.membership->members();
    if (members.size() <= 1 && mesh.stored_members.empty()) return;
    if (same_addresses(members, mesh.stored_members)) return;
    SharedBytes payload = SharedBytes::take(encode_members(members));
    if (!make_room(now, SegmentBudget::entry_bytes(payload.size()), RoomFor::upkeep).ok()) return;
    add_entry({EntryType::members, {}, {}, std::move(payload)});
    turn_syncs = true;
    mesh.stored_members = std::move(members);
}

// Whatever is agreed has to fit the checkpoint of each node.
std::uint64_t Broker::State::smallest_segment_bytes() const {
    std::uint64_t smallest = options.segment_bytes;
    for (const Member& each : mesh.membership->members()) {
        const std::string_view text = label_of(each, kSegmentLabel);
        std::uint64_t bytes = 0;
        if (std::from_chars(text.data(), text.data() + text.size(), bytes).ec == std::errc() && bytes >= kSmallestSegmentBytes)
            smallest = std::min(smallest, bytes);
    }
    return smallest;
}

// --- Who is who ---

bool Broker::State::is_alive(NodeId id) const {
    const Member* known = member(id);
    return known != nullptr && known->is_living();
}

std::string Broker::State::name_of(NodeId id) const {
    const Member* known = member(id);
    return known == nullptr ? "" : known->facts.name;
}

}  // namespace sedge::node
