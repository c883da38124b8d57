#include "node/io/mqtt/mqtt_logins.h"

#include <utility>

#include "schema/limits.h"

namespace sedge::node {
namespace {

using gateway::mqtt::Reason;

MqttLogins::Outcome failed_login(Reason reason, std::string detail, MqttRefusal refusal = MqttRefusal::login) {
    return {{reason}, {}, refusal, std::move(detail)};
}

}  // namespace

MqttLogins::MqttLogins(const NodeConfig& config, NetworkThread& thread, ThreadedPort& port, Done done)
    : config_(config), thread_(thread), port_(port), done_(std::move(done)), passwords_(thread) {}

MqttLogins::Pending MqttLogins::plan(const MqttPeer& peer, std::optional<std::string_view> user,
                                     std::optional<std::string_view> password) const {
    const auto refuse = [](Reason reason, const char* detail, MqttRefusal refusal = MqttRefusal::login) {
        return Pending{.outcome = failed_login(reason, detail, refusal)};
    };
    if (!config_.security.keys) {
        if (config_.tls_files.client_ca.empty() || peer.certificate_name) return {.outcome = Outcome{}};
        return refuse(Reason::not_authorized,
                      "this node serves only clients with a certificate of its --tls-client-ca");
    }
    if (!peer.is_private && !config_.security.allows_plain && !config_.mqtt.allows_plaintext) {
        return refuse(Reason::not_authorized, "a node with keys serves other machines only over TLS",
                      MqttRefusal::needs_tls);
    }
    // Many devices cannot omit the password, and send an empty one instead.
    if (!password.value_or("").empty()) {
        if (!user || user->size() > limits::kMaxUserNameBytes || password.value().size() > kMaxPasswordBytes) {
            return refuse(Reason::bad_user_name_or_password,
                          "the user name is missing, or it or the password is too long");
        }
        return {{std::string(*user), std::string(password.value()), peer.host, {}}, true};
    }
    if (peer.is_foreign_page) {
        return refuse(Reason::not_authorized, "a page of another site needs a password, or --mqtt-ws-origin",
                      MqttRefusal::origin);
    }
    if (peer.certificate_name) return {{*peer.certificate_name, {}, peer.host, {}}};
    if (!config_.mqtt.anonymous_user.empty()) return {{config_.mqtt.anonymous_user, {}, peer.host, {}}};
    if (config_.security.allows_plain) return {.outcome = Outcome{}};
    return refuse(Reason::not_authorized, "a node with keys needs a user's password or certificate");
}

void MqttLogins::begin(Number number, const MqttPeer& peer, std::optional<std::string_view> user,
                       std::optional<std::string_view> password) {
    Pending pending = plan(peer, user, password);
    if (pending.outcome) {
        ++started_;
        under_way_.emplace(number, Pending{});
        return thread_.post([this, number, outcome = std::move(*pending.outcome)] { finish(number, outcome); });
    }
    waiting_.emplace(number, std::move(pending));
    start_waiting();
}

void MqttLogins::start_waiting() {
    for (; started_ < kMaxUnderWay && !waiting_.empty(); ++started_) {
        const auto entry = under_way_.insert(waiting_.extract(waiting_.begin())).position;
        port_.find_login(entry->second.attempt.user,
                         [this, number = entry->first](const auto& login) { on_user(number, login); });
    }
}

void MqttLogins::on_user(Number number, const Result<std::optional<Login>>& login) {
    const auto entry = under_way_.find(number);
    if (entry == under_way_.end()) return finish(number, {});
    if (!login.ok()) return finish(number, failed_login(Reason::server_unavailable, login.status().message));
    PasswordChecker::Attempt& attempt = entry->second.attempt;
    attempt.login = *login;
    if (entry->second.has_password) {
        return passwords_.check(attempt, [this, number](const Status& status) {
            if (status.ok()) return admit(number);
            const bool is_busy = status.code == ErrorCode::busy;
            finish(number,
                   failed_login(is_busy ? Reason::server_busy : Reason::bad_user_name_or_password, status.message));
        });
    }
    if (attempt.login) return admit(number);
    finish(number, failed_login(Reason::not_authorized, "the client certificate or --mqtt-anonymous-user names '" +
                                                            std::string(excerpt(attempt.user)) +
                                                            "', but there is no such user"));
}

void MqttLogins::admit(Number number) {
    const auto entry = under_way_.find(number);
    if (entry == under_way_.end()) return finish(number, {});
    const PasswordChecker::Attempt& attempt = entry->second.attempt;
    const Principal principal = attempt.login.value().principal;
    const std::string user = principal.kind == Principal::Kind::admin ? std::string(kAdminName) : attempt.user;
    port_.admit({number, attempt.host, principal}, [this, number, user](const Result<UserThrottles>& seat) {
        if (seat.ok()) return finish(number, {{Reason::success, user}, *seat});
        const Status& status = seat.status();
        finish(number, status.code == ErrorCode::busy
                           ? failed_login(Reason::quota_exceeded, status.message, MqttRefusal::connections)
                           : failed_login(Reason::not_authorized, status.message));
    });
}

void MqttLogins::finish(Number number, const Outcome& outcome) {
    --started_;
    if (under_way_.erase(number) != 0) done_(number, outcome);
    start_waiting();
}

void MqttLogins::forget(Number number) {
    waiting_.erase(number);
    under_way_.erase(number);
    if (config_.security.keys) port_.release(number);
}

void MqttLogins::stop() {
    waiting_.clear();
    under_way_.clear();
    passwords_.stop();
}

}  // namespace sedge::node
