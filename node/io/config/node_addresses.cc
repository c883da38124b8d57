// The addresses that follow from a NodeConfig.
#include "node/io/config/config.h"

namespace sedge::node {

HostPort NodeConfig::http_address() const { return http_listen.value_or(port_above(listen, kHttpPortDistance)); }
HostPort NodeConfig::peer_address() const { return peer_listen.value_or(port_above(listen, kPeerPortDistance)); }
HostPort NodeConfig::stream_address() const {
    return stream_listen.value_or(HostPort{peer_address().host, port_above(listen, kStreamPortDistance).port});
}

HostPort NodeConfig::advertised(HostPort listening) const {
    HostPort address = advertise.value_or(std::move(listening));
    if (is_wildcard(address)) address.host = own_address.empty() ? name : own_address;
    return address;
}

HostPort NodeConfig::advertised_peer(const HostPort& clients, const HostPort& peers) const {
    HostPort address = advertise_peer.value_or(HostPort{advertised(peers).host, peers.port});
    if (is_wildcard(address)) address.host = own_address.empty() ? name : own_address;
    const bool follows_client_port = !advertise_peer && advertise && peers.port == clients.port + kPeerPortDistance;
    if (follows_client_port) address.port = port_above(*advertise, kPeerPortDistance).port;
    if (address.port == 0) address.port = peers.port;
    return address;
}

HostPort NodeConfig::advertised_stream(const HostPort& told_peer, const HostPort& peers, const HostPort& stream) const {
    const bool is_mapped = advertise || advertise_peer;
    HostPort address = advertise_stream.value_or(HostPort{is_mapped ? told_peer.host : stream.host, 0});
    if (is_wildcard(address)) address.host = told_peer.host;
    if (!advertise_stream && stream.port == peers.port + 1) address.port = port_above(told_peer, 1).port;
    if (address.port == 0) address.port = stream.port;
    return address;
}

bool NodeConfig::needs_own_host() const {
    return is_wildcard(advertise.value_or(listen)) ||
           is_wildcard(advertise_peer.value_or(advertise.value_or(peer_address())));
}

}  // namespace sedge::node
