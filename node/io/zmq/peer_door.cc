#include "node/io/zmq/peer_door.h"

#include <zmq.h>

#include <algorithm>
#include <utility>

#include "node/io/net/listener.h"
#include "node/io/zmq/zmq_socket.h"

namespace sedge::node {
namespace {

constexpr int kPeerBacklog = 64;
constexpr int kQueueMessages = 20'000;  // the bytes are the real limit
constexpr int kReconnectMs = 50, kMostReconnectMs = 1'000;
constexpr int kPeerKeepaliveIdleS = 5, kPeerKeepaliveIntervalS = 2, kPeerKeepaliveProbes = 3;
constexpr int kStuckPeerMs = 30'000;
constexpr std::size_t kMostMessageBytes = 5 * limits::kMaxFrameBytes;  // with a request that a client sent to the wrong node
constexpr std::size_t kCountedBytes = 1024;  // smaller messages are bounded by their number
constexpr int kLinkEvents = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED;
constexpr int kIncomingEvents = ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED;
constexpr const char* kMonitorEndpoint = "inproc://sedge.peer_door";

// That a peer is silent the core notices by itself: keepalive only finds links that are gone.
void set_common_options(void* socket, const PeerDoorOptions& options) {
    set_options(socket, {options.linger_ms, kQueueMessages, kQueueMessages, options.handshake_timeout_ms, kPeerKeepaliveIdleS, kPeerKeepaliveIntervalS,
                         kPeerKeepaliveProbes, kStuckPeerMs});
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

Result<std::unique_ptr<PeerDoor>> PeerDoor::open(const PeerDoorOptions& options) {
    auto door = std::make_unique<PeerDoor>(options);
    if (auto status = door->start(); !status.ok()) return status;
    return door;
}

PeerDoor::PeerDoor(const PeerDoorOptions& options) : options_(options), incoming_(options.max_incoming, {kMostMessageBytes}) { zmq_msg_init(&sender_); }

PeerDoor::~PeerDoor() {
    for (auto& [address, link] : links_) close(link);
    close_with_monitor(socket_, monitor_);
    zmq_msg_close(&sender_);
    if (context_ != nullptr) zmq_ctx_term(context_);
}

Status PeerDoor::start() {
    auto listener = Listener::open(options_.listen, kPeerBacklog);
    if (!listener.ok()) return {listener.status().code, listener.status().message + " (for peers; see --peer-listen)"};
    address_ = listener->address();
    context_ = zmq_ctx_new();
    if (context_ == nullptr) return zmq_failure("zmq context");
    zmq_ctx_set(context_, ZMQ_IO_THREADS, 1);
    zmq_ctx_set(context_, ZMQ_MAX_SOCKETS, static_cast<int>(4 * options_.max_links));  // each link has a monitor, which has two
    socket_ = zmq_socket(context_, ZMQ_ROUTER);
    if (socket_ == nullptr) return zmq_failure("zmq socket");
    set_common_options(socket_, options_);
    monitor_ = open_monitor(context_, socket_, kMonitorEndpoint, kIncomingEvents);
    if (monitor_ == nullptr) return zmq_failure("zmq monitor");
    incoming_.begin(monitor_, listener->fd());
    set_option(socket_, ZMQ_USE_FD, listener->fd());
    if (zmq_bind(socket_, ("tcp://*:" + std::to_string(address_.port)).c_str()) != 0)
        return zmq_failure("listening for peers on " + to_string(address_));
    listener->release();
    fd_ = descriptor_of(socket_);
    list_monitors();
    return fd_ < 0 || monitor_fds_.front() < 0 ? zmq_failure("zmq descriptor") : Status{};
}

// --- Receiving ---

bool PeerDoor::receive(ZmqInbound& message) {
    while (true) {
        message.clear();
        const Received received = receive_message(socket_, &sender_, message);
        if (received == Received::nothing) {
            incoming_.on_drained();
            return false;
        }
        incoming_.on_taken(&sender_, message);  // who it is from, the envelope says
        ++counts_.messages_received;
        counts_.bytes_received += message.total_bytes();
        if (received == Received::message) return true;
        ++counts_.dropped;
    }
}

bool PeerDoor::has_input() { return node::has_input(socket_); }

// --- Links ---

// links_.end(): it cannot be made.
PeerDoor::Links::iterator PeerDoor::add_link(const Links::key_type& key, std::string endpoint, std::uint64_t now_ms) {
    if (links_.size() >= options_.max_links) close_idlest();
    Link link;
    link.endpoint = std::move(endpoint);
    link.unconnected_since_ms = now_ms;
    if (!connect(link)) {
        close(link);
        return links_.end();
    }
    const auto added = links_.emplace(key, std::move(link)).first;
    list_monitors();
    return added;
}

PeerDoor::Link* PeerDoor::link_to(const SendPeer& message, std::uint64_t now_ms) {
    const std::pair key{message.address, message.is_bulk};
    auto link = links_.find(key);
    if (link == links_.end() || !link->second.connected) {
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
    return &link->second;
}

bool PeerDoor::connect(Link& link) {
    link.waiting = std::make_shared<std::atomic<std::size_t>>(0);
    link.socket = zmq_socket(context_, ZMQ_DEALER);
    if (link.socket == nullptr) return false;
    set_common_options(link.socket, options_);
    set_option(link.socket, ZMQ_RECONNECT_IVL, kReconnectMs);
    set_option(link.socket, ZMQ_RECONNECT_IVL_MAX, kMostReconnectMs);
    const std::string monitor = "inproc://sedge.peer." + std::to_string(++links_made_);
    link.monitor = open_monitor(context_, link.socket, monitor, kLinkEvents);
    if (link.monitor == nullptr) return false;
    link.monitor_fd = descriptor_of(link.monitor);
    return link.monitor_fd >= 0 && zmq_connect(link.socket, link.endpoint.c_str()) == 0;
}

// Closes a link at once; what still waits for it is lost.
PeerDoor::Links::iterator PeerDoor::drop(Links::iterator link) {
    set_option(link->second.socket, ZMQ_LINGER, 0);
    close(link->second);
    const auto next = links_.erase(link);
    list_monitors();
    return next;
}

void PeerDoor::close(Link& link) { close_with_monitor(link.socket, link.monitor); }

void PeerDoor::close_idlest() {
    drop(std::min_element(links_.begin(), links_.end(), [](const auto& a, const auto& b) { return a.second.used_ms < b.second.used_ms; }));
}

void PeerDoor::list_monitors() {
    monitor_fds_.assign(1, descriptor_of(monitor_));
    for (const auto& [address, link] : links_) monitor_fds_.push_back(link.monitor_fd);
}

void PeerDoor::watch_links(std::uint64_t now_ms, const std::function<void(NodeId)>& lost) {
    incoming_.watch();  // else whoever knocks often enough takes the descriptors that the journal needs
    for (auto at = links_.begin(); at != links_.end();) {
        Link& link = at->second;
        while (const auto event = next_event(link.monitor)) {
            const bool was_connected = std::exchange(link.connected, event->kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED);
            if (!was_connected || link.connected) continue;
            link.unconnected_since_ms = now_ms;
            ++counts_.connections_lost;
            if (!at->first.second) lost(link.node);  // both break when a process ends
        }
        if (now_ms < link.used_ms + options_.idle_ms && !is_stale(link, now_ms)) {
            ++at;
            continue;
        }
        // What waits for hours would keep a peer that is back from what is said then. And perhaps its host has another address, too.
        if (is_stale(link, now_ms)) names_.pass_over(at->first.first, link.endpoint);
        at = drop(at);
    }
}

// --- Sending ---

// Whoever is connected by its other link is there: this one may only be new.
bool PeerDoor::is_reached(const Link& link, const SendPeer& message) const {
    if (link.connected) return true;
    const auto other = links_.find({message.address, !message.is_bulk});
    return other != links_.end() && other->second.connected;
}

void PeerDoor::send(SendPeer&& message, std::uint64_t now_ms) {
    std::size_t bytes = message.header.size();
    for (const SharedBytes& each : message.body) bytes += each.size();
    Link* link = link_to(message, now_ms);
    const std::size_t most = link != nullptr && is_reached(*link, message) ? options_.max_waiting_bytes : options_.max_unconnected_bytes;
    if (link == nullptr || link->waiting->load() + bytes > most) {
        ++counts_.dropped;
        if (link != nullptr && is_reached(*link, message)) ++counts_.dropped_at_full_queue;
        return;
    }
    std::shared_ptr<void> receipt;
    if (bytes >= kCountedBytes) receipt = std::make_shared<Receipt>(link->waiting, bytes);
    const bool share_header = receipt && message.body.empty();
    if (!send_message(link->socket, std::move(message.header), share_header, std::move(message.body), receipt, ZMQ_DONTWAIT)) {
        ++counts_.dropped;
        return;
    }
    ++counts_.messages_sent;
    counts_.bytes_sent += bytes;
}

PeerDoor::Statistics PeerDoor::statistics() const {
    Statistics now = counts_;
    now.incoming = incoming_.statistics();
    now.links = links_.size();
    now.connected = static_cast<std::size_t>(
        std::count_if(links_.begin(), links_.end(), [](const auto& each) { return each.second.connected; }));
    return now;
}

}  // namespace sedge::node
