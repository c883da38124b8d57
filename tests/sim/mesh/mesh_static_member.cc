// A static member of a native group that subscribes by pattern.
#include <algorithm>

#include "tests/sim/mesh/mesh_fenced_members.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

class MeshStaticMember final : public FencedMember {
  public:
    using FencedMember::FencedMember;

    // After the faults, every partition must get an owner.
    bool is_idle() const override {
        const auto is_owned = [&](const auto& place) { return group_->ledger.is_granted_since(place, calm_us_); };
        return !winding_down || id_.empty() || std::ranges::all_of(group_->places, is_owned);
    }

  private:
    void ask(std::uint64_t now_us) override {
        if (winding_down) calm_us_ = std::min(calm_us_, now_us);
        if (id_.empty() || (!winding_down && random_.one_in(60))) restart();
        if (!owned_.empty() && random_.one_in(2)) return commit(now_us, false, true);
        const auto wait_ms = static_cast<std::uint32_t>(random_.one_in(2) ? random_.below(400) : 0);
        GroupHeartbeatRequest request{"g", id_, epoch_, {}, session_ms_, wait_ms};
        request.instance = instance_;
        const std::vector<std::string> topics = subscription();
        request.topics.emplace(topics.begin(), topics.end());
        note_asked(now_us);
        send(now_us, request);
    }

    // "*" also shows that no pattern matches the groups' own topic.
    std::vector<std::string> subscription() const {
        if (session_ms_ % 2 == 0) return {"*"};
        std::vector<std::string> topics;
        for (const auto& [topic, partition] : group_->places)
            if (partition == 0) topics.push_back(topic.substr(0, 1) + "*");
        return topics;
    }

    void restart() {
        id_ = name_ + "#" + std::to_string(++starts_);
        epoch_ = 0;
        owned_.clear();
        session_ms_ = static_cast<std::uint32_t>(random_.between(1'000, 4'000));
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) return on_error(now_us, failure->status);
        const auto* told = std::get_if<GroupHeartbeatResponse>(&response.body);
        if (told == nullptr) return on_committed(now_us);
        const bool is_news = told->epoch != epoch_;
        CommitLedger::Offsets owned;
        for (const OwnedPartition& each : told->partitions) {
            const CommitLedger::Place place{each.topic, each.partition.value};
            require(each.topic != kGroupsTopic, "a pattern matches the groups' topic");
            const std::uint64_t committed = each.committed ? each.committed->next.value : 0;
            check_offset(place, committed, each.metadata, 1);
            group_->ledger.on_granted(place, {id_, instance_, told->epoch, asked_us_});
            owned[place] = std::max(committed, owned_[place]);
        }
        if (epoch_ == 0 && starts_ > 1 && !owned.empty()) world_.mark("static members restarted");
        owned_ = std::move(owned);
        epoch_ = told->epoch;
        if (is_news) epoch_us_ = now_us;
        again_in(now_us, is_news ? 1'000 : random_.magnitude(1'000, 300'000));
    }

    void on_error(std::uint64_t now_us, const Status& status) {
        if (status.code == ErrorCode::fenced) {
            world_.mark("members fenced");
            id_.clear();
            return again_in(now_us, random_.between(500'000, 4'000'000));  // its supervisor starts it again
        }
        if (status.code == ErrorCode::unknown_member)
            restart();
        else if (status.code != ErrorCode::not_assigned && !is_passing(status.code))
            violated(name_ + " is refused: " + status.message);
        retry(now_us);
    }

    std::uint64_t starts_ = 0;
    std::uint32_t session_ms_ = 0;
    std::uint64_t calm_us_ = UINT64_MAX;
};

}  // namespace

std::unique_ptr<MeshClient> make_static_member(std::string name, Random random, ClientWorld& world,
                                               std::shared_ptr<FencedGroup> group, std::string instance) {
    return std::make_unique<MeshStaticMember>(std::move(name), random, world, std::move(group), std::move(instance));
}

}  // namespace sedge::sim
