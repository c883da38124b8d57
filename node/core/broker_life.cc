// This start of the process in its node's life (docs/replication.md): it asks what others know of its disk, takes the node's register, and only then does
// it act for its node. What an older disk says of itself is worth nothing: its logs and its voter's memory get new ids.
#include <algorithm>
#include <map>

#include "node/core/broker_state.h"
#include "node/core/membership/join_message.h"
#include "node/core/base/log_entries.h"

namespace sedge::node {

using Stage = LifeState::Stage;

// --- What the disk is ---

void Broker::on_synced(std::uint64_t commit) {
    LifeState& life = state_->mesh.life;
    life.synced = std::max(life.synced, commit);
}

DiskMark Broker::State::own_disk() const {
    const AcceptorId memory = mesh.registers->acceptor_id();
    const DiskMarks& marks = mesh.life.marks;
    return {memory, std::max(marks.own(mesh.life.synced), marks.most(memory))};  // the second: see renew_disk()
}

void Broker::State::hear_disk_mark(const PeerEnvelope& envelope) {
    const auto admitted = mesh.life.nonces.find(envelope.from);
    const Member* sender = member(envelope.from);
    // Gossip may know of a newer incarnation before its register update arrives.
    const bool is_admitted = admitted != mesh.life.nonces.end() && admitted->second == envelope.from_nonce && sender != nullptr &&
                             sender->facts.start_nonce == envelope.from_nonce;
    if (is_admitted)
        mesh.life.marks.hear_admitted(envelope.from, envelope.from_nonce, envelope.disk);
    else
        mesh.life.marks.hear(envelope.from, envelope.disk);
}

// Beside what is written anyway, now and then: a mesh that is idle stays so.
void Broker::State::store_marks(Now now) {
    LifeState& life = mesh.life;
    if (now.monotonic_ms < life.next_marks_ms || !life.marks.has_changed() || (turn_entries.empty() && coalescer.empty())) return;
    SharedBytes payload = life.marks.encode();
    if (!segment.fits(turn_entry_bytes + SegmentBudget::entry_bytes(payload.size()), RoomFor::upkeep)) return;
    add_marks(std::move(payload));
    life.next_marks_ms = now.monotonic_ms + life_limits::kStoreMarksMs;
}

void Broker::State::add_marks(SharedBytes encoded) {
    turn.ends_asking = turn.ends_asking || mesh.life.marks.is_told();
    turn_syncs = turn_syncs || turn.ends_asking;
    add_entry({EntryType::disk_marks, {}, {}, std::move(encoded)});
}

// What topics with durability=os had acknowledged may have been in the machine's memory only. The first checkpoint stores the new ids.
void Broker::State::renew_lazy_logs() {
    const LifeState& life = mesh.life;
    if (life.ended_cleanly || life.machine_boot == 0 || options.machine_boot == 0 || life.machine_boot == options.machine_boot) return;
    for (const auto& [name, topic] : catalogue.topics())
        for (const auto& partition : topic->partitions)
            if (partition->log != nullptr && !topic->description.config.sync) partition->log->id = LogId{random.next()};
}

void Broker::State::store_clean_end(Now now) {
    if (options.machine_boot == 0 || mesh.replicated_partitions == 0 || !make_room(now, SegmentBudget::entry_bytes(8), RoomFor::upkeep).ok()) return;
    add_entry({EntryType::machine_boot, {}, {}, encode_number(0)});
    turn_syncs = true;
}

// --- Asking the others ---

void Broker::State::check_in(Now now, bool is_announced) {
    LifeState& life = mesh.life;
    life.marks.ask(life.synced);
    const DiskMark disk = own_disk();
    life.stage = Stage::asking;
    life.knows_topics = false;
    life.check_in.emplace(disk, now.monotonic_ms);
    life.is_announced = is_announced;
    life.next_ms = now.monotonic_ms;
    mesh.registers->keep_silent(now.monotonic_ms, true);
    // At another address than before it may be a copy: the original has time to say so.
    const bool has_moved = !life.other_address.empty() && life.other_address != options.peer_address;
    if (has_moved) life.listens_until_ms = std::max(life.listens_until_ms, now.monotonic_ms + life_limits::kEveryoneMs);
}

void Broker::State::tick_life(Now now) {
    LifeState& life = mesh.life;
    if (life.stage == Stage::claiming) return wait_for_voters(now);
    if (life.stage == Stage::renewing) return finish_claim(now);
    if (life.stage == Stage::settled) {
        life.knows_topics = true;
        life.next_ms = UINT64_MAX;
        return;
    }
    const std::uint64_t passed_ms = now.monotonic_ms - life.check_in->began_ms();
    life.next_ms = now.monotonic_ms + std::clamp(passed_ms / 2, life_limits::kAskAgainMs, life_limits::kMostAskAgainMs);
    ask_everybody(now);
    review_life(now);
}

void Broker::State::ask_newcomers(Now now) {
    ask_everybody(now, true);
    review_life(now);
}

// Not only the members: another process may be this node at the address that it had, or at the one that others know.
void Broker::State::ask_everybody(Now now, bool only_new) {
    std::map<std::string, NodeId> wanted;  // by address; 0: nobody knows who is there
    for (const Member& each : mesh.membership->members()) wanted[each.facts.peer_address] = each.id;
    for (const std::string& address : options.join_addresses) wanted.emplace(address, NodeId{});
    CheckIn* check_in = mesh.life.check_in ? &*mesh.life.check_in : nullptr;
    wanted.emplace(mesh.life.other_address, NodeId{});
    if (check_in != nullptr) wanted.emplace(check_in->elsewhere().value_or(""), NodeId{});
    wanted.erase("");
    wanted.erase(options.peer_address);
    const bool is_early = check_in != nullptr && now.monotonic_ms < check_in->began_ms() + life_limits::kEveryoneMs;
    for (const auto& [address, id] : wanted) {
        const bool is_new = check_in == nullptr || check_in->is_new(address);
        if (!is_new && (only_new || (is_early && check_in->has_all_of(id)))) continue;
        // Those of the configuration are asked for all members, once: the known ones may all have moved.
        const bool is_configured = std::find(options.join_addresses.begin(), options.join_addresses.end(), address) != options.join_addresses.end();
        ask_about_life(address, is_new && is_configured ? NodeId{} : id);
    }
}

// `whom`: 0 is whoever is there, who tells of all members.
void Broker::State::ask_about_life(const std::string& address, NodeId whom) {
    Buffer payload;
    encode_join_request({mesh.membership->self()}, payload);
    SendPeer send{NodeId{}, address, {}, {}};
    PeerEnvelope envelope{kPeerVersion, {}, options.node_id, options.start_nonce, whom, PeerKind::join_request, payload};
    envelope.disk = mesh.life.check_in ? mesh.life.check_in->disk() : own_disk();
    encode_peer_envelope(envelope, send.header);
    effects.peer_sends.push_back(std::move(send));
}

// To where the question came from: another process may have the name or even the id of who asks.
void Broker::State::answer_join(const PeerEnvelope& asked, const std::string& address, const JoinAnswer& answer) {
    const auto send = [&](PeerKind kind, const Buffer& payload) {
        PeerEnvelope envelope{kPeerVersion, options.mesh_id, options.node_id, options.start_nonce, asked.from, kind, payload};
        envelope.yours = {asked.disk.memory, mesh.life.marks.most(asked.disk.memory)};
        envelope.asked_by = asked.from_nonce;
        SendPeer message{asked.from, address, {}, {}};
        encode_peer_envelope(envelope, message.header);
        effects.peer_sends.push_back(std::move(message));
    };
    if (address.empty()) return;
    Buffer payload;
    // Whoever was replaced while it was cut off hears of it here: what is sent to its node goes to its successor.
    const RegisterKey key = life_key(asked.from);
    if (const ChosenValue* life = mesh.registers->known(key); life != nullptr) {
        encode_register_news({{key, *life}}, payload);
        send(PeerKind::register_news, payload);
        payload.clear();
    }
    encode_join_answer(answer, payload);
    send(PeerKind::join_answer, payload);
}

// A process that says to be this very node. While neither of the two is settled, the disk that has more decides.
void Broker::State::answer_double(const PeerEnvelope& asked, const std::string& address) {
    if (asked.from_nonce == options.start_nonce || (!mesh.life.may_replicate() && own_disk().synced < asked.disk.synced)) return;
    answer_join(asked, address, {node_name() + " runs already, at " + options.peer_address + ", and this data directory is a copy of its: "
                                 "start with an empty one, and another --name", {}, {}});
}

void Broker::State::on_join_answer(Now now, const PeerEnvelope& envelope) {
    LifeState& life = mesh.life;
    const auto answer = decode_join_answer(envelope.payload);
    if (!answer || (envelope.asked_by != 0 && envelope.asked_by != options.start_nonce)) return;
    const bool is_double = envelope.from == options.node_id;
    if (is_double && envelope.asked_by == 0) return;  // whoever answers for this very node knows which start asked
    if (!answer->refused.empty()) {
        if (life.stage != Stage::asking) return;
        // A name may seem to be taken until the others know that its last owner is dead.
        if (is_double || life.refusals.is_final(now.monotonic_ms)) end_process(answer->refused);
        return;
    }
    if (is_double || answer->mesh_id != options.mesh_id) return;
    const bool is_about_this_disk = life.check_in && envelope.yours.memory == life.check_in->disk().memory;
    CheckIn::Answer heard{{}, is_about_this_disk ? envelope.yours.synced : 0, {}};
    std::vector<Member> others;
    for (const Member& each : answer->members) {
        if (each.id == envelope.from) heard.memory = each.facts.acceptor;
        if (each.id == envelope.from) heard.feature_level = feature_level_of(each);
        if (each.id != options.node_id) {
            if (life.stage != Stage::asking || mesh.membership->find(each.id) == nullptr) others.push_back(each);
            continue;
        }
        const bool is_elsewhere = each.facts.start_nonce != options.start_nonce && each.facts.peer_address != options.peer_address;
        if (is_elsewhere && each.is_living()) heard.elsewhere = each.facts.peer_address;
        mesh.membership->outlive(each);  // also a copy's start that was taken for this one's
    }
    if (!others.empty()) mesh.membership->meet(now.monotonic_ms, others);
    if (life.stage != Stage::asking) return;
    life.check_in->on_answer(envelope.from, std::move(heard));
    review_life(now);
}

// --- What follows from it ---

void Broker::State::announce(Now now) {
    if (std::exchange(mesh.life.is_announced, true)) return;
    mesh.membership->meet(now.monotonic_ms, mesh.membership->members());
    if (const auto somebody = mesh.life.check_in->somebody()) mesh.registers->ask_for_news(*somebody);  // who votes, above all
}

void Broker::State::review_life(Now now) {
    LifeState& life = mesh.life;
    // A memory that the register names must not be lost with the power: the next start would seem to be on another disk.
    if (life.stage != Stage::asking || !segment.is_open() || !mesh.has_acceptor) return;
    if (life.check_in->elsewhere() || now.monotonic_ms < life.listens_until_ms) return;
    if (life.check_in->was_answered()) announce(now);
    const std::uint64_t passed_ms = now.monotonic_ms - life.check_in->began_ms();
    if (mesh.membership->known() <= 1 && passed_ms < life_limits::kEveryoneMs) return;  // somebody spoke, who will say who it is
    std::vector<NodeId> living;
    for (const Member& each : mesh.membership->members())
        if (each.id != options.node_id && each.is_living()) living.push_back(each.id);
    if (!life.check_in->is_complete(now.monotonic_ms, mesh.registers->voters(), living)) return;
    announce(now);
    const bool may_have_forgotten = options.starts > 1 && !life.is_older && !life.check_in->is_older();
    if (may_have_forgotten && options.feature_level >= kFeatureLevel2 && !has_copied_votes(now)) return;
    if (!life.is_older && (life.check_in->is_older() || life.marks.has_lost_votes())) {
        life.is_older = true;
        life.most_heard = life.check_in->most_heard();
        life.keeps_logs = !life.check_in->is_older();
        life.keeps_memory = is_memory_needed();
        if (life.keeps_memory) return recall_registers(now);
    }
    // Meanwhile it may have heard that others vote, too.
    if (life.keeps_memory && !life.have_all_forgotten) life.keeps_memory = is_memory_needed();
    claim_life(now);
}

// A voter that lives and does not deliver its votes must not keep this node from starting.
bool Broker::State::has_copied_votes(Now now) {
    LifeState& life = mesh.life;
    if (!life.copies_votes_since_ms) life.copies_votes_since_ms = now.monotonic_ms;
    // The disk may have forgotten the mesh's feature level too, so each node is asked that is known to understand the request.
    const auto understands = [&](NodeId node) {
        const Member* known = member(node);
        return std::max({feature_level(), life.check_in->feature_level_of(node), known == nullptr ? 0 : feature_level_of(*known)}) >= kFeatureLevel2;
    };
    // A node that was partitioned may report a living voter as dead. That voter gets the time to respond, and then to refute.
    const bool is_early = now.monotonic_ms < life.check_in->began_ms() + life_limits::kEveryoneMs;
    const bool awaits_refutation = std::ranges::any_of(mesh.membership->members(), [&](const Member& each) {
        const bool is_dead_voter = each.state == MemberState::dead && mesh.registers->voters().contains(each.facts.acceptor);
        return is_dead_voter && (is_early || life.check_in->has_answer_of(each.id));
    });
    const bool has_all = mesh.registers->copy_votes(now.monotonic_ms, understands) && !awaits_refutation;
    if (has_all || now.monotonic_ms >= *life.copies_votes_since_ms + life_limits::kCopyVotesMs) return true;
    life.next_ms = std::min(life.next_ms, now.monotonic_ms + life_limits::kAskAgainMs);
    return false;
}

// Can nothing be agreed on without this disk's memory? While a change lets others vote, too, it decides nothing alone, but no other can end the change.
bool Broker::State::is_memory_needed() const { return mesh.registers->voters().voters == std::vector{mesh.registers->acceptor_id()}; }

// Nothing can be agreed on without this disk's memory, and it has forgotten: the others tell it what they know, before it says anything.
void Broker::State::recall_registers(Now now) {
    std::vector<NodeId> others;
    for (const Member& each : mesh.membership->members())
        if (each.id != options.node_id && each.is_living()) others.push_back(each.id);
    mesh.registers->recall(others);
    mesh.life.listens_until_ms = mesh.life.next_ms = now.monotonic_ms + life_limits::kRecallMs;
}

// A change of voters that lets the old memory in, or keeps it, would wait for it, and this start for that change. Nobody is to count on it.
void Broker::State::leave_voter_change() {
    const VoterSet& set = mesh.registers->voters();
    const auto has = [old = mesh.registers->acceptor_id()](const std::vector<AcceptorId>& voters) {
        return std::find(voters.begin(), voters.end(), old) != voters.end();
    };
    if (!has(set.voters) || has(set.next)) tell_memory({});
}

// A majority of the voters may have started on older disks at once: backups of a whole mesh, taken one after the other, or disks that lied about
// their syncs when the power went. Then each waits for the others to let its new memory in, for ever. So when all voters are there and nothing is
// decided for long, nobody is left who remembers more, and the old memories have to do.
void Broker::State::wait_for_voters(Now now) {
    LifeState& life = mesh.life;
    life.next_ms = now.monotonic_ms + life_limits::kLookAgainMs;
    leave_voter_change();
    const auto members = mesh.membership->members();
    const std::vector<AcceptorId> voters = mesh.registers->voters().everyone();
    const bool all_there = std::all_of(voters.begin(), voters.end(), [&](AcceptorId voter) {
        return std::any_of(members.begin(), members.end(), [&](const Member& each) {
            return each.facts.acceptor == voter && each.state == MemberState::alive && can_store(each.id);
        });
    });
    if (!all_there) life.voters_there_since_ms = now.monotonic_ms;
    if (now.monotonic_ms < life.voters_there_since_ms + life_limits::kForgottenMs) return;
    life.keeps_memory = life.have_all_forgotten = true;
    check_in(now, true);
    recall_registers(now);
}

// The checkpoint that begins a segment stores all of it at once. False: there is no room for one now.
bool Broker::State::renew_disk(Now now) {
    if (!segment.can_roll(RoomFor::upkeep)) return false;
    close_turn(now);
    for (const auto& [name, topic] : catalogue.topics())
        for (const auto& partition : topic->partitions)
            if (partition->log != nullptr && !mesh.life.keeps_logs) partition->log->id = LogId{random.next()};
    if (mesh.life.keeps_memory) {
        // What it lost is known from here on.
        mesh.life.marks.hear(options.node_id, {mesh.registers->acceptor_id(), mesh.life.most_heard});
    } else {
        mesh.registers->replace_acceptor(mesh.life.next_memory);
        tell_memory({});  // on_acceptor_stored() tells the new one
        mesh.has_acceptor = false;
    }
    roll(now);
    turn.makes_acceptor = !mesh.has_acceptor;
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            if (partition->role == nullptr) continue;
            partition->role->epoch_durable = false;  // nobody hears of the new log before it is stored
            touch(*partition);
        }
    }
    ++mesh.counters.older_disks;
    effects.remarks.push_back({"older_disk",
                               mesh.life.keeps_logs ? "a part of the journal is damaged that may have held this node's votes: it votes anew, and its "
                                                      "replicas are filled again where another node has them" :
                               "the mesh has seen more of this data directory than is here: it is an older copy, or has lost its newest part. Its "
                               "replicas count again once they have caught up; topics with one replica go on from what is here", false});
    return true;
}

