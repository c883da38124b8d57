#include "tests/sim/mesh/mesh_group_member.h"

#include <algorithm>

#include "tests/sim/violation.h"

namespace sedge::sim {

void MeshGroupMember::let_go_of_all() {
    for (const auto& [place, next] : owned_) ledger_.lets_go(place, id_);
    owned_.clear();
}

void MeshGroupMember::begin_anew() {
    let_go_of_all();
    id_ = name_ + "#" + std::to_string(++joined_);
    epoch_ = 0;
    session_ms_ = static_cast<std::uint32_t>(random_.between(1'000, 4'000));
}

void MeshGroupMember::ask(std::uint64_t now_us) {
    if (id_.empty()) begin_anew();
    if (now_us >= owns_until_us_) let_go_of_all();  // others may own it by now
    committing_.clear();
    if (!owned_.empty() && random_.one_in(2)) return commit(now_us);
    if (!winding_down && random_.one_in(60)) {  // its process ends, and another one begins
        world_.mark("members replaced");
        let_go_of_all();
        begin_anew();
    }
    heartbeat(now_us);
}

void MeshGroupMember::heartbeat(std::uint64_t now_us) {
    GroupHeartbeatRequest request;
    request.group = "g";
    request.member = id_;
    request.epoch = epoch_;
    request.session_ms = session_ms_;
    request.max_wait_ms = static_cast<std::uint32_t>(random_.one_in(2) ? random_.below(400) : 0);
    if (epoch_ == 0) {
        request.topics.emplace();
        for (const MeshTopic& each : topics_) request.topics->push_back(each.name);
    }
    heartbeat_sent_us_ = now_us;
    send(now_us, request);
}

void MeshGroupMember::commit(std::uint64_t now_us) {
    CommitOffsetsRequest request;
    request.group = "g";
    request.member = id_;
    request.epoch = epoch_;
    for (auto& [place, next] : owned_) {
        if (!random_.one_in(2)) continue;
        next += random_.below(5);
        committing_[place] = next;
        request.offsets.push_back({place.first, PartitionIndex{place.second}, Offset{next}});
    }
    send(now_us, request);
}

void MeshGroupMember::on_told(std::uint64_t now_us, const GroupHeartbeatResponse& told) {
    // Counted from when it was asked for, and a little less: clocks differ.
    owns_until_us_ = heartbeat_sent_us_ + session_ms_ * 950ull;
    if (now_us >= owns_until_us_) return let_go_of_all();
    std::map<GroupLedger::Place, std::uint64_t> owned;
    for (const OwnedPartition& each : told.partitions) {
        const GroupLedger::Place place{each.topic, each.partition.value};
        const std::uint64_t committed = each.committed ? each.committed->next.value : 0;
        const auto before = owned_.find(place);
        owned[place] = before == owned_.end() ? committed : before->second;
        ledger_.owns(place, id_, now_us, owns_until_us_, committed);
    }
    for (const auto& [place, next] : owned_)
        if (!owned.contains(place)) ledger_.lets_go(place, id_);
    owned_ = std::move(owned);
    epoch_ = told.epoch;
    if (!winding_down) return;
    all_owned_ = true;
    for (const MeshTopic& topic : topics_)
        for (std::uint32_t i = 0; i < topic.partitions; ++i) all_owned_ = all_owned_ && ledger_.is_owned({topic.name, i}, now_us);
}

void MeshGroupMember::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) {
        const ErrorCode code = failure->status.code;
        if (code == ErrorCode::unknown_member) {
            world_.mark("members put out");
            begin_anew();
        } else if (code == ErrorCode::not_assigned) {
            world_.mark("late commits refused");
        } else if (!is_passing(code)) {
            violated(name_ + " is refused: " + failure->status.message);
        }
        if (random_.one_in(2)) node_ = random_.index(world_.nodes);
        return again_in(now_us, random_.between(5'000, 60'000));
    }
    if (const auto* told = std::get_if<GroupHeartbeatResponse>(&response.body)) {
        const bool is_news = told->epoch != epoch_;
        on_told(now_us, *told);
        return again_in(now_us, is_news ? 1'000 : random_.magnitude(1'000, 300'000));
    }
    for (const auto& [place, offset] : committing_) ledger_.acknowledged(place, id_, offset);
    if (!committing_.empty()) world_.mark("offsets committed");
    // Now and then it is paused for longer than its session, and goes on as if nothing were.
    const bool is_paused = !winding_down && random_.one_in(50);
    if (is_paused) world_.mark("members paused");
    again_in(now_us, is_paused ? random_.between(1'000'000, 6'000'000) : random_.magnitude(1'000, 200'000));
}

}  // namespace sedge::sim
