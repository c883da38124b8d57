#include "tests/sim/mesh/mesh_stream.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "node/core/peer/peer_envelope.h"
#include "node/core/replication/stream/stream_messages.h"
#include "schema/limits.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kStreamSeed = 0x7374726561;
constexpr std::uint64_t kStreamReconnectUs = 100'000;

node::PeerEnvelope envelope_of(const node::Publish& effect) {
    const auto envelope = node::decode_peer_envelope(ByteView(effect.header).subspan(node::kRecordsTopicBytes));
    if (!envelope) violated("a publication has no envelope");
    return *envelope;
}

node::Publication publication_of(const node::Publish& effect) {
    auto publication = node::decode_publication(envelope_of(effect).payload);
    if (!publication) violated("a publication does not decode");
    return std::move(*publication);
}

}  // namespace

MeshStream::MeshStream(const MeshOptions& options, std::size_t nodes, const VirtualClock& clock, EventQueue& events,
                       World world)
    : options_(options),
      nodes_(nodes),
      clock_(clock),
      events_(events),
      world_(std::move(world)),
      random_(options.seed ^ kStreamSeed) {}

void MeshStream::later(std::uint64_t delay_us, EventQueue::Action action) {
    events_.schedule(clock_.now_us() + delay_us, std::move(action));
}

MeshNode* MeshStream::process(std::size_t place, std::uint64_t nonce) const {
    MeshNode* node = world_.running_node(place);
    return node != nullptr && node->nonce() == nonce ? node : nullptr;
}

bool MeshStream::passes(const Link& link) const { return !blocked_.contains(link) && !world_.is_cut(link); }

// --- Processes ---