// --- The register ---

// An older disk gets its new ids only once the register has them: otherwise a crash in between would make it look like a copy of itself.
void Broker::State::claim_life(Now now) {
    LifeState& life = mesh.life;
    life.stage = Stage::claiming;
    life.check_in.reset();
    life.voters_there_since_ms = now.monotonic_ms;
    const bool is_replaced = life.is_older && !life.keeps_memory;
    life.next_ms = is_replaced ? now.monotonic_ms + life_limits::kLookAgainMs : UINT64_MAX;
    life.next_memory = is_replaced ? AcceptorId{random.next() | 1} : mesh.registers->acceptor_id();
    mesh.registers->keep_silent(now.monotonic_ms, is_replaced);
    if (is_replaced) leave_voter_change();
    const NodeLife mine{life.next_memory, options.starts, options.start_nonce, options.peer_address};
    mesh.registers->change(
        now.monotonic_ms, life_key(options.node_id),
        [mine, is_older = life.is_older](const RegisterValue& current) -> std::optional<RegisterValue> {
            const auto last = decode_node_life(current);
            if (last && !is_older && !goes_on(*last, mine)) return std::nullopt;
            RegisterValue value;
            encode_node_life(mine, value);
            return value;
        },
        [this](const Registers::Outcome& outcome) {
            mesh.finished.emplace_back([this, value = outcome.chosen.value](Now later) {
                // Meanwhile yet another life may have begun.
                const ChosenValue* known = mesh.registers->known(life_key(options.node_id));
                on_life_chosen(later, decode_node_life(known == nullptr ? value : known->value));
            });
        });
}

