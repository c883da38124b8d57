#include "node/io/mqtt/mqtt_claim.h"

#include <utility>

#include "schema/limits.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxMqttPasswordBytes = 1'024;

MqttVerdict failed_login(gateway::mqtt::Reason reason, std::string detail, MqttRefusal refusal = MqttRefusal::login) {
    return {{reason}, {}, refusal, std::move(detail)};
}

}  // namespace

std::variant<Claim, MqttVerdict> mqtt_claim_of(const gateway::LoginRules& rules, const std::string& anonymous_user,
                                               const MqttPeer& peer, std::optional<std::string_view> user,
                                               std::optional<std::string_view> password) {
    using gateway::LoginDemand;
    using gateway::mqtt::Reason;
    const LoginDemand demand = login_demand(rules, peer.is_private, peer.certificate.has_value());
    if (demand == LoginDemand::none) return MqttVerdict{};
    if (demand == LoginDemand::certificate) return failed_login(Reason::not_authorized, gateway::kNeedsCertificateText);
    if (demand == LoginDemand::tls)
        return failed_login(Reason::not_authorized, gateway::kNeedsTlsText, MqttRefusal::needs_tls);
    // Many devices cannot omit the password, and send an empty one instead.
    if (const std::string_view text = password.value_or(""); !text.empty()) {
        if (!user || user->size() > limits::kMaxUserNameBytes || text.size() > kMaxMqttPasswordBytes) {
            return failed_login(Reason::bad_user_name_or_password,
                                "the user name is missing, or it or the password is too long");
        }
        return Claim{std::string(*user), Claim::Password{std::string(text)}};
    }
    if (peer.is_foreign_page) {
        return failed_login(Reason::not_authorized, "a page of another site needs a password, or --mqtt-ws-origin",
                            MqttRefusal::origin);
    }
    if (peer.certificate) return Claim::of(*peer.certificate);
    if (!anonymous_user.empty()) return Claim{anonymous_user, Claim::Configured{}};
    if (demand == LoginDemand::optional) return MqttVerdict{};
    return failed_login(Reason::not_authorized, "a secured node needs a user's password or certificate");
}

MqttVerdict mqtt_verdict_of(const LoginOutcome& outcome) {
    using gateway::mqtt::Reason;
    const std::string& detail = outcome.status.message;
    switch (outcome.kind) {
        case LoginOutcome::Kind::admitted: break;
        case LoginOutcome::Kind::unavailable: return failed_login(Reason::server_unavailable, detail);
        case LoginOutcome::Kind::wrong_password: return failed_login(Reason::bad_user_name_or_password, detail);
        case LoginOutcome::Kind::throttled: return failed_login(Reason::server_busy, detail);
        case LoginOutcome::Kind::not_authorized: return failed_login(Reason::not_authorized, detail);
        case LoginOutcome::Kind::over_quota:
            return failed_login(Reason::quota_exceeded, detail, MqttRefusal::connections);
    }
    const bool is_admin = outcome.principal.kind == Principal::Kind::admin;
    const Viewer& viewer = outcome.viewer;
    return {{Reason::success, is_admin ? std::string(kAdminName) : viewer.user, viewer.user_id}, outcome.throttles};
}

}  // namespace sedge::node
