#include "node/io/advertised_peer.h"

#include <fcntl.h>
#include <algorithm>

#include <vector>

#include "node/core/membership/member_codec.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_scan.h"

namespace sedge::node {

std::vector<Member> stored_members(const std::string& journal_directory, std::uint64_t node_id) {
    const std::vector<std::string> names = names_in(journal_directory);
    for (auto name = names.rbegin(); name != names.rend(); ++name) {
        const auto id = segment_id_of(*name);
        if (!id) continue;
        const File file = File::open(journal_directory + "/" + *name, O_RDONLY);
        const std::vector<ScannedValue> values = scan_segment(file, *id, 0).values;
        if (values.empty() || (values.front().header.owner != 0 && values.front().header.owner != node_id)) continue;
        const std::vector<Buffer> lists = entry_payloads(file, values, EntryType::members);
        if (lists.empty()) return {};  // every segment repeats the list
        if (auto members = decode_members(lists.back())) return std::move(*members);
    }
    return {};
}

std::string choose_peer_address(const NodeConfig& config, const HostPort& clients, const HostPort& peers,
                                const std::string& journal_directory, std::uint64_t node_id) {
    const HostPort wanted = config.advertised_peer(clients, peers);
    std::string address = "tcp://" + to_string(wanted);
    if (config.advertise_peer || wanted.port == peers.port) return address;
    std::string unmapped = "tcp://" + to_string(HostPort{wanted.host, peers.port});
    const std::vector<Member> members = stored_members(journal_directory, node_id);
    const auto self = std::ranges::find(members, NodeId{node_id}, &Member::id);
    if (self == members.end() || self->facts.peer_address != unmapped) return address;
    log_warning("peer_address_kept", {{"address", unmapped},
                                      {"hint",
                                       "the mesh knows this node by that address; if the peer port is mapped too, set "
                                       "--advertise-peer " +
                                           to_string(wanted)}});
    return unmapped;
}

std::string choose_stream_address(const NodeConfig& config, const std::string& told_peer, const HostPort& peers,
                                  const HostPort& stream) {
    const auto told = parse_host_port(told_peer);
    return "tcp://" + to_string(config.advertised_stream(told.ok() ? *told : peers, peers, stream));
}

}  // namespace sedge::node