void Broker::State::on_life_chosen(Now now, const std::optional<NodeLife>& chosen) {
    LifeState& life = mesh.life;
    if (life.stage != Stage::claiming) return;
    if (chosen && chosen->nonce == options.start_nonce && chosen->memory != life.next_memory) return;  // as claimed at first; the next claim is under way
    if (!chosen || chosen->nonce == options.start_nonce) return finish_claim(now);
    // Another disk had a later life. It may go on: then it says so.
    life.is_older = true;
    life.keeps_logs = false;
    if (chosen->peer_address != options.peer_address) {
        life.other_address = chosen->peer_address;
        life.listens_until_ms = now.monotonic_ms + life_limits::kOtherLifeMs;
    }
    check_in(now, false);
}

void Broker::State::finish_claim(Now now) {
    LifeState& life = mesh.life;
    life.stage = Stage::renewing;
    life.next_ms = now.monotonic_ms + life_limits::kAskAgainMs;
    if (life.is_older && !renew_disk(now)) return;  // there is no room now
    life.next_ms = now.monotonic_ms + life_limits::kNewsMs;
    life.stage = Stage::settled;
    life.marks.on_told();
    // The node that was asked first may have just started itself, and know no topics. A voter has taken part in this node's claim.
    for (const Member& each : mesh.membership->members())
        if (each.id != options.node_id && each.is_living() && options.starts == 1 && mesh.registers->voters().contains(each.facts.acceptor))
            mesh.registers->ask_for_news(each.id);
    life.next_marks_ms = now.monotonic_ms;
    mesh.registers->keep_silent(now.monotonic_ms, false);
    mesh.next_roles_ms = now.monotonic_ms;
    mesh.next_join_ms = std::min(mesh.next_join_ms, now.monotonic_ms + mesh_limits::kJoinAgainMs);
}

