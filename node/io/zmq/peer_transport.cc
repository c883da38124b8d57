#include "node/io/zmq/peer_transport.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "node/io/net/listener.h"
#include "schema/batch/message_size.h"

namespace sedge::node {
namespace {

constexpr int kPeerBacklog = 64;
constexpr int kQueueMessages = 20'000;  // the bytes are the real limit
// The core notices a silent peer by itself; keepalive only finds connections that are gone.
constexpr TcpOptions kPeerTcp{.keepalive_idle_s = 5, .keepalive_interval_s = 2, .keepalive_probes = 3, .user_timeout_ms = 30'000};
constexpr std::size_t kMostMessageBytes = limits::kMaxFrameBytes + (32u << 20);  // with a request that a client sent to the wrong node
constexpr std::size_t kCountedBytes = 1024;  // smaller messages are bounded by their number
constexpr std::uint64_t kRememberRefusalMs = 15'000;
constexpr int kZmqSocketsPerLink = 4;  // the DEALER, the two ends of its monitor, and room for those that are closing

PeerLane lane_of(const SendPeer& message) {
    if (message.is_probe) return PeerLane::probe;
    return message.is_bulk ? PeerLane::bulk : PeerLane::control;
}

std::size_t size_of(const SendPeer& message) {
    std::size_t bytes = message.header.size();
    for (const SharedBytes& each : message.body) bytes += each.size();
    return bytes;
}

std::size_t budgeted_size_of(const SendPeer& message) {
    std::size_t bytes = message.header.size();
    for (const SharedBytes& each : message.body) bytes += budgeted_bytes(each.size());
    return bytes;
}

// Counts a message's bytes as waiting until zmq lets go of its frames.
class Receipt {
  public:
    Receipt(std::shared_ptr<std::atomic<std::size_t>> waiting, std::size_t bytes) : waiting_(std::move(waiting)), bytes_(bytes) {
        waiting_->fetch_add(bytes_);
    }
    ~Receipt() { waiting_->fetch_sub(bytes_); }
    Receipt(const Receipt&) = delete;
    Receipt& operator=(const Receipt&) = delete;

  private:
    std::shared_ptr<std::atomic<std::size_t>> waiting_;
    const std::size_t bytes_;
};

}  // namespace

Result<std::unique_ptr<PeerTransport>> PeerTransport::open(NetworkThread& network, const PeerTransportOptions& options) {
    auto listener = Listener::open(options.listen, kPeerBacklog);
    if (!listener.ok()) return Status{listener.status().code, listener.status().message + " (for peers; see --peer-listen)"};
    try {
        return std::make_unique<PeerTransport>(network, options, std::move(listener).value());
    } catch (const std::exception& error) {
        return Status{ErrorCode::invalid_config, std::string("cannot open the socket for peers: ") + error.what()};
    }
}

PeerTransport::PeerTransport(NetworkThread& network, const PeerTransportOptions& options, Listener listener)
    : network_(network),
      options_(options),
      address_(listener.address()),
      context_(1, kZmqSocketsPerLink * static_cast<int>(options.max_links + limits::kMaxNodes)),
      incoming_(network, context_, zmq::socket_type::router, socket_options(), admission()) {
    incoming_.listen(std::move(listener));
    list_monitors();
}

// All links linger at the same time.
PeerTransport::~PeerTransport() {
    for (auto& [key, link] : links_) link.dealer->close();
}

GatedSocketOptions PeerTransport::socket_options() const {
    GatedSocketOptions socket;
    socket.gate.max_connections = options_.max_incoming;
    socket.gate.limits.message_cost = message_cost(kMostMessageBytes, limits::kMaxFramesPerMessage);
    socket.gate.tcp = kPeerTcp;
    socket.send_queue_messages = kQueueMessages;
    socket.handshake_timeout_ms = options_.handshake_timeout_ms;
    socket.linger_ms = options_.linger_ms;
    socket.security = options_.security;
    return socket;
}

// --- Receiving ---

bool PeerTransport::receive(ZmqInbound& message) {
    while (true) {
        const Received received = incoming_.receive(message);  // who it is from, the envelope says
        if (received == Received::nothing) return false;
        ++counts_.messages_received;
        counts_.bytes_received += message.total_bytes();
        if (received == Received::message && incoming_.unpack(message)) return true;
        ++counts_.dropped;
    }
}

// --- Links ---

// links_.end(): it cannot be made.
PeerTransport::Links::iterator PeerTransport::add_link(const Links::key_type& key, std::string endpoint, std::uint64_t now_ms) {
    if (links_.size() >= options_.max_links) close_idlest();
    Link link;
    link.endpoint = std::move(endpoint);
    link.unconnected_since_ms = now_ms;
    link.waiting = std::make_shared<std::atomic<std::size_t>>(0);
    GatedSocketOptions socket = socket_options();
    socket.gate.limits.is_send_only = true;
    socket.gate.limits.message_cost = 0;  // a peer responds over a link of its own
    link.dealer = DialingSocket::open(network_, context_, zmq::socket_type::dealer, socket, link.endpoint);
    if (!link.dealer) return links_.end();
    const auto added = links_.emplace(key, std::move(link)).first;
    list_monitors();
    return added;
}

PeerTransport::Link* PeerTransport::link_to(const SendPeer& message, std::uint64_t now_ms) {
    const std::pair key{message.address, lane_of(message)};
    auto link = links_.find(key);
    if (link != links_.end() && is_stale(link->second, now_ms)) {
        names_.pass_over(message.address, link->second.endpoint);
        drop(std::exchange(link, links_.end()));
    }
    if (link == links_.end() || !link->second.dealer->is_connected()) {
        auto endpoint = names_.resolve(message.address, now_ms);
        if (link != links_.end() && endpoint && *endpoint != link->second.endpoint) {  // the host has moved
            drop(link);
            link = links_.end();
        }
        if (link == links_.end() && endpoint) link = add_link(key, std::move(*endpoint), now_ms);
        if (link == links_.end()) return nullptr;
    }
    link->second.node = message.to;
    link->second.used_ms = now_ms;
    if (message.is_probe && !link->second.dealer->is_connected()) {
        // Each lane reconnects on its own. A peer that is back on the other one must not miss its probes meanwhile.
        const auto control = links_.find({message.address, PeerLane::control});
        if (control != links_.end() && control->second.dealer->is_connected()) return &control->second;
    }
    return &link->second;
}

// Closes a link at once; what still waits for it is lost.
PeerTransport::Links::iterator PeerTransport::drop(Links::iterator link) {
    link->second.dealer->abandon();
    const auto next = links_.erase(link);
    list_monitors();
    return next;
}

void PeerTransport::close_idlest() {
    drop(std::min_element(links_.begin(), links_.end(), [](const auto& a, const auto& b) { return a.second.used_ms < b.second.used_ms; }));
}

void PeerTransport::list_monitors() {
    monitor_fds_ = incoming_.event_fds();
    for (const auto& [address, link] : links_) monitor_fds_.push_back(link.dealer->monitor_fd());
}

void PeerTransport::watch_links(std::uint64_t now_ms, const std::function<void(NodeId, PeerLane)>& lost) {
    incoming_.maintain();
    for (auto at = links_.begin(); at != links_.end();) {
        Link& link = at->second;
        if (link.dealer->update()) {
            link.packer.restart();
            link.unconnected_since_ms = now_ms;
            ++counts_.connections_lost;
            lost(link.node, at->first.second);
        }
        if (link.dealer->is_connected() && std::exchange(link.held_bytes, 0) != 0) {
            for (SendPeer& message : std::exchange(link.held, {})) send_now(link, std::move(message));
        }
        // A control link is renewed with its next message, so that one always waits for a node that returns.
        if (now_ms < link.used_ms + options_.idle_ms && (at->first.second == PeerLane::control || !is_stale(link, now_ms))) {
            ++at;
            continue;
        }
        // What waits for hours would keep a peer that is back from what is said then. And perhaps its host has another address, too.
        if (is_stale(link, now_ms)) names_.pass_over(at->first.first, link.endpoint);
        at = drop(at);
    }
    note_refusals(now_ms);
}

std::vector<PeerTransport::RefusingPeer> PeerTransport::refusing_peers() const {
    std::vector<RefusingPeer> peers;
    for (const auto& [address, peer] : refusing_) peers.push_back(peer);
    return peers;
}

// A refusal outlasts its link, which is renewed while it does not connect.
void PeerTransport::note_refusals(std::uint64_t now_ms) {
    for (const auto& [key, link] : links_) {
        const DialRefusal refusal = link.dealer->refusal();
        if (refusal != DialRefusal::none) refusing_.insert_or_assign(key.first, RefusingPeer{link.node, key.first, refusal, now_ms});
    }
    std::erase_if(refusing_, [&](const auto& each) { return now_ms >= each.second.seen_ms + kRememberRefusalMs || is_reached(each.first); });
}

// --- Sending ---

std::map<NodeId, std::size_t> PeerTransport::bulk_backlogs() const {
    constexpr std::size_t kLeastBacklogBytes = 1u << 20;
    std::map<NodeId, std::size_t> backlogs;
    for (const auto& [key, link] : links_) {
        const std::size_t bytes = key.second == PeerLane::bulk ? link.waiting->load() : 0;
        if (bytes >= kLeastBacklogBytes) backlogs[link.node] = bytes;
    }
    return backlogs;
}

// A peer that is connected on any lane is there: its other links may only be new.
bool PeerTransport::is_reached(const std::string& address) const {
    for (auto at = links_.lower_bound({address, PeerLane{}}); at != links_.end() && at->first.first == address; ++at) {
        if (at->second.dealer->is_connected()) return true;
    }
    return false;
}

void PeerTransport::send(SendPeer&& message, std::uint64_t now_ms) {
    const std::size_t bytes = budgeted_size_of(message);
    Link* link = link_to(message, now_ms);
    const std::size_t most = link != nullptr && is_reached(message.address) ? options_.max_waiting_bytes : options_.max_unconnected_bytes;
    if (link == nullptr || link->waiting->load() + link->held_bytes + bytes > most || std::ssize(link->held) >= kQueueMessages) {
        ++counts_.dropped;
        if (link != nullptr && is_reached(message.address)) ++counts_.dropped_at_full_queue;
        return;
    }
    if (link->dealer->is_connected() || !options_.security.has_fallback()) return send_now(*link, std::move(message));
    link->held_bytes += bytes;
    link->held.push_back(std::move(message));
}

void PeerTransport::send_now(Link& link, SendPeer&& message) {
    if (message.is_routine && link.dealer->is_connected()) link.packer.pack(link.used_ms, packing(), message.header, message.body);
    const std::size_t bytes = size_of(message);
    std::shared_ptr<void> receipt;
    if (bytes >= kCountedBytes) receipt = std::make_shared<Receipt>(link.waiting, budgeted_size_of(message));
    const bool share_header = receipt && message.body.empty();
    if (!send_message(link.dealer->socket(), std::move(message.header), share_header, std::move(message.body), receipt)) {
        link.packer.restart();
        ++counts_.dropped;
        return;
    }
    ++counts_.messages_sent;
    counts_.bytes_sent += bytes;
}

PeerTransport::Statistics PeerTransport::statistics() const {
    Statistics now = counts_;
    now.incoming = incoming_.statistics();
    now.links = links_.size();
    now.connected = static_cast<std::size_t>(
        std::count_if(links_.begin(), links_.end(), [](const auto& each) { return each.second.dealer->is_connected(); }));
    return now;
}

}  // namespace sedge::node
