// A member of a classic group that behaves as Kafka's consumers do.
#include <algorithm>
#include <sstream>

#include "tests/sim/mesh/mesh_fenced_members.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// Commits overwrite, so a delayed one may undo a later one of the same generation, but never of a later generation.
// A member therefore commits offsets from its generation's own range.
constexpr std::uint64_t kOffsetsPerGeneration = 1'000'000;

class MeshClassicMember final : public FencedMember {
  public:
    using FencedMember::FencedMember;

    // After the faults, the member must get into a stable generation, unless its twin does.
    bool is_idle() const override { return !winding_down || is_settled_; }

  private:
    enum class Step : std::uint8_t { join, sync, read_offsets, consume };

    void ask(std::uint64_t now_us) override {
        is_leaving_ = step_ == Step::consume && !winding_down && random_.one_in(80);
        if (is_leaving_) return send(now_us, LeaveGroupRequest{"g", id_, instance_});
        if (step_ == Step::consume && !winding_down && random_.one_in(80)) restart();
        if (step_ == Step::consume && !owned_.empty() && random_.one_in(2)) {
            is_committing_ = true;
            return commit(now_us, true, true);
        }
        is_committing_ = false;
        note_asked(now_us);
        switch (step_) {
            case Step::join: return join(now_us);
            case Step::sync: return sync(now_us);
            case Step::read_offsets: return send(now_us, DescribeGroupRequest{"g"});
            case Step::consume: return send(now_us, ClassicHeartbeatRequest{"g", id_, instance_, generation()});
        }
    }

    std::uint32_t generation() const { return static_cast<std::uint32_t>(epoch_); }

    void restart() {
        id_.clear();
        step_ = Step::join;
    }

    void join(std::uint64_t now_us) {
        if (id_.empty()) session_ms_ = static_cast<std::uint32_t>(random_.between(1'000, 4'000));
        const auto rebalance_ms = static_cast<std::uint32_t>(random_.between(1'000, 3'000));
        const std::vector<NamedBytes> protocols{{"round-robin", as_bytes(name_)}};
        newest_when_asked_ = group_->ledger.newest_generation();
        send(now_us, JoinGroupRequest{"g", id_, instance_, "simulated", protocols, session_ms_, rebalance_ms,
                                      !random_.one_in(4), name_});
        if (winding_down || random_.one_in(2)) next_us_ = now_us + 3'500'000;  // it waits for the others
    }

    // An assignment is a text: the generation, then the indexes of the member's partitions.
    void sync(std::uint64_t now_us) {
        std::vector<std::string> texts(members_.size(), std::to_string(epoch_));
        for (std::size_t i = 0; i < group_->places.size() && !texts.empty(); ++i)
            texts[(i + generation()) % texts.size()] += " " + std::to_string(i);
        SyncGroupRequest request{"g", id_, instance_, generation(), "simulated"};
        for (std::size_t i = 0; i < texts.size(); ++i)
            request.assignments.push_back({members_[i].member, as_bytes(texts[i])});
        send(now_us, request);
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        const auto* failure = std::get_if<ErrorResponse>(&response.body);
        if (is_leaving_)
            restart();
        else if (failure != nullptr)
            return on_error(now_us, failure->status);
        else if (is_committing_)
            return on_committed(now_us);
        else if (const auto* joined = std::get_if<JoinGroupResponse>(&response.body))
            on_joined(*joined);
        else if (const auto* synced = std::get_if<SyncGroupResponse>(&response.body))
            on_synced(now_us, *synced);
        else if (const auto* described = std::get_if<DescribeGroupResponse>(&response.body))
            on_offsets(*described);
        else
            is_settled_ = winding_down;
        again_in(now_us, random_.magnitude(1'000, step_ == Step::consume ? 300'000 : 50'000));
    }

    void on_joined(const JoinGroupResponse& joined) {
        const bool is_restart = id_.empty() && !joined.must_join_again && joined.generation == newest_when_asked_;
        if (is_restart) world_.mark("static members restarted");
        id_ = joined.member;
        if (joined.must_join_again) return;
        group_->ledger.on_generation(joined.generation, newest_when_asked_);
        require(joined.members.empty() == (joined.leader != id_), "only the leader gets the members");
        epoch_ = joined.generation;
        members_ = joined.members;
        step_ = Step::sync;
    }

    void on_synced(std::uint64_t now_us, const SyncGroupResponse& synced) {
        std::istringstream words{std::string(as_text(synced.assignment))};
        std::uint64_t assigned_in = 0;
        words >> assigned_in;
        require(assigned_in == epoch_, "a member gets no assignment, or that of another generation");
        owned_.clear();
        for (std::size_t index = 0; words >> index;) {
            const CommitLedger::Place& place = group_->places.at(index);
            group_->ledger.on_assigned(generation(), place, instance_.empty() ? id_ : instance_);
            group_->ledger.on_granted(place, {id_, instance_, epoch_, asked_us_});
            owned_[place] = epoch_ * kOffsetsPerGeneration;
        }
        epoch_us_ = now_us;
        world_.mark("classic assignments");
        step_ = Step::read_offsets;
    }

    void on_offsets(const DescribeGroupResponse& described) {
        for (const CommitLedger::Place& place : group_->places) {
            const auto found = std::ranges::find_if(described.offsets, [&](const CommittedOffset& each) {
                return each.topic == place.first && each.partition.value == place.second;
            });
            const CommittedOffset committed = found != described.offsets.end() ? *found : CommittedOffset{};
            check_offset(place, committed.offset.value, committed.metadata, kOffsetsPerGeneration);
        }
        step_ = Step::consume;
    }

    void on_error(std::uint64_t now_us, const Status& status) {
        const ErrorCode code = status.code;
        is_settled_ = code == ErrorCode::invalid_config;  // the mesh is not upgraded
        if (code == ErrorCode::fenced) {
            world_.mark("members fenced");
            restart();
            is_settled_ = winding_down;
            return again_in(now_us, winding_down ? UINT32_MAX : random_.between(500'000, 4'000'000));
        }
        if (code == ErrorCode::unknown_member) {
            world_.mark("members put out");
            restart();
        } else if (code == ErrorCode::rebalancing || code == ErrorCode::stale_generation) {
            step_ = Step::join;
        } else if (!is_passing(code)) {
            violated(name_ + " is refused: " + status.message);
        }
        retry(now_us);
    }

    Step step_ = Step::join;
    std::uint32_t session_ms_ = 0;
    std::uint32_t newest_when_asked_ = 0;
    std::vector<JoinedMember> members_;  // if it leads
    bool is_committing_ = false, is_leaving_ = false, is_settled_ = false;
};

}  // namespace

std::unique_ptr<MeshClient> make_classic_member(std::string name, Random random, ClientWorld& world,
                                                std::shared_ptr<FencedGroup> group, std::string instance) {
    return std::make_unique<MeshClassicMember>(std::move(name), random, world, std::move(group), std::move(instance));
}

}  // namespace sedge::sim
