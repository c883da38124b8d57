#include "tests/sim/mesh/mesh_fenced_members.h"

#include <cstddef>
#include <iterator>

#include "tests/sim/violation.h"

namespace sedge::sim {

void FencedMember::commit(std::uint64_t now_us, bool is_classic, bool has_metadata) {
    auto& [place, next] = *std::next(owned_.begin(), static_cast<std::ptrdiff_t>(random_.below(owned_.size())));
    committing_ = {{place, ++next}};
    const std::string metadata = has_metadata ? std::to_string(next) : "";
    CommitLedger::Grant as{id_, instance_, epoch_};
    const CommitLedger::Grant* successor = group_->ledger.successor(place, id_, epoch_us_);
    successor_ = successor != nullptr ? successor->member : "";
    if (successor != nullptr) world_.mark("commits of replaced members");
    if (successor != nullptr && group_->fences_nobody) as = *successor;
    const GroupOffset offset{place.first, PartitionIndex{place.second}, Offset{next}, {}, metadata};
    send(now_us, CommitOffsetsRequest{"g", as.member, as.epoch, {offset}, false, is_classic, as.instance});
}

void FencedMember::on_committed(std::uint64_t now_us) {
    if (!successor_.empty())
        violated("the commit of " + id_ + " counts after " + place_name(committing_.begin()->first) + " went to " +
                 successor_);
    group_->ledger.on_acknowledged(committing_);
    world_.mark("offsets committed");
    const bool is_paused = !winding_down && random_.one_in(30);
    if (is_paused) world_.mark("members paused");
    again_in(now_us, is_paused ? random_.between(1'000'000, 6'000'000) : random_.magnitude(1'000, 200'000));
}

void FencedMember::note_asked(std::uint64_t now_us) {
    asked_us_ = now_us;
    acknowledged_when_asked_ = group_->ledger.acknowledged();
}

// Offsets are compared in multiples of `unit`.
void FencedMember::check_offset(const CommitLedger::Place& place, std::uint64_t offset, const std::string& metadata,
                                std::uint64_t unit) const {
    const auto least = acknowledged_when_asked_.find(place);
    if (least != acknowledged_when_asked_.end() && offset / unit < least->second / unit)
        violated(id_ + " is to read " + place_name(place) + " from " + std::to_string(offset) + ", and " +
                 std::to_string(least->second) + " was committed");
    if (metadata.empty()) return;
    require(metadata == std::to_string(offset), "an offset has the metadata of another commit");
    world_.mark("metadata read back");
}

void FencedMember::retry(std::uint64_t now_us) {
    if (random_.one_in(2)) node_ = random_.index(world_.nodes);
    again_in(now_us, random_.between(5'000, 60'000));
}

void add_fenced_members(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                        const std::vector<MeshTopic>& topics, bool is_classic, bool fences_nobody) {
    const auto group = std::make_shared<FencedGroup>();
    group->fences_nobody = fences_nobody;
    for (const MeshTopic& topic : topics)
        for (std::uint32_t i = 0; i < topic.partitions; ++i) group->places.emplace_back(topic.name, i);
    const auto make = is_classic ? make_classic_member : make_static_member;
    for (std::uint64_t i = random.between(2, 3); i > 0; --i) {
        const std::string name = "m" + std::to_string(i);
        const std::string instance = is_classic && random.one_in(2) ? "" : "instance-" + name;
        clients.push_back(make(name, random.fork(), world, group, instance));
        if (instance.empty() || random.one_in(2)) continue;
        clients.push_back(make(name + "-twin", random.fork(), world, group, instance));
    }
}

}  // namespace sedge::sim