void MeshStream::on_start(std::size_t place) {
    MeshNode* started = world_.running_node(place);
    const auto report = [this, place, nonce = started->nonce()](const std::string& error) {
        MeshNode* node = process(place, nonce);
        if (node == nullptr) return;
        if (error.empty()) unbound_.erase(place);
        node->on_stream([error](node::Broker& broker, node::Now now) { broker.on_stream_port(now, error); });
    };
    if (is_calm_ || !random_.one_in(10)) return report("");
    world_.mark("stream ports that could not be bound");
    unbound_.insert(place);
    report("the port is taken");
    later(random_.magnitude(100'000, 8'000'000), [report] { report(""); });
}

void MeshStream::on_end(std::size_t place) {
    for (auto at = connections_.begin(); at != connections_.end();) {
        auto& [id, connection] = *at;
        const bool is_subscriber = connection.link.second == place;
        if (connection.link.first == place && connection.publisher_nonce != 0) connect_later(id, kStreamReconnectUs);
        if (is_subscriber || connection.link.first == place) disconnect(connection);
        at = is_subscriber ? connections_.erase(at) : std::next(at);
    }
}

void MeshStream::carry_out(std::size_t place, node::StreamEffect effect) {
    if (const auto* publication = std::get_if<node::Publish>(&effect)) return publish(place, *publication);
    if (const auto* subscription = std::get_if<node::Subscribe>(&effect)) return subscribe(place, *subscription);
    for (auto& [id, connection] : connections_) {
        if (connection.link.first != place || connection.publisher_nonce == 0) continue;
        if (!connection.topics.contains(std::get<node::DropSubscriber>(effect).topic)) continue;
        disconnect(connection);
        connect_later(id, kStreamReconnectUs);
    }
}

// --- Connections ---

void MeshStream::subscribe(std::size_t place, const node::Subscribe& effect) {
    const auto old = std::ranges::find_if(connections_, [&](const auto& each) {
        return each.second.link.second == place && each.second.leader == effect.leader;
    });
    if (old != connections_.end()) {
        disconnect(old->second);
        connections_.erase(old);
    }
    if (effect.address.empty()) return;
    Connection& connection = connections_[++last_connection_];
    connection.link = {std::stoul(effect.address.substr(effect.address.rfind('/') + 1)), place};
    connection.leader = effect.leader;
    connection.subscriber_nonce = world_.running_node(place)->nonce();
    connection.topics.insert(effect.topics.begin(), effect.topics.end());
    connect_later(last_connection_, random_.between(200, 5'000));
}

void MeshStream::connect_later(std::uint64_t id, std::uint64_t delay_us) {
    later(delay_us, [this, id] { connect(id); });
}

void MeshStream::connect(std::uint64_t id) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) return;
    Connection& connection = found->second;
    const auto [from, to] = connection.link;
    if (process(to, connection.subscriber_nonce) == nullptr) return static_cast<void>(connections_.erase(found));
    const MeshNode* publisher = world_.running_node(from);
    if (publisher == nullptr || unbound_.contains(from) || !passes(connection.link))
        return connect_later(id, kStreamReconnectUs);
    connection.publisher_nonce = publisher->nonce();
    connection.has_topics = true;
    notify(from, *connection.topics.begin(), true);
    notify(from, *connection.topics.rbegin(), true);
}

void MeshStream::disconnect(Connection& connection) {
    ++connection.generation;
    const std::uint64_t nonce = std::exchange(connection.publisher_nonce, 0);
    if (process(connection.link.first, nonce) != nullptr && passes(connection.link))
        notify(connection.link.first, *connection.topics.rbegin(), false);
}

void MeshStream::notify(std::size_t place, Buffer topic, bool is_subscribed) {
    world_.running_node(place)->on_stream(
        [topic = std::move(topic), is_subscribed](node::Broker& broker, node::Now now) {
            broker.on_stream_subscription(now, topic, is_subscribed);
        });
}

// --- Publications ---

void MeshStream::publish(std::size_t place, const node::Publish& effect) {
    require(1 + effect.body.size() <= limits::kMaxFramesPerMessage, "a publication has too many frames");
    if (!effect.body.empty()) world_.mark("records published");
    if (publication_of(effect).recipients.size() > 1) world_.mark("publications shared");
    const Buffer topic(effect.header.begin(), effect.header.begin() + node::kRecordsTopicBytes);
    const std::uint64_t nonce = world_.running_node(place)->nonce();
    for (auto& [id, connection] : connections_) {
        if (connection.publisher_nonce != nonce || !connection.topics.contains(topic)) continue;
        if (options_.bug == MeshBug::ignore_stalled_stream) acknowledge_falsely(connection, effect);
        if (!connection.has_topics) {
            world_.mark("publications without their subscription");
        } else if (blocked_.contains(connection.link)) {
            world_.mark("publications at a blocked port");
        } else if (world_.loses_message(connection.link) || random_.per_mille(loss_per_mille_[connection.link])) {
            world_.mark("publications lost for one subscriber");
        } else {
            Frames frames{effect.header};
            for (const SharedBytes& each : effect.body) frames.emplace_back(each.view().begin(), each.view().end());
            deliver(id, connection, std::move(frames));
        }
    }
}

void MeshStream::deliver(std::uint64_t id, Connection& connection, Frames frames) {
    LaneTimes& lane = stream_lane_[connection.link];
    const std::uint64_t earliest_us = clock_.now_us() + random_.between(50, 2'000) + lane.extra_delay_us;
    lane.last_arrival_us = connection.busy_until_us = std::max(connection.busy_until_us, earliest_us);
    if (lane.last_arrival_us < peer_lane_[connection.link].last_arrival_us)
        world_.mark("the stream overtook the peer lane");
    auto arrive = [this, id, generation = connection.generation, frames = std::move(frames)]() mutable {
        const auto found = connections_.find(id);
        if (found == connections_.end() || found->second.generation != generation) return;
        MeshNode* subscriber = process(found->second.link.second, found->second.subscriber_nonce);
        if (subscriber != nullptr && passes(found->second.link)) subscriber->on_publication(std::move(frames));
    };
    events_.schedule(lane.last_arrival_us, std::move(arrive));
}

std::uint64_t MeshStream::delay_on_peer_lane(const Link& link, std::uint64_t delay_us) {
    LaneTimes& lane = peer_lane_[link];
    std::uint64_t arrival_us = clock_.now_us() + delay_us + lane.extra_delay_us;
    if (has_only_stream_faults(*options_.scenario)) arrival_us = std::max(arrival_us, lane.last_arrival_us);
    lane.last_arrival_us = arrival_us;
    if (arrival_us < stream_lane_[link].last_arrival_us) world_.mark("the peer lane overtook the stream");
    return arrival_us - clock_.now_us();
}

// The planted bug: the leader takes whatever it has published for delivered.
void MeshStream::acknowledge_falsely(const Connection& connection, const node::Publish& effect) {
    const MeshNode* subscriber = process(connection.link.second, connection.subscriber_nonce);
    if (subscriber == nullptr) return;
    MeshNode* publisher = world_.running_node(connection.link.first);
    const node::Publication publication = publication_of(effect);
    std::size_t body_bytes = 0;
    for (const SharedBytes& each : effect.body) body_bytes += each.size();
    const std::uint64_t ticket = node::decode_ticket_topic(*connection.topics.rbegin()).value_or(0);
    for (const node::Publication::Recipient& each : publication.recipients) {
        Buffer payload, header;
        node::encode_stream_ack({ticket, each.position + node::publication_bytes(publication, body_bytes), false},
                                payload);
        node::encode_peer_envelope(
            {node::kPeerVersion, envelope_of(effect).mesh_id, node::NodeId{subscriber->id()}, subscriber->nonce(),
             node::NodeId{publisher->id()}, node::PeerKind::stream_ack, payload},
            header);
        publisher->on_peer({std::move(header)});
    }
}

// --- Faults ---

void MeshStream::break_something() {
    switch (random_.below(4)) {
        case 0: return block_port();
        case 1: return lose_subscription();
        case 2: return lose_publications();
        default: return subscribe_as_stranger();
    }
}

std::set<MeshStream::Link> MeshStream::links_of_one_publisher() {
    const std::size_t publisher = random_.index(nodes_);
    const bool takes_all = random_.one_in(2);
    std::set<Link> links;
    for (std::size_t subscriber = 0; subscriber < nodes_; ++subscriber)
        if (takes_all || random_.one_in(2)) links.emplace(publisher, subscriber);
    return links;
}

void MeshStream::block_port() {
    const std::set<Link> links = links_of_one_publisher();
    for (const auto& [from, to] : links)
        world_.note("the stream of n" + std::to_string(from + 1) + " is blocked for n" + std::to_string(to + 1));
    blocked_.insert(links.begin(), links.end());
    later(random_.magnitude(100'000, 8'000'000), [this, links] {
        for (const Link& link : links) blocked_.erase(link);
    });
}

void MeshStream::lose_subscription() {
    if (connections_.empty()) return;
    auto& [id, connection] = *std::next(connections_.begin(), static_cast<int>(random_.below(connections_.size())));
    if (connection.publisher_nonce == 0) return;
    world_.note("n" + std::to_string(connection.link.second + 1) + " loses its subscription at n" +
                std::to_string(connection.link.first + 1));
    world_.mark("subscriptions lost");
    connection.has_topics = false;
    if (random_.one_in(2)) return;
    disconnect(connection);
    connect_later(id, random_.magnitude(1'000, 1'000'000));
}

void MeshStream::lose_publications() {
    const std::set<Link> links = links_of_one_publisher();
    const std::uint64_t per_mille = random_.magnitude(10, 500);
    world_.note(std::to_string(links.size()) + " subscribers lose " + std::to_string(per_mille) + " per mille");
    for (const Link& link : links) loss_per_mille_[link] = per_mille;
    later(random_.magnitude(200'000, 5'000'000), [this, links] {
        for (const Link& link : links) loss_per_mille_.erase(link);
    });
}

// A stranger knows every records topic, but has to guess tickets.
void MeshStream::subscribe_as_stranger() {
    const std::size_t place = random_.index(nodes_);
    MeshNode* node = world_.running_node(place);
    if (node == nullptr) return;
    node::StreamOffer guess;
    guess.ticket = random_.next();
    world_.mark("strangers subscribed");
    node->on_stream([topics = node::follower_topics(node->nonce(), guess)](node::Broker& broker, node::Now now) {
        for (const bool is_subscribed : {true, false})
            for (const Buffer& topic : topics)
                require(!broker.on_stream_subscription(now, topic, is_subscribed), "a stranger passes for a follower");
    });
}

// For less than any timeout, so that nothing is given up for lost.
void MeshStream::delay_a_lane() {
    const bool is_stream = random_.one_in(2);
    const std::uint64_t delay_us = random_.one_in(3) ? 0 : random_.magnitude(2'000, 60'000);
    world_.note(std::string(is_stream ? "the stream" : "the peer lane") + " of a node takes " +
                std::to_string(delay_us / 1000) + " ms longer");
    for (const Link& link : links_of_one_publisher())
        (is_stream ? stream_lane_ : peer_lane_)[link].extra_delay_us = delay_us;
}

void MeshStream::end_faults() {
    is_calm_ = true;
    blocked_.clear();
    loss_per_mille_.clear();
    for (auto* lanes : {&stream_lane_, &peer_lane_})
        for (auto& [link, lane] : *lanes) lane.extra_delay_us = 0;
}

}  // namespace sedge::sim
