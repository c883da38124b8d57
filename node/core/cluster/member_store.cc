#include "node/core/cluster/member_store.h"

#include <algorithm>
#include <utility>

#include "node/core/membership/member_codec.h"

namespace sedge::node {
namespace {

bool has_same_address(const Member& a, const Member& b) {
    return a.id == b.id && a.facts.peer_address == b.facts.peer_address && a.facts.name == b.facts.name;
}

}  // namespace

bool MemberStore::restore(ByteView payload) {
    auto members = decode_members(payload);
    if (!members) return false;
    stored_ = std::move(*members);
    return true;
}

std::vector<Member> MemberStore::remembered() const {
    std::vector<Member> members = stored_;
    members.insert(members.end(), options_.known_members.begin(), options_.known_members.end());
    return members;
}

void MemberStore::on_members_changed(Now now) {
    if (cluster_.is_alone() && stored_.empty()) return;
    std::vector<Member> members = cluster_.members();
    if (std::ranges::equal(members, stored_, has_same_address)) return;
    SharedBytes payload = SharedBytes::take(encode_members(members));
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()), RoomFor::upkeep).ok()) return;
    writes_.append({EntryType::members, {}, {}, std::move(payload)});
    stored_ = std::move(members);
}

void MemberStore::append_checkpoint() {
    if (!stored_.empty()) writes_.append({EntryType::members, {}, {}, SharedBytes::take(encode_members(stored_))});
}

}  // namespace sedge::node
