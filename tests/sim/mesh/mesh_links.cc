#include "tests/sim/mesh/mesh_links.h"

#include <algorithm>
#include <string>

#include "node/core/membership/gossip_message.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kSameSiteUs = 200;
constexpr std::size_t kPacketBytes = 1400;
// Linux retransmits after the round trip plus this time, and doubles the wait after each further loss.
constexpr std::uint64_t kMinRetransmitUs = 200'000;
// A longer run of losses is an outage, after which a node may rightly be declared dead.
constexpr int kMaxLossesInRow = 3;
// TCP's handshake, then ZeroMQ's greeting and READY.
constexpr int kHandshakeTrips = 5;

}  // namespace

MeshLinks::MeshLinks(const SlowLinks& slow, std::size_t nodes, Random random) : slow_(slow), random_(random) {
    const bool shares_sites = slow.may_share_sites && random_.one_in(2);
    for (std::size_t node = 0; node < nodes; ++node) sites_.push_back(shares_sites ? node / 2 : node);
}

MeshLinks::Lane MeshLinks::lane_of(const node::PeerEnvelope& envelope) {
    using node::PeerKind;
    if (envelope.kind == PeerKind::gossip) {
        const auto gossip = node::decode_gossip(envelope.payload);
        return gossip && node::is_probe(*gossip) ? Lane::probe : Lane::control;
    }
    const bool is_bulk = envelope.kind == PeerKind::chunks || envelope.kind == PeerKind::forward_request ||
                         envelope.kind == PeerKind::forward_reply || envelope.kind == PeerKind::repair_reply;
    return is_bulk ? Lane::bulk : Lane::control;
}

std::uint64_t MeshLinks::one_way_us() {
    const std::uint64_t round_trip_us = slow_.round_trip_ms * 1000;
    std::uint64_t took_us = round_trip_us / 2 + random_.below(round_trip_us / 20);
    for (int losses = 0; losses < kMaxLossesInRow && random_.per_mille(slow_.loss_per_mille); ++losses)
        took_us += (round_trip_us + kMinRetransmitUs) << losses;
    return took_us;
}

std::uint64_t MeshLinks::arrival_us(std::uint64_t now_us, std::size_t from, std::size_t to,
                                    const node::PeerEnvelope& envelope, std::size_t bytes) {
    if (sites_.at(from) == sites_.at(to)) return now_us + kSameSiteUs;
    const Lane lane = lane_of(envelope);
    const auto [found, is_new] = connections_.try_emplace({from, to, lane}, Connection{now_us, 0, 0});
    Connection& connection = found->second;
    for (int trip = 0; is_new && trip < kHandshakeTrips; ++trip) connection.open_from_us += one_way_us();

    const std::uint64_t ready_us = std::max(now_us, connection.open_from_us);
    const std::uint64_t start_us = std::max(ready_us, connection.busy_until_us);
    if (lane != Lane::bulk && slow_.max_queue_ms != 0 && start_us > ready_us + slow_.max_queue_ms * 1000) {
        violated("votes and acknowledgements from n" + std::to_string(from + 1) + " to n" + std::to_string(to + 1) +
                 " queue for more than " + std::to_string(slow_.max_queue_ms) + " ms");
    }
    connection.busy_until_us = start_us + slow_.message_us + bytes * 1'000'000 / slow_.bytes_per_second;
    for (std::size_t sent = 0; sent < bytes; sent += kPacketBytes)
        connection.last_arrival_us = std::max(connection.last_arrival_us, connection.busy_until_us + one_way_us());
    return connection.last_arrival_us;
}

void MeshLinks::disconnect(std::size_t node) {
    std::erase_if(connections_, [node](const auto& each) {
        return std::get<0>(each.first) == node || std::get<1>(each.first) == node;
    });
}

}  // namespace sedge::sim
