// How a link reaches its far side, which is another mesh, a Kafka cluster or an MQTT broker (protocol/links.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxRemoteTextBytes = 512;            // a user's name or a client id
inline constexpr std::size_t kMaxRemotePasswordBytes = 4'096;      // a token may stand for it
inline constexpr std::size_t kMaxLinkCredentialBytes = 24U << 10;  // of one link, with its certificates
}  // namespace limits

enum class RemoteKind : std::uint8_t { sedge, kafka, mqtt };

// One of LinkDefinition::remotes: "HOST:PORT", with "kafka://", "kafkas://", "mqtt://" or "mqtts://" before it for
// another system.
struct RemoteAddress {
    RemoteKind kind = RemoteKind::sedge;
    bool uses_tls = false;
    std::string_view endpoint{};  // the rest
};
RemoteAddress split_remote(std::string_view remote);

struct RemoteOptions {
    std::string user{};          // at another system; at a mesh, the name under which the invitation enrols the link
    std::string client_id{};     // MQTT's client id, or Kafka's transactional id; empty: from the mesh and the link
    std::string mechanism{};     // of Kafka's SASL; empty: the best one that the cluster offers
    std::string mqtt_version{};  // "3.1.1" or "5"; empty: 5 if the broker speaks it
    std::string profile{};       // the limits of a service, see remote_profiles.h
    std::uint32_t message_rate = 0;  // MQTT messages per second; 0: no limit
    std::string dead_letter{};       // the topic of this mesh for records that the far side will never take
    std::string proxy{};             // "HOST:PORT" of an HTTP proxy
    std::string proxy_user{};
    bool operator==(const RemoteOptions&) const = default;
};

// The mesh seals these, and no response holds them.
struct LinkCredentials {
    std::string password{};
    std::string ca{};  // PEM, like the next two; empty: the certificates of the node's system
    std::string certificate{};
    std::string key{};
    std::string proxy_password{};
    std::string invitation_key{};  // Z85, the secret half
    bool operator==(const LinkCredentials&) const = default;
};

}  // namespace sedge
