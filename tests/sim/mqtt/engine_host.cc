#include "tests/sim/mqtt/engine_host.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

mq::MqttOptions options_of_host(MqttSurroundings& around, std::size_t node) {
    mq::MqttOptions options = around.options;
    options.node_name = around.site.node(node).name();
    options.seed = around.time.random.next();
    return options;
}

}  // namespace

// --- A client's socket ---

MqttSocket::MqttSocket(Timeline& time, std::weak_ptr<EngineHost> host, mq::ConnectionNumber number, mq::Version version)
    : time_(time),
      host_(std::move(host)),
      number_(number),
      version_(version),
      latency_us_(time.random.magnitude(50, 20'000)),
      decoder_(mq::PacketDecoder::of_server(version)) {}

void MqttSocket::travel(std::uint64_t& busy_until_us, std::function<void()> arrive) {
    busy_until_us = std::max(busy_until_us, time_.clock.now_us() + latency_us_);
    time_.events.schedule(busy_until_us, [self = shared_from_this(), action = std::move(arrive)] {
        if (!self->is_dead_) action();
    });
}

void MqttSocket::send(const mq::Packet& packet) {
    Buffer bytes;
    mq::encode_packet(bytes, version_, packet);
    if (time_.random.one_in(8)) {
        const auto cut = bytes.begin() + static_cast<std::ptrdiff_t>(time_.random.between(1, bytes.size() - 1));
        send_bytes({bytes.begin(), cut});
        bytes.erase(bytes.begin(), cut);
    }
    send_bytes(std::move(bytes));
}

void MqttSocket::send_bytes(Buffer bytes) {
    if (!is_open_) return;
    travel(up_busy_us_, [this, sent = std::move(bytes)]() mutable {
        if (const auto host = host_.lock()) host->on_arrived(number_, std::move(sent));
    });
}

void MqttSocket::close() {
    send_bytes({});
    is_open_ = false;
}

void MqttSocket::deliver(Buffer bytes, SharedBytes payload) {
    bytes.append_range(payload.view());
    time_.fingerprint.add(bytes);
    travel(down_busy_us_, [this, sent = std::pair(std::move(bytes), std::move(payload))]() mutable {
        unread_.push_back(std::move(sent));
        read();
    });
}

void MqttSocket::deliver_close() {
    travel(down_busy_us_, [this] {
        for (auto& [bytes, payload] : unread_) payload = {};
        if (std::exchange(is_open_, false)) on_closed();
    });
}

void MqttSocket::set_reading(bool is_reading) {
    is_reading_ = is_reading;
    read();
}

void MqttSocket::read() {
    for (; is_reading_ && !unread_.empty(); unread_.pop_front()) {
        ByteView input = unread_.front().first;
        if (const auto host = host_.lock()) {
            host->post(
                [number = number_, size = input.size()](mq::MqttBroker& broker) { broker.on_sent(number, size); });
        }
        while (is_open_ && !input.empty()) {
            const mq::Decoded decoded = decoder_.next(input);
            if (const auto* error = std::get_if<mq::DecodeError>(&decoded)) {
                violated("the engine sends a malformed packet: " + std::string(error->cause));
            }
            require(std::holds_alternative<mq::Packet>(decoded), "the engine sends whole packets");
            on_packet(std::get<mq::Packet>(decoded));
        }
    }
}

// --- The host ---

EngineHost::EngineHost(MqttSurroundings& around, std::size_t node)
    : around_(around), node_(node), planter_(around.bug), broker_(channel_, *this, options_of_host(around, node)) {
    link_to_node_ = around_.site.connect(
        node, [this](Buffer header, Buffer body) { on_response(std::move(header), std::move(body)); });
}

EngineHost::~EngineHost() { around_.site.disconnect(link_to_node_); }

std::shared_ptr<MqttSocket> EngineHost::dial(mq::Version version) {
    const mq::ConnectionNumber number = ++last_connection_;
    auto socket = std::make_shared<MqttSocket>(around_.time, weak_from_this(), number, version);
    connections_.emplace(number, Connection{socket});
    post([number](mq::MqttBroker& broker) { broker.on_opened(number); });
    return socket;
}

void EngineHost::on_arrived(mq::ConnectionNumber connection, Buffer bytes) {
    const auto found = connections_.find(connection);
    if (found == connections_.end()) return;
    found->second.unread.push_back(std::move(bytes));
    if (found->second.is_reading) post([this, connection](mq::MqttBroker&) { read(connection); });
}

void EngineHost::read(mq::ConnectionNumber connection) {
    for (;;) {
        const auto found = connections_.find(connection);
        if (found == connections_.end() || !found->second.is_reading || found->second.unread.empty()) return;
        const Buffer bytes = std::move(found->second.unread.front());
        found->second.unread.pop_front();
        if (bytes.empty()) connections_.erase(found);
        bytes.empty() ? broker_.on_closed(connection) : broker_.on_bytes(connection, bytes);
    }
}

void EngineHost::reset_connections() {
    for (const auto& [number, connection] : connections_) connection.socket->deliver_close();
}

void EngineHost::follow_access() {
    MeshNode& node = around_.site.node(node_);
    if (!node.running()) return;
    const std::uint64_t version = node.broker().versions().access;
    if (std::exchange(access_version_, version) != version)
        post([](mq::MqttBroker& broker) { broker.on_access_changed(); });
    if (const std::uint64_t mesh = node.broker().versions().mesh; std::exchange(mesh_version_, mesh) != mesh)
        post([](mq::MqttBroker& broker) { broker.on_mesh_changed(); });
}

mq::MqttTime EngineHost::now() {
    const VirtualClock& clock = around_.time.clock;
    const node::AgeClock& ages = around_.site.age_clock(node_);
    const std::uint64_t wall_ms = clock.wall_ms() + static_cast<std::uint64_t>(around_.site.node(node_).clock_ahead_ms);
    return {clock.now_us() * around_.speed / 1000, wall_ms,
            ages.wall_offset_ms == 0 ? 0 : clock.now_ms() + ages.wall_offset_ms,
            clock.now_ms() + ages.running_offset_ms, ages.running_clock};
}

void EngineHost::authenticate(mq::ConnectionNumber connection, std::optional<std::string_view> user,
                              std::optional<std::string_view> /*password*/) {
    mq::MqttLogin login{mq::Reason::success, std::string(user.value_or(""))};
    if (around_.logins_have_ids && around_.users.contains(login.user)) login.user_id = id_of(login.user);
    post([connection, login](mq::MqttBroker& broker) { broker.on_login(connection, login); });
}

UserId EngineHost::id_of(std::string_view user) const {
    const auto late = around_.late_user_ids.find(node_);
    const auto& ids = late == around_.late_user_ids.end() ? around_.user_ids : late->second;
    const auto found = ids.find(user);
    return found == ids.end() ? kLowestUserId : found->second;
}

ResponseBody EngineHost::list_users(const ListUsersRequest& request, bool asks_voters) const {
    if (asks_voters && request.with_ids && around_.late_user_ids.contains(node_))
        return ErrorResponse{{ErrorCode::not_leader, "this node may not know all users yet"}, {}, {}, {}};
    ListUsersResponse list;
    for (const auto& [name, permissions] : around_.users) {
        if (!request.user.empty() && request.user != name) continue;
        list.users.push_back({.name = name, .permissions = permissions});
        if (request.with_ids) list.ids.push_back(id_of(name));
    }
    if (request.user.empty() || !list.users.empty()) return list;
    return ErrorResponse{{ErrorCode::unknown_user, "there is no such user"}, {}, {}, {}};
}

EngineHost::Connection& EngineHost::connection_of(mq::ConnectionNumber connection) {
    const auto found = connections_.find(connection);
    require(found != connections_.end(), "the engine names a connection that is closed");
    return found->second;
}

void EngineHost::send(mq::ConnectionNumber connection, Buffer packets, SharedBytes payload) {
    connection_of(connection).socket->deliver(std::move(packets), std::move(payload));
}

void EngineHost::set_reading(mq::ConnectionNumber connection, bool is_reading) {
    connection_of(connection).is_reading = is_reading;
    if (is_reading) post([this, connection](mq::MqttBroker&) { read(connection); });
}

void EngineHost::close(mq::ConnectionNumber connection) {
    connection_of(connection).socket->deliver_close();
    connections_.erase(connection);
}

void EngineHost::on_problem(mq::MqttProblem problem, mq::ConnectionNumber connection, std::string_view detail) {
    ++around_.problems[problem];
    if (detail.contains("the will of the client") && connection != 0) {
        const MqttSocket& socket = *connection_of(connection).socket;
        around_.dropped_wills.insert(socket.label);
        if (socket.overtaken_by) around_.dropped_wills.emplace(socket.label.first, *socket.overtaken_by + 1);
    }
    constexpr std::string_view kOvertaken = "subscribers skip the message of QoS 0 at ";
    if (detail.starts_with(kOvertaken))
        around_.overtaken.emplace(node_, detail.substr(kOvertaken.size(), detail.find(',') - kOvertaken.size()));
    around_.time.note(around_.site.node(node_).name() + " reports: " + std::string(detail));
}

void EngineHost::on_response(Buffer header, Buffer body) {
    if (header.empty()) return;
    if (const auto delay = delays_us_.extract(response_correlation_id(header).value_or(0))) {
        return around_.time.later(delay.mapped(), [alive = weak_from_this(), header, body] {
            if (const auto host = alive.lock()) host->on_response(header, body);
        });
    }
    planter_.plant_in_response(header);
    post([this, head = std::move(header), rest = SharedBytes::take(std::move(body))](mq::MqttBroker&) {
        channel_.on_response(now().monotonic_ms, head, rest.empty() ? std::vector<SharedBytes>() : std::vector{rest});
    });
}

bool EngineHost::responds_itself(const gateway::EncodedRequest& request) {
    const Request decoded = std::get<Request>(decode_request(request.header));
    if (std::holds_alternative<ProduceRequest>(decoded.body) ||
        std::holds_alternative<ProduceManyRequest>(decoded.body)) {
        ++around_.produce_requests;
    }
    if (const std::uint64_t delay_us = around_.response_delay_us ? around_.response_delay_us(node_, decoded.body) : 0)
        delays_us_[decoded.correlation_id] = delay_us;
    const std::optional<ResponseBody> response = own_response(decoded.body, request.stamp.asks_voters);
    if (!response) return false;
    Buffer header;
    encode_response(decoded.correlation_id, *response, header);
    on_response(std::move(header), {});
    return true;
}

std::optional<ResponseBody> EngineHost::own_response(const RequestBody& request, bool asks_voters) const {
    if (std::holds_alternative<ListRevocationsRequest>(request)) return RevocationsResponse{around_.revocations};
    if (const auto* list = std::get_if<ListUsersRequest>(&request)) return list_users(*list, asks_voters);
    const auto* listing = std::get_if<MetadataRequest>(&request);
    if (around_.fails_metadata && listing != nullptr && !listing->topics.empty())
        return ErrorResponse{{ErrorCode::timed_out, "not now"}, {}, {}, {}};
    return around_.scripted_response ? around_.scripted_response(node_, request) : std::nullopt;
}

void EngineHost::use_core_time(gateway::EncodedRequest& request) const {
    if (around_.speed == 1) return;
    Request decoded = std::get<Request>(decode_request(request.header));
    auto* fetch = std::get_if<FetchRequest>(&decoded.body);
    if (fetch == nullptr) return;
    fetch->max_wait_ms /= static_cast<std::uint32_t>(around_.speed);
    Buffer header;
    encode_request(decoded.correlation_id, decoded.body, header);
    request.header = std::move(header);
}

void EngineHost::submit(gateway::EncodedRequest request) {
    const std::uint64_t term = request.stamp.fence.term;
    const bool is_delayed = around_.batch_delay_us != 0 && term > StampedFence::kUnknownTerm;
    if (is_delayed)
        delays_us_[std::get<Request>(decode_request(request.header)).correlation_id] +=
            around_.time.random.below(around_.batch_delay_us);
    const std::uint64_t hold_us =
        around_.request_delay_us
            ? around_.request_delay_us(node_, std::get<Request>(decode_request(request.header)).body)
            : 0;
    auto send = [alive = weak_from_this(), is_delayed, sent = std::move(request)]() mutable {
        const auto host = alive.lock();
        if (!host) return;
        if (is_delayed) --host->delayed_batches_[sent.stamp.fence.term];
        Site& site = host->around_.site;
        site.send(host->node_, site.node(host->node_).nonce(), host->link_to_node_, std::move(sent.header),
                  std::move(sent.body), sent.stamp);
    };
    if (hold_us != 0 && !is_delayed) return around_.time.later(hold_us, std::move(send));
    if (!is_delayed) return send();
    if (++delayed_batches_[term] > 1) around_.time.mark("batches sent ahead");
    around_.time.later(around_.time.random.magnitude(1'000, around_.batch_delay_us), std::move(send));
}

void EngineHost::post(Event event) {
    events_.push_back(std::move(event));
    wake_at(0);
}

void EngineHost::wake_at(std::uint64_t time_us) {
    time_us = std::max(time_us, around_.time.clock.now_us() + 30);
    if (time_us >= wake_us_) return;
    wake_us_ = time_us;
    around_.time.events.schedule(time_us, [alive = weak_from_this(), time_us] {
        const auto host = alive.lock();
        if (host && host->wake_us_ == time_us) host->poll();
    });
}

void EngineHost::poll() {
    wake_us_ = kNever;
    MeshNode& node = around_.site.node(node_);
    if (node.paused(around_.time.clock.now_us())) return wake_at(around_.time.clock.now_us() + 20'000);
    for (const Event& event : std::exchange(events_, {})) event(broker_);
    const std::uint64_t next_ms = broker_.poll();
    require(next_ms > now().monotonic_ms, "the engine leaves nothing undone in a poll");
    if (next_ms < kNever / 1000) wake_at(next_ms * 1000 / around_.speed);
    while (channel_.has_request()) {
        gateway::EncodedRequest request = channel_.take_request();
        planter_.plant(request);
        on_response(planter_.early_response(request), {});
        use_core_time(request);
        if (!responds_itself(request)) submit(std::move(request));
    }
}

}  // namespace sedge::sim
