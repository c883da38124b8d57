#include "node/io/listener/stream_listener.h"

#include <algorithm>

namespace sedge::node {

StreamListener::StreamListener(const char* thread_name, const ListenerSurroundings& surroundings)
    : surroundings_(surroundings),
      thread_(std::make_unique<NetworkThread>(thread_name)),
      port_(*thread_, surroundings.waker, surroundings.quotas, port_hooks()),
      logins_(*thread_, port_, surroundings.passwords) {}

void StreamListener::Close::operator()(StreamListener* listener) const {
    listener->thread_->call([listener] {
        listener->is_stopped_ = true;
        listener->stop_accepting();
        listener->on_stop();
    });
    listener->surroundings_.network.call([] {});  // the connections' flows are detached now, and post nothing more
    listener->thread_->call([] {});               // and the handlers of the closed sockets have run
    listener->thread_.reset();
    delete listener;
}

ThreadedPort::Hooks StreamListener::port_hooks() {
    const auto unless_stopped = [this](auto method) {
        return [this, method](auto&&... arguments) {
            if (!is_stopped_) (this->*method)(arguments...);
        };
    };
    return {unless_stopped(&StreamListener::on_response),       unless_stopped(&StreamListener::on_revoked),
            unless_stopped(&StreamListener::on_over_quota),     unless_stopped(&StreamListener::on_drain),
            unless_stopped(&StreamListener::on_access_changed), unless_stopped(&StreamListener::on_mesh_changed)};
}

ClientPort* StreamListener::attach(Broker& broker, const std::string& mesh_id) {
    port_.attach(broker);
    on_attached(broker, mesh_id);
    return &port_;
}

// --- Sockets ---

Status StreamListener::bind(const char* name, const HostPort& address, int backlog, std::string_view hint) {
    auto opened = Listener::open(address, backlog);
    if (!opened.ok()) return {opened.status().code, opened.status().message + " (" + std::string(hint) + ")"};
    bound_.push_back({name, std::move(opened).value()});
    return {};
}

void StreamListener::bind_loopback(int backlog) {
    if (auto local = Listener::open_loopback(bound_.back().socket.address(), backlog))
        bound_.push_back({bound_.back().name, std::move(*local)});
}

const HostPort* StreamListener::address_of_socket(std::string_view name) const {
    const auto found = std::ranges::find_if(bound_, [name](const Bound& each) { return each.name == name; });
    return found == bound_.end() ? nullptr : &found->socket.address();
}

bool StreamListener::is_exposed() const {
    return std::ranges::any_of(bound_, [](const Bound& each) { return !is_loopback(each.socket.address().host); });
}

void StreamListener::start_accepting() {
    for (Bound& each : bound_) {
        acceptors_.push_back(std::make_shared<SocketAcceptor>(thread_->context(), each.socket.release()));
        acceptors_.back()->start(
            [this, name = each.name](StreamSocket socket) { on_accepted(std::move(socket), name); });
    }
}

void StreamListener::stop_accepting() {
    for (const auto& acceptor : std::exchange(acceptors_, {})) acceptor->close();
}

// --- Users ---

gateway::LoginRules StreamListener::login_rules(bool allows_plaintext) const {
    const NodeConfig& config = surroundings_.config;
    return {config.security.keys.has_value(), !config.tls_files.client_ca.empty(), config.security.allows_plain,
            allows_plaintext};
}

void StreamListener::forget_user(std::uint64_t client) {
    if (surroundings_.config.security.keys) logins_.forget(client);
}

}  // namespace sedge::node
