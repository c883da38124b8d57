#include "node/io/kafka/kafka_login.h"

#include <algorithm>
#include <utility>

#include "node/io/os/process.h"

namespace sedge::node {
namespace {

Status malformed_token() {
    return {ErrorCode::not_authorized, "the SASL token is malformed, or asks to act as another user"};
}

}  // namespace

KafkaLogin::KafkaLogin(KafkaService& service, ThreadedPort::Client& client, std::string host)
    : service_(service), client_(client), attempt_{{}, {}, std::move(host), {}} {}

KafkaLogin::~KafkaLogin() {
    if (has_seat_) service_.port().release(client_.number);
}

template <class Callback>
auto KafkaLogin::while_alive(Callback callback) {
    return [weak = weak_from_this(), callback = std::move(callback)](const auto&... arguments) {
        if (const auto self = weak.lock()) callback(arguments...);
    };
}

void KafkaLogin::by_certificate(std::string name, Done done) {
    done_ = std::move(done);
    find_user(std::move(name), [this] {
        if (attempt_.login) return admit({});
        finish({{ErrorCode::not_authorized, "the client certificate names '" + std::string(excerpt(attempt_.user)) +
                                                "', but there is no such user"}});
    });
}

void KafkaLogin::by_sasl(gateway::kafka::SaslMechanism mechanism, std::string_view token, Done done) {
    using Mechanism = gateway::kafka::SaslMechanism;
    done_ = std::move(done);
    if (mechanism == Mechanism::plain) return check_plain(token);
    if (scram_) return end_scram(token);
    begin_scram(mechanism == Mechanism::scram_sha_256 ? ScramMechanism::sha256 : ScramMechanism::sha512, token);
}

void KafkaLogin::find_user(std::string name, std::function<void()> then) {
    attempt_.user = std::move(name);
    service_.port().find_login(attempt_.user,
                               while_alive([this, then = std::move(then)](const Result<std::optional<Login>>& login) {
                                   if (!login.ok()) return finish({login.status()});
                                   attempt_.login = *login;
                                   then();
                               }));
}

void KafkaLogin::check_plain(std::string_view token) {
    auto plain = gateway::kafka::read_plain_token(token);
    if (!plain || plain->user.size() > limits::kMaxUserNameBytes) return finish({malformed_token()});
    find_user(std::move(plain->user), [this, password = std::move(plain->password)] {
        service_.passwords().check(
            {attempt_.user, password, attempt_.host, attempt_.login},
            while_alive([this](const Status& status) { status.ok() ? admit({}) : finish({status}); }));
    });
}

void KafkaLogin::begin_scram(ScramMechanism mechanism, std::string_view token) {
    const auto first = gateway::kafka::read_scram_first(token);
    if (!first || first->user.size() > limits::kMaxUserNameBytes) return finish({malformed_token()});
    find_user(first->user, [this, mechanism, parsed = *first] {
        ScramVerifier verifier = ScramExchange::decoy(mechanism, parsed.user, service_.decoy_key());
        for (const ScramVerifier& stored : attempt_.login.value_or(Login{}).password) {
            if (stored.mechanism == mechanism) verifier = stored;
        }
        const std::string nonce = std::to_string(random_bits()) + std::to_string(random_bits());
        finish({{}, scram_.emplace(parsed, std::move(verifier), nonce).challenge()});
    });
}

void KafkaLogin::end_scram(std::string_view token) {
    const std::optional<std::string> signature = scram_.value().conclude(token);
    const Status status = service_.passwords().judge_proof(attempt_, signature.has_value());
    status.ok() ? admit(signature.value()) : finish({status});
}

void KafkaLogin::admit(std::string last_token) {
    ThreadedPort::Client user = client_;
    user.principal = attempt_.login.value().principal;
    has_seat_ = true;
    service_.port().admit(user, while_alive([this, user, token = std::move(last_token)](const auto& seat) {
                              if (!seat.ok()) return finish({seat.status()});
                              client_.principal = user.principal;
                              throttles_ = *seat;
                              finish({{}, token, true});
                          }));
}

void KafkaLogin::finish(gateway::kafka::SaslStep step) {
    service_.thread().post(while_alive([this, result = std::move(step)] { std::exchange(done_, nullptr)(result); }));
}

}  // namespace sedge::node
