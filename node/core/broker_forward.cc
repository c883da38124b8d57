// Requests that another node can answer: sent on to it, and its answer back, so that a client may talk to any one node.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/base/frames.h"
#include "node/core/base/log_entries.h"
#include "node/core/log/placement.h"

namespace sedge::node {

ConnectionId nobody() { return ConnectionId::internal(); }

bool is_forwarded(const ConnectionId& id) { return !id.is_client(); }

bool Broker::State::route(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    std::string_view name;
    std::optional<PartitionIndex> index;
    std::uint64_t wait_ms = 0;
    bool wants_answer = true;
    std::optional<Offset> any_replica_from;
    const auto* produce = std::get_if<ProduceRequest>(&request.body);
    if (produce != nullptr) {
        name = produce->topic;
        wants_answer = produce->acks != Acks::none;
    } else if (const auto* fetch = std::get_if<FetchRequest>(&request.body)) {
        name = fetch->topic;
        index = fetch->partition;
        wait_ms = std::min(fetch->max_wait_ms, limits::kMaxFetchWaitMs);
        if (fetch->any_replica) any_replica_from = fetch->offset;
    } else if (const auto* list = std::get_if<ListOffsetsRequest>(&request.body)) {
        name = list->topic;
        index = list->partition;
    } else if (is_about_groups(request.body)) {
        name = kGroupsTopic;
        index = PartitionIndex{0};
        if (const auto* heartbeat = std::get_if<GroupHeartbeatRequest>(&request.body))
            wait_ms = std::min(heartbeat->max_wait_ms, longest_wait_ms(heartbeat->session_ms));
    } else {
        return false;
    }
    const Topic* topic = catalogue.find(name);
    if (topic == nullptr || topic->is_local) return false;
    if (produce != nullptr) index = choose_partition(from, *produce, *topic);
    if (index->value >= topic->partitions.size() || directory.leads_here(*topic, *index)) return false;
    if (any_replica_from) {
        // What lies outside this log is for the leader to judge: here it may only not have arrived yet.
        const Partition& here = *topic->partitions[index->value];
        if (*any_replica_from >= here.start && *any_replica_from <= here.end && directory.follows_closely(now, here)) return false;
    }

    const auto refused = [&](Status status) {
        if (wants_answer) responder.reject(from, request.correlation_id, std::move(status));
        return true;
    };
    const auto leader = directory.leader_of(*topic, *index);
    const std::string what = "partition " + std::to_string(index->value) + " of topic '" + std::string(name) + "'";
    if (!leader || *leader == options.node_id || !cluster.is_alive(*leader))
        return refused({ErrorCode::not_leader, what + " has no leader at the moment; try again, or see `sedge cluster health`"});
    if (is_forwarded(from)) return refused({ErrorCode::not_leader, node_name(options) + " does not lead " + what + "; ask again"});
    const bool waits = wait_ms > 0;
    // Whoever waits for records leaves room for those who bring them.
    if (mesh.forwarded.size() >= mesh_limits::kMaxForwarded || (waits && mesh.forwarded_waits >= mesh_limits::kMaxForwarded / 2))
        return refused({ErrorCode::busy, "too many requests wait for other nodes; try again"});
    if (produce == nullptr && !responder.accounts().may_ask(from)) return refused(unread_answers());
    if (waits && !responder.accounts().begin_wait(from)) return refused({ErrorCode::busy, "too many requests wait; wait for their answers first"});

    // More than a request has: it is refused there, and the envelope fits into the same message.
    const std::size_t count = std::min(message.frames(), kMaxRequestFrames + 1);
    std::vector<SharedBytes> frames;
    for (std::size_t i = 0; i < count; ++i) frames.push_back(message.share(i));
    forward({from, request.correlation_id, *leader, now.monotonic_ms + wait_ms + mesh_limits::kForwardPatienceMs, 0, waits}, std::move(frames),
            wants_answer);
    return true;
}

void Broker::State::forward(ForwardedRequest request, std::vector<SharedBytes> frames, bool wants_answer) {
    const NodeId to = request.to;
    const std::uint64_t ticket = wants_answer ? tickets.next() : 0;
    if (wants_answer && request.waits) ++mesh.forwarded_waits;
    if (wants_answer) mesh.forwarded.emplace(ticket, std::move(request));
    peers.send(to, PeerKind::forward_request, encode_number(ticket).view(), std::move(frames));
    ++mesh.counters.forwarded;
}

// --- At the node that answers ---

namespace {

// The client's frames, behind the envelope.
class ForwardedMessage : public InboundMessage {
  public:
    explicit ForwardedMessage(InboundMessage& outer) : outer_(outer) {}
    std::size_t frames() const override { return outer_.frames() - 1; }
    MutableBytes bytes(std::size_t frame) override { return outer_.bytes(frame + 1); }
    SharedBytes share(std::size_t frame) override { return outer_.share(frame + 1); }

  private:
    InboundMessage& outer_;
};

}  // namespace

void Broker::State::on_forward_request(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const auto ticket = decode_number(envelope.payload);
    if (!ticket || message.frames() < 2) {
        ++counters.undecodable;
        return;
    }
    ForwardedMessage inner(message);
    on_client(now, ConnectionId::forwarded(envelope.from, *ticket), inner);
}

// --- Back at the node that the client talks to ---

void Broker::State::on_forward_reply(const PeerEnvelope& envelope, InboundMessage& message) {
    const auto ticket = decode_number(envelope.payload);
    const auto found = ticket ? mesh.forwarded.find(*ticket) : mesh.forwarded.end();
    if (found == mesh.forwarded.end() || found->second.to != envelope.from || message.frames() < 2) return;
    const ForwardedRequest answered = std::move(found->second);
    mesh.forwarded.erase(found);
    if (answered.waits) end_forwarded_wait(answered.from);
    const MutableBytes header = message.bytes(1);
    if (answered.description != 0) return on_leader_described(answered.description, envelope.from, header);
    Send send{answered.from, Buffer(header.begin(), header.end()), {}, 0};
    std::size_t bytes = send.header.size();
    for (std::size_t i = 2; i < message.frames(); ++i) {
        send.body.push_back(message.share(i));
        bytes += send.body.back().size();
    }
    // When this was sent on, nobody knew how large the answers would be.
    if (!responder.accounts().may_take(answered.from, bytes)) return responder.reject(answered.from, answered.correlation_id, unread_answers());
    responder.deliver(std::move(send));
}

void Broker::State::end_forwarded_wait(const ConnectionId& client) {
    responder.accounts().end_wait(client);
    --mesh.forwarded_waits;
}

void Broker::State::expire_forwarded(Now now) {
    for (auto at = mesh.forwarded.begin(); at != mesh.forwarded.end();) {
        if (at->second.deadline_ms > now.monotonic_ms) {
            ++at;
            continue;
        }
        const ForwardedRequest lost = std::move(at->second);
        at = mesh.forwarded.erase(at);
        if (lost.waits) end_forwarded_wait(lost.from);
        if (lost.description != 0)
            on_leader_described(lost.description, lost.to, {});
        else if (cluster.is_alive(lost.to))
            responder.reject(lost.from, lost.correlation_id, {ErrorCode::timed_out, "node '" + cluster.name_of(lost.to) + "' did not answer in time"});
        else
            responder.reject(lost.from, lost.correlation_id, {ErrorCode::timed_out, "node '" + cluster.name_of(lost.to) + "' died before it answered; try again"});
    }
}

}  // namespace sedge::node
