#include "node/io/kafka/kafka_connection.h"

#include <algorithm>
#include <utility>

#include "node/gateway/kafka/kafka_limits.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

using gateway::LoginDemand;
using gateway::kafka::KafkaRefusal;
using gateway::kafka::SaslStep;

// The session learns of a client's progress after each piece, and a quota is charged for each.
constexpr std::size_t kKafkaPieceBytes = 64U << 10, kChargedPieceBytes = 32U << 10;

static_assert(PasswordMemory::kMaxProofWaitMs < gateway::kafka_limits::kLoginTimeoutMs);

}  // namespace

KafkaConnection::KafkaConnection(KafkaListener& listener, std::uint64_t number, StreamSocket socket)
    : KafkaConnection(listener, number, connection_age_ms(socket), socket) {}

KafkaConnection::KafkaConnection(KafkaListener& listener, std::uint64_t number, std::uint64_t age_ms,
                                 StreamSocket& socket)
    : StreamConnection(listener, number, std::move(socket), gateway::kafka_limits::kLoginTimeoutMs),
      kafka_(listener),
      opened_ms_(std::max(now_ms(), age_ms) - age_ms) {}

// --- Opening and closing ---

void KafkaConnection::on_opened(const std::shared_ptr<const TlsContext>& tls) {
    const auto certificate = stream().certificate();
    const LoginDemand demand = login_demand(kafka_.login_rules(kafka_.surroundings().config.kafka.allows_plaintext),
                                            tls || stream().is_from_loopback(), certificate.has_value());
    if (demand == LoginDemand::certificate) return refuse(KafkaRefusal::login, gateway::kNeedsCertificateText);
    if (demand == LoginDemand::tls) return refuse(KafkaRefusal::needs_tls, gateway::kNeedsTlsText);
    const bool is_open = demand != LoginDemand::user;
    if (demand == LoginDemand::none || !certificate) return open_session(is_open);
    log_in_as(Claim::of(*certificate), [this, is_open](const Status& status) {
        if (!status.ok()) on_refusal(KafkaRefusal::login, status.message);
        // A client whose certificate names no user may still log in with SASL.
        if (!status.ok() && status.code != ErrorCode::not_authorized) return close();
        open_session(status.ok() || is_open);
    });
}

void KafkaConnection::on_failed_handshake(const std::string& cause) { on_refusal(KafkaRefusal::tls_handshake, cause); }

void KafkaConnection::open_session(bool may_use_node) {
    gateway::kafka::SessionState state{kafka_.policy(), *this, channel(), "/" + stream().host(), may_use_node};
    state.age = gateway::kafka::ConnectionAge(random_bits(), opened_ms_);
    session_.emplace(std::move(state), now_ms());
    advance();
}

void KafkaConnection::refuse(KafkaRefusal reason, std::string_view detail) {
    on_refusal(reason, detail);
    close();
}

void KafkaConnection::on_closed() {
    sasl_.reset();
    kafka_.on_buffered(memory_, {});
}

void KafkaConnection::close_if_hoarding(std::uint64_t now_ms) {
    if (!session_ || !session_->is_hoarding(now_ms)) return;
    refuse(KafkaRefusal::stalled, "the client holds memory that others need, and neither reads nor sends");
}

void KafkaConnection::on_stopping() {
    if (!session_) return close();
    session_->on_stopping();
    advance();
}

// --- Running the session ---

void KafkaConnection::advance() {
    if (is_closed()) return;
    if (!session_) return close();  // the login by certificate has taken too long
    const std::uint64_t due_ms = session_->poll(now_ms());
    if (session_->has_ended()) return close();
    submit_requests();
    const KafkaMemory held{session_->buffered_bytes(), session_->input_bytes()};
    kafka_.on_buffered(std::exchange(memory_, held), held);
    wake_at(due_ms);
    write();
    read();
}

void KafkaConnection::read() {
    if (is_reading_) return;
    const MutableBytes space = session_->input_space();
    if (space.empty()) return;
    is_reading_ = true;
    const std::size_t size = has_quotas() ? std::min(space.size(), kChargedPieceBytes) : space.size();
    stream().read({reinterpret_cast<char*>(space.data()), size}, [this, self = shared_from_this()](std::size_t bytes) {
        if (is_closed()) return;
        charge_input(bytes, [this, bytes] {
            is_reading_ = false;
            session_->on_input(bytes, now_ms());
            advance();
        });
    });
}

void KafkaConnection::write() {
    if (is_writing_) return;
    const std::string_view output = as_text(session_->output());
    if (output.empty()) return;
    is_writing_ = true;
    const auto on_written = [this, self = shared_from_this()](std::size_t bytes) {
        if (bytes == 0 || is_closed()) return close();
        is_writing_ = false;
        session_->on_written(bytes, now_ms());
        advance();
    };
    if (!has_quotas() && !stream().is_tls()) return stream().write_some(output, on_written);
    const std::string_view piece = output.substr(0, has_quotas() ? kChargedPieceBytes : kKafkaPieceBytes);
    charge_output(piece.size(), [this, piece, on_written] {
        stream().write(piece, [on_written, bytes = piece.size()](bool is_ok) { on_written(is_ok ? bytes : 0); });
    });
}

// --- The session's environment ---

// SASL can replace the user of a certificate.
void KafkaConnection::authenticate(gateway::kafka::SaslMechanism mechanism, std::string_view token,
                                   std::function<void(const SaslStep&)> done) {
    const auto report = [this, done = std::move(done)](const SaslStep& step) {
        done(step);
        advance();
    };
    if (!sasl_) sasl_ = std::make_shared<SaslLogin>(kafka_, stream().host());
    sasl_->take_token(mechanism, token,
                      while_open([this, report](const SaslStep& step, const std::optional<Claim>& claim) {
                          if (!claim) return report(step);
                          log_in_as(*claim, [report, last_token = step.token](const Status& status) {
                              report(status.ok() ? SaslStep{{}, last_token, true} : SaslStep{status});
                          });
                      }));
}

void KafkaConnection::log_in_as(Claim claim, std::function<void(const Status&)> done) {
    log_in(std::move(claim), [this, done = std::move(done)](const LoginOutcome& outcome) {
        if (outcome.status.ok()) user_name_ = outcome.viewer.user;
        done(outcome.status);
    });
}

std::uint64_t KafkaConnection::random_number() { return random_bits(); }

void KafkaConnection::on_refusal(KafkaRefusal reason, std::string_view detail) {
    kafka_.report().on_refusal(reason, stream().address(), detail);
}

void KafkaConnection::on_skipped_loss(std::string_view topic, std::uint32_t partition, std::uint64_t from,
                                      std::uint64_t to) {
    kafka_.report().on_skipped_loss(topic, partition, from, to);
}

}  // namespace sedge::node
