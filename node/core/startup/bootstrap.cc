#include "node/core/startup/bootstrap.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/membership/gossip_message.h"
#include "schema/batch/crc32c.h"
#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kBootstrapProbeFields = 6;

}  // namespace

void encode_bootstrap_probe(const BootstrapProbe& probe, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(kBootstrapProbeFields);
    writer.uint(probe.list_digest);
    writer.uint(probe.prober);
    writer.uint(probe.round);
    writer.uint(probe.seat);
    writer.boolean(probe.is_final);
    writer.str(probe.reply_to);
}

// A later release may append fields.
std::optional<BootstrapProbe> decode_bootstrap_probe(ByteView bytes) {
    MsgpackReader reader(bytes);
    BootstrapProbe probe;
    if (reader.array().value_or(0) < kBootstrapProbeFields || !reader.read_uint(probe.list_digest) ||
        !reader.read_uint(probe.prober) || !reader.read_uint(probe.round) || !reader.read_uint(probe.seat))
        return std::nullopt;
    const auto is_final = reader.boolean();
    const auto reply_to = reader.str();
    if (!is_final || !reply_to || reply_to->size() > gossip_limits::kMaxTextBytes) return std::nullopt;
    probe.is_final = *is_final;
    probe.reply_to = *reply_to;
    return probe;
}

Bootstrap::Bootstrap(std::vector<std::string> addresses, std::string own_address, std::uint64_t start_nonce)
    : own_address_(std::move(own_address)), start_nonce_(start_nonce), join_nonce_(start_nonce) {
    assert(!addresses.empty() && !own_address_.empty());
    std::ranges::sort(addresses);
    std::string list;
    for (std::string& address : addresses) {
        list += address + ",";
        seats_.push_back({std::move(address)});
    }
    list_digest_ = crc32c(as_bytes(list));
}

std::vector<Bootstrap::Outgoing> Bootstrap::probes() const {
    std::vector<Outgoing> out;
    for (std::size_t seat = 0; seat < seats_.size(); ++seat) {
        if (seats_[seat].present) continue;
        out.push_back({seats_[seat].address, {list_digest_, start_nonce_, round_, seat, is_founder(), own_address_}});
    }
    return out;
}

std::optional<Bootstrap::Outgoing> Bootstrap::on_message(std::uint64_t sender, const BootstrapProbe& probe) {
    assert(!may_create_mesh_);
    if (probe.reply_to.empty()) {
        on_response(sender, probe);
        return std::nullopt;
    }
    // An admission to a mesh whose disks have since been erased may still be on its way.
    if (probe.is_final) ++join_nonce_;
    return Outgoing{probe.reply_to, {list_digest_, probe.prober, probe.round, probe.seat, probe.is_final}};
}

void Bootstrap::on_response(std::uint64_t sender, const BootstrapProbe& response) {
    if (response.prober != start_nonce_ || response.round != round_ || response.seat >= seats_.size()) return;
    Seat& seat = seats_[static_cast<std::size_t>(response.seat)];
    seat.has_other_list = response.list_digest != list_digest_;
    if (seat.has_other_list) return;
    seat.present = sender;
    if (!std::ranges::all_of(seats_, [](const Seat& each) { return each.present.has_value(); })) return;
    const bool is_stable = std::ranges::all_of(seats_, [](const Seat& each) { return each.present == each.previous; });
    may_create_mesh_ = is_stable && is_founder() && doubled_addresses().empty();
    for (Seat& each : seats_) each.previous = std::exchange(each.present, std::nullopt);
    ++round_;
}

std::string Bootstrap::doubled_addresses() const {
    for (const Seat& seat : seats_) {
        const Seat& first = *std::ranges::find(seats_, seat.previous, &Seat::previous);
        if (seat.previous && &first != &seat) return first.address + " and " + seat.address;
    }
    return {};
}

std::string Bootstrap::obstacle() const {
    if (const std::string doubled = doubled_addresses(); !doubled.empty())
        return doubled + " lead to the same node; --join must name each node once";
    std::string silent;
    for (const Seat& seat : seats_) {
        if (seat.has_other_list)
            return "the node at " + seat.address + " has another --join list; give all nodes the same one";
        if (!seat.present) silent += (silent.empty() ? "" : ", ") + seat.address;
    }
    if (round_ > 0 && std::ranges::none_of(seats_, [](const Seat& each) { return each.present.has_value(); }))
        return "all nodes respond to this one; see the log of the node at " + seats_.front().address;
    return "waiting for " + silent + ": each must run with --bootstrap-expect, listen on that address, and reach " +
           own_address_ + ". If one has a mesh already, see `sedge cluster health` there";
}

}  // namespace sedge::node
