#include "node/io/zmq/connection_table.h"

#include <utility>

#include "node/io/quota/user_quotas.h"

namespace sedge::node {
namespace {

Refusal refusal_for(const ConnectionTable::Connection& connection, int protocol_error) {
    if (protocol_error == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH)
        return connection.is_encrypted() ? Refusal::plain_text : Refusal::no_keys_here;
    return protocol_error == ZMQ_PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC ? Refusal::wrong_mesh_key : Refusal::malformed;
}

}  // namespace

ConnectionTable::ConnectionTable(const SocketSecurity& security, Gate& gate, Admission admission)
    : security_(security), gate_(gate), admission_(std::move(admission)) {
    if (zap() == nullptr) return;
    judge_ = zap()->add([this](ConnectionNumber number, const auto& key) { return judge(number, key); });
}

ConnectionTable::~ConnectionTable() {
    if (zap() != nullptr) zap()->remove(judge_);
}

// --- Membership ---

ConnectionTable::Connection& ConnectionTable::add(GateMailbox::Arrival arrival, std::uint64_t now_ms) {
    const ConnectionNumber number = arrival.connection;
    by_endpoint_.emplace(arrival.endpoint, number);
    return connections_.emplace(number, Connection{std::move(arrival), now_ms}).first->second;
}

void ConnectionTable::remove(ConnectionNumber number) {
    Connection& connection = connections_.at(number);
    if (!connection.has_handshake()) {
        ++handshakes_failed_;
        refuse(connection, Refusal::incomplete);
    }
    if (find_by_fd(connection.fd) == &connection) by_fd_.erase(connection.fd);
    by_endpoint_.erase(connection.endpoint);
    connections_.erase(number);
}

ConnectionTable::Connection* ConnectionTable::find(ConnectionNumber number) {
    const auto found = connections_.find(number);
    return found == connections_.end() ? nullptr : &found->second;
}

ConnectionTable::Connection* ConnectionTable::find_by_endpoint(const std::string& endpoint) {
    const auto found = by_endpoint_.find(endpoint);
    return found == by_endpoint_.end() ? nullptr : find(found->second);
}

ConnectionTable::Connection* ConnectionTable::find_by_fd(int fd) {
    const auto found = by_fd_.find(fd);
    return found == by_fd_.end() ? nullptr : find(found->second);
}

std::vector<ConnectionNumber> ConnectionTable::all() const {
    std::vector<ConnectionNumber> numbers;
    numbers.reserve(connections_.size());
    for (const auto& [number, connection] : connections_) numbers.push_back(number);
    return numbers;
}

std::vector<ConnectionNumber> ConnectionTable::unconnected(std::uint64_t added_ms) const {
    std::vector<ConnectionNumber> numbers;
    for (const auto& [number, connection] : connections_) {
        if ((connection.fd < 0 || (connection.is_version_2 && !connection.has_handshake())) &&
            connection.started_ms < added_ms)
            numbers.push_back(number);
    }
    return numbers;
}

// --- Handshakes ---

void ConnectionTable::on_event(Connection& connection, int kind, int value) {
    if (kind == ZMQ_EVENT_CONNECTED) {
        connection.fd = value;
        by_fd_.insert_or_assign(value, connection.connection);
    } else if (kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        connection.is_established = connection.may_send();
        if (!connection.is_established) refuse(connection, Refusal::unchecked);
    } else if (kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL && !connection.is_established) {
        refuse(connection, refusal_for(connection, value));
    }
}

void ConnectionTable::on_greetings_failed(std::uint64_t connections, const std::string& last_address) {
    handshakes_failed_ += connections;
    refusals_.add(Refusal::incomplete, {last_address}, connections);
}

ZapHandler::Verdict ConnectionTable::judge(ConnectionNumber number, const std::optional<CurveKey>& key) {
    using Verdict = ZapHandler::Verdict;
    Connection* const connection = find(number);
    if (connection == nullptr || connection->key) return Verdict::unknown_key;
    if (!connection->is_encrypted()) return security_.allows_plain ? Verdict::admitted : Verdict::unknown_key;
    const Verdict verdict = key ? admit(*connection, *key) : Verdict::unknown_key;
    *connection->admission = verdict == Verdict::admitted ? AdmissionState::admitted : AdmissionState::refused;
    return verdict;
}

ZapHandler::Verdict ConnectionTable::admit(Connection& connection, const CurveKey& key) {
    using Verdict = ZapHandler::Verdict;
    const auto identity = authenticate(key);
    // While the node was down, a user may have been added or removed.
    const bool may_be_stale = !identity || identity->principal.kind == Principal::Kind::user ||
                              identity->principal.kind == Principal::Kind::invitation;
    if (may_be_stale && !admission_.knows_all_keys()) return Verdict::undecided;
    if (!identity) {
        refuse(connection, Refusal::unknown_key, key);
        return Verdict::unknown_key;
    }
    connection.identity = *identity;
    if (!identity->is_authorized) {
        refuse(connection, Refusal::not_authorized, key);
        return Verdict::unknown_key;
    }
    if (!apply_quotas(connection)) {
        refuse(connection, Refusal::connection_quota, key);
        return Verdict::over_quota;
    }
    connection.key = key;
    return Verdict::admitted;
}

// False if the user has too many connections.
bool ConnectionTable::apply_quotas(Connection& connection) {
    if (admission_.quotas == nullptr) return true;
    auto ticket = admission_.quotas->admit(connection.identity.principal, [this, &connection] {
        refuse(connection, Refusal::connection_quota, connection.key);
        gate_.cut_off(connection.connection, "its user's quota of connections was lowered");
    });
    if (!ticket) return false;
    connection.quota_place = std::move(ticket->place);
    if (ticket->throttles.in) gate_.throttle(connection.connection, std::move(ticket->throttles));
    return true;
}

// CURVE proves that the peer has the secret half of `key`.
std::optional<Identity> ConnectionTable::authenticate(const CurveKey& key) const {
    if (admission_.authenticate) return admission_.authenticate(key);
    for (const auto& own : {security_.keys, security_.previous_keys}) {
        if (own && own->public_key == key) return Identity{{Principal::Kind::node}, {}};
    }
    return std::nullopt;
}

std::vector<ConnectionNumber> ConnectionTable::revoke_invalid() {
    std::vector<ConnectionNumber> revoked;
    for (auto& [number, connection] : connections_) {
        if (!connection.key || connection.is_refused) continue;
        const auto identity = authenticate(*connection.key);
        if (identity && identity->is_authorized && identity->principal == connection.identity.principal) {
            connection.identity.keys = identity->keys;
            continue;
        }
        refuse(connection, Refusal::revoked, connection.key);
        revoked.push_back(number);
    }
    return revoked;
}

// Only a connection's first refusal counts.
void ConnectionTable::refuse(Connection& connection, Refusal reason, const std::optional<CurveKey>& key) {
    if (std::exchange(connection.is_refused, true)) return;
    refusals_.add(reason, {connection.address, connection.identity.user, key ? to_z85(*key) : ""});
}

ConnectionTable::Statistics ConnectionTable::statistics() const {
    Statistics now{handshakes_failed_, refusals_.counts()};
    for (const auto& [number, connection] : connections_) {
        if (connection.has_handshake()) ++now.established.at(static_cast<std::size_t>(connection.protection));
    }
    return now;
}

}  // namespace sedge::node
