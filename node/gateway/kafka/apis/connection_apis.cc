// The requests about the connection itself: versions and the login.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/codec/big_endian.h"

namespace sedge::gateway::kafka {
namespace {

// In the order of SaslMechanism.
constexpr std::array<std::string_view, 3> kMechanismNames{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

// The tagged fields of the response to ApiVersions.
constexpr std::uint8_t kSupportedFeaturesTag = 0, kFeaturesEpochTag = 1, kFinalizedFeaturesTag = 2;

struct KafkaFeature {
    std::string_view name;
    std::int64_t level;
};
constexpr std::array<KafkaFeature, 2> kKafkaFeatures{{{"transaction.version", 2}, {"group.version", 1}}};

// A supported range begins with its minimum, and a finalized one with its maximum.
Buffer feature_ranges(std::span<const KafkaFeature> features, bool is_finalized) {
    static const Layout layout = parse_layout(kFeaturesLayout);
    Buffer bytes;
    KafkaWriter(layout, {0, true}, bytes)
        .array("features", features, [&](KafkaWriter& item, const KafkaFeature& feature) {
            item.text("name", feature.name);
            item.number("first", is_finalized ? feature.level : 1);
            item.number("second", feature.level);
        });
    return bytes;
}

}  // namespace

void serve_api_versions(KafkaCall& call) {
    call.respond([](KafkaWriter& out) {
        write_api_versions(out, KafkaError::none);
        const auto features = std::span(kKafkaFeatures);
        Buffer epoch;
        append_be(epoch, sizeof(std::int64_t), std::ssize(features));
        out.tagged(kSupportedFeaturesTag, feature_ranges(features, false));
        out.tagged(kFeaturesEpochTag, epoch);
        out.tagged(kFinalizedFeaturesTag, feature_ranges(features, true));
    });
}

void write_api_versions(KafkaWriter& out, KafkaError error) {
    out.error(error);
    out.array("apis", served_apis(), [](KafkaWriter& item, const KafkaApi& api) {
        item.number("key", static_cast<std::int64_t>(api.key));
        item.number("min_version", api.min_version);
        item.number("max_version", api.max_version);
    });
}

void serve_sasl_handshake(KafkaCall& call) {
    SessionState& session = call.session();
    const std::string_view name = call.request().text("mechanism");
    const auto index = std::ranges::find(kMechanismNames, name) - kMechanismNames.begin();
    KafkaError error = KafkaError::none;
    if (session.sasl != SessionState::Sasl::not_begun) {
        error = KafkaError::illegal_sasl_state;
    } else if (index == std::ssize(kMechanismNames)) {
        error = KafkaError::unsupported_sasl_mechanism;
        call.environment().on_refusal(KafkaRefusal::login,
                                      "the SASL mechanism '" + std::string(excerpt(name)) + "' is not served");
    } else {
        session.mechanism = static_cast<SaslMechanism>(index);
        session.sasl = call.version() == 0 ? SessionState::Sasl::in_bare_frames : SessionState::Sasl::in_requests;
    }
    if (error != KafkaError::none) call.close_afterwards();
    call.respond([error](KafkaWriter& out) {
        out.error(error);
        out.array("mechanisms", kMechanismNames,
                  [](KafkaWriter& item, std::string_view each) { item.text("name", each); });
    });
}

void continue_sasl(SessionState& session, std::string_view token, std::function<void(const SaslStep&)> done) {
    session.environment.authenticate(session.mechanism, token,
                                     [&session, done = std::move(done)](const SaslStep& step) {
                                         if (!step.status.ok())
                                             session.environment.on_refusal(KafkaRefusal::login, step.status.message);
                                         if (step.is_complete) {
                                             session.may_use_node = true;
                                             session.sasl = SessionState::Sasl::complete;
                                         }
                                         done(step);
                                     });
}

void serve_sasl_authenticate(KafkaCall& call) {
    if (call.session().sasl != SessionState::Sasl::in_requests) {
        call.close_afterwards();
        return call.respond_with(KafkaError::illegal_sasl_state);
    }
    continue_sasl(call.session(), call.request().text("token"), [&call](const SaslStep& step) {
        if (!step.status.ok()) call.close_afterwards();
        // Clients give up after a failed authentication, but connect again after a closed connection.
        if (!step.status.ok() && step.status.code != ErrorCode::not_authorized) return call.respond_with_nothing();
        call.respond([&step](KafkaWriter& out) {
            out.error(step.status.ok() ? KafkaError::none : KafkaError::sasl_authentication_failed);
            out.text("message", step.status.message);
            out.text("token", step.token);
        });
    });
}

// MirrorMaker takes this error to mean that there are no ACLs to copy.
void serve_describe_acls(KafkaCall& call) {
    call.respond([](KafkaWriter& out) {
        out.error(KafkaError::security_disabled);
        out.text("message", "Sedge has no Kafka ACLs; `sedge acl list` shows its permissions");
    });
}

}  // namespace sedge::gateway::kafka