void Broker::State::apply_life(Now now, NodeId node, ByteView value) {
    const auto newest = decode_node_life(value);
    if (!newest) return;
    const bool is_news = std::exchange(mesh.life.nonces[node], newest->nonce) != newest->nonce;
    // A new node soon takes its list of topics for complete, and a restarted node reports only topics that it has confirmed.
    if (is_news && node != options.node_id && newest->starts == 1)
        for (const auto& [name, topic] : catalogue.topics())
            if (!topic->is_agreed) mesh.registers->confirm_now(now.monotonic_ms, topic_key(name));
    if (node != options.node_id || newest->nonce == options.start_nonce) return;
    // While this start waits to be let in, another one was. Whoever speaks as a node that lives elsewhere takes the messages meant for it.
    // One message is believed here: a disk that is wrongly taken for an older one is filled again, but the other mistake would cost records.
    const NodeLife mine{mesh.registers->acceptor_id(), options.starts, options.start_nonce, options.peer_address};
    if (mesh.life.stage == Stage::claiming && is_news && !goes_on(*newest, mine)) return on_life_chosen(now, newest);
    if (mesh.life.stage != Stage::settled) return;
    // Anybody may have told that. This process ends only when a majority of the voters says so.
    mesh.registers->change(
        now.monotonic_ms, life_key(node), [](const RegisterValue&) { return std::nullopt; },
        [this](const Registers::Outcome& outcome) {
            const auto chosen = decode_node_life(outcome.chosen.value);
            if (!chosen || chosen->nonce == options.start_nonce) return;
            end_process("another process has taken the place of " + node_name() + ", at " + chosen->peer_address +
                        "; if that was not meant, its data directory is a copy of this one: stop it and start this one again");
        });
}

