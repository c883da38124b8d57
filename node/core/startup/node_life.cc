#include "node/core/startup/node_life.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::string_view kPrefix = "life/";
constexpr std::uint32_t kLifeFields = 4, kMarkFields = 3;
constexpr std::uint64_t kNotAsked = UINT64_MAX;

}  // namespace

RegisterKey life_key(NodeId node) { return std::string(kPrefix) + std::to_string(node.value); }

std::optional<NodeId> node_of_life(std::string_view key) {
    if (!key.starts_with(kPrefix)) return std::nullopt;
    key.remove_prefix(kPrefix.size());
    NodeId node;
    const auto parsed = std::from_chars(key.data(), key.data() + key.size(), node.value);
    return parsed.ec == std::errc() && parsed.ptr == key.data() + key.size() ? std::optional(node) : std::nullopt;
}

void encode_node_life(const NodeLife& life, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(kLifeFields);
    writer.uint(life.memory.value);
    writer.uint(life.starts);
    writer.uint(life.nonce);
    writer.str(life.peer_address);
}

std::optional<NodeLife> decode_node_life(ByteView bytes) {
    MsgpackReader reader(bytes);
    if (reader.array() != kLifeFields) return std::nullopt;
    const auto memory = reader.uint();
    const auto starts = reader.uint();
    const auto nonce = reader.uint();
    const auto address = reader.str();
    if (!memory || !starts || !nonce || !address || address->size() > life_limits::kMaxAddressBytes || !reader.at_end()) return std::nullopt;
    return NodeLife{AcceptorId{*memory}, *starts, *nonce, std::string(*address)};
}

bool goes_on(const NodeLife& last, const NodeLife& next) {
    return last.nonce == next.nonce || (last.memory == next.memory && last.starts < next.starts);
}

void DiskMarks::hear(NodeId node, const DiskMark& mark) {
    if (mark.memory == AcceptorId{}) return;
    auto known = marks_.find(mark.memory);
    if (known == marks_.end() && marks_.size() >= life_limits::kMaxMarks) return;
    if (known == marks_.end()) known = marks_.emplace(mark.memory, Heard{node, 0}).first;
    if (mark.synced <= known->second.synced) return;
    known->second.node = node;
    known->second.synced = mark.synced;
    has_changed_ = true;
}

void DiskMarks::hear_admitted(NodeId node, std::uint64_t nonce, const DiskMark& mark) {
    hear(node, mark);
    const auto known = marks_.find(mark.memory);
    if (known == marks_.end() || std::exchange(known->second.admitted_nonce, nonce) == nonce) return;
    has_changed_ = has_changed_ || known->second.synced != mark.synced;
    known->second.synced = mark.synced;
}

std::uint64_t DiskMarks::most(AcceptorId memory) const {
    const auto known = marks_.find(memory);
    return known == marks_.end() ? 0 : known->second.synced;
}

std::optional<NodeId> DiskMarks::node_of(AcceptorId memory) const {
    const auto known = marks_.find(memory);
    return known == marks_.end() ? std::nullopt : std::optional(known->second.node);
}

void DiskMarks::ask(std::uint64_t synced) {
    if (!asked_at_) asked_at_ = synced;
    is_told_ = false;
    has_changed_ = true;
}

void DiskMarks::on_told() {
    is_told_ = true;
    has_changed_ = true;
}

void DiskMarks::on_told_stored() {
    if (!is_told_) return;
    asked_at_.reset();
    has_lost_votes_ = false;
}

void DiskMarks::note_lost_votes() {
    has_lost_votes_ = true;
    has_changed_ = true;
}

// Where the own disk was when it asked stands first, under no memory, and whether it has lost votes: that is nothing to whoever does not know it.
SharedBytes DiskMarks::encode() {
    has_changed_ = false;
    const bool asks = (asked_at_ || has_lost_votes_) && !is_told_;
    Buffer out;
    MsgpackWriter writer(out);
    writer.array(static_cast<std::uint32_t>((marks_.size() + (asks ? 1 : 0)) * kMarkFields));
    if (asks) {
        writer.uint(0);
        writer.uint(has_lost_votes_ ? 1 : 0);
        writer.uint(asked_at_.value_or(kNotAsked));
    }
    for (const auto& [memory, heard] : marks_) {
        writer.uint(memory.value);
        writer.uint(heard.node.value);
        writer.uint(heard.synced);
    }
    return SharedBytes::take(std::move(out));
}

bool DiskMarks::restore(ByteView bytes) {
    MsgpackReader reader(bytes);
    const auto size = reader.array();
    if (!size || *size % kMarkFields != 0 || *size / kMarkFields > life_limits::kMaxMarks + 1) return false;
    asked_at_.reset();
    has_lost_votes_ = false;
    for (std::uint32_t i = 0; i < *size / kMarkFields; ++i) {
        const auto memory = reader.uint();
        const auto node = reader.uint();
        const auto synced = reader.uint();
        if (!memory || !node || !synced) return false;
        if (*memory == 0 && *synced != kNotAsked) asked_at_ = *synced;
        has_lost_votes_ = has_lost_votes_ || (*memory == 0 && *node != 0);
        marks_.erase(AcceptorId{*memory});  // a later entry may have lowered the mark
        hear(NodeId{*node}, {AcceptorId{*memory}, *synced});
    }
    has_changed_ = false;
    return reader.at_end();
}

}  // namespace sedge::node