// A message of an earlier start, late on its way, or of a process that others have replaced.
bool Broker::State::is_outlived(const PeerEnvelope& envelope) const {
    const auto newest = mesh.life.nonces.find(envelope.from);
    if (newest == mesh.life.nonces.end() || newest->second == envelope.from_nonce) return false;
    const Member* known = member(envelope.from);  // the register's news may be slower than gossip
    return known == nullptr || known->facts.start_nonce != envelope.from_nonce;
}

void Broker::State::end_process(std::string reason) { effects.remarks.push_back({"cannot_go_on", std::move(reason), true}); }

void Broker::State::add_life_problems(Now now, std::vector<HealthProblem>& all) const {
    if (mesh.life.may_replicate() || now.monotonic_ms < mesh.started_ms + mesh_limits::kSilenceMs) return;
    std::vector<std::string> silent;
    for (const Member& each : mesh.membership->members())
        if (each.id != options.node_id && each.is_living() && mesh.life.check_in && !mesh.life.check_in->has_answer_of(each.id))
            silent.push_back(each.facts.name + " at " + each.facts.peer_address);
    std::string text = "since its start it has not heard from a majority of the voters; until then it neither votes nor keeps replicas";
    if (!silent.empty()) text += ". Start " + listed(silent) + "; or if they have other addresses now, start this node with --join and one of them";
    all.push_back({"waiting_for_voters", options.node_name, std::move(text)});
}

}  // namespace sedge::node
