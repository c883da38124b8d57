#include "tests/sim/mesh/forced_quorum.h"

#include <algorithm>
#include <utility>

#include "node/core/base/mesh_limits.h"
#include "schema/record_batch.h"
#include "tests/sim/mesh/split_mesh.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kSettleWithinUs = 90'000'000;

class ForcedQuorumWorld {
  public:
    explicit ForcedQuorumWorld(const MeshOptions& options)
        : options_(options),
          random_(options.seed),
          count_(options.nodes >= 2  ? options.nodes
                 : random_.one_in(2) ? 2
                                     : random_.between(3, 5)),
          mesh_(options, random_.fork(), static_cast<std::size_t>(count_),
                [this](std::size_t index, const node::Effects& effects) { on_effects(index, effects); }) {}

    void run() {
        form();
        lose_majority();
        check_reads_when_cut_off();
        force();
        go_on();
        reunite();
        check_end();
    }

    MeshResult result() const { return {true, "", mesh_.fingerprint(), marks_}; }

  private:
    void mark(const char* what) { ++marks_[what]; }
    std::size_t any_of(const std::vector<std::size_t>& nodes) { return nodes[random_.index(nodes.size())]; }

    std::optional<node::Broker::PartitionView> view(std::size_t index, std::string_view topic) {
        if (!mesh_.node(index).running()) return std::nullopt;
        for (const auto& each : mesh_.node(index).broker().partitions()) {
            if (each.topic == topic) return each;
        }
        return std::nullopt;
    }

    void demand(const char* what, const std::function<bool()>& condition) {
        if (mesh_.until(kSettleWithinUs, condition)) return;
        std::string state;
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            state += "\n    " + mesh_.node(index).name() + " of generation " +
                     std::to_string(mesh_.generation_of(index).count);
            if (!mesh_.node(index).running()) continue;
            for (const auto& each : mesh_.node(index).broker().partitions()) {
                state += " | " + each.topic + (each.leads ? " LEADS" : "") + " epoch " +
                         std::to_string(each.epoch.value) + " end " + std::to_string(each.end.value) + " isr of " +
                         std::to_string(each.isr.size());
            }
        }
        violated(what + state);
    }

    void on_effects(std::size_t index, const node::Effects& effects) {
        const MeshDisk& disk = mesh_.node(index).disk();
        for (const node::ReadEffect& read : effects.reads) {
            const auto* aside = std::get_if<node::KeepAside>(&read);
            if (aside == nullptr || options_.bug == MeshBug::drop_fenced_records) continue;
            add_values(disk.log(aside->partition), aside->from, aside->end, kept_);
            if (aside->may_be_committed) mark(aside->topic == "t" ? "records set aside" : "topics set aside");
        }
        for (const node::Remark& remark : effects.remarks) {
            mesh_.note(mesh_.node(index).name() + ": " + remark.event + ": " + remark.reason);
            if (remark.event == "quorum_forced") in_forced_quorum_.insert(index);
        }
    }

    // --- Clients ---

    // Writes through one node for as long as producers run.
    void produce(std::size_t index) {
        if (!are_producers_running_) return;
        const std::string value = "v" + std::to_string(++values_made_);
        BatchBuilder builder;
        builder.add(1'000, std::nullopt, as_bytes(value));
        ProduceRequest request;
        const bool is_survivor = std::ranges::count(survivors_, index) > 0;
        const bool writes_own_topic = !is_survivor && view(index, "theirs") && random_.one_in(2);
        request.topic = writes_own_topic ? "theirs" : "t";
        request.partition = PartitionIndex{};
        const bool is_promised = is_survivor && is_settled_;
        mesh_.request(index, request, builder.finish(), [this, index, value, is_promised](const Response* response) {
            if (response != nullptr && status_in(*response).ok()) {
                acknowledged_.insert(value);
                if (is_promised) promised_.insert(value);
            }
            mesh_.later(random_.between(20'000, 300'000), [this, index] { produce(index); });
        });
    }

    // Repeats the request at the survivors until it has its effect.
    void change_topics(const RequestBody& request, ErrorCode repeated) {
        demand("the survivors cannot change topics", [&] {
            const ErrorCode code = status_in(mesh_.call(any_of(survivors_), request)).code;
            return code == ErrorCode::ok || code == repeated;
        });
    }

    // --- The story ---

    void form() {
        for (std::size_t index = 0; index < mesh_.size(); ++index) survivors_.push_back(index);
        mesh_.pass(3'000'000);
        replicas_ = static_cast<std::uint32_t>(random_.between(2, std::min<std::uint64_t>(count_, 3)));
        change_topics(CreateTopicRequest{"t", 1, replicas_, {{"min_insync", "1"}}}, ErrorCode::topic_exists);
        change_topics(CreateTopicRequest{"doomed", 1, replicas_, {}}, ErrorCode::topic_exists);
        change_topics(CreateTopicRequest{"kept", 1, 2, {}}, ErrorCode::topic_exists);
        require(!status_in(mesh_.call(any_of(survivors_), ForceQuorumRequest{true})).ok(),
                "a quorum is forced while a majority responds");
        for (std::size_t index = 0; index < mesh_.size(); ++index) produce(index);
        mesh_.set_faults(true);
        mesh_.pass(random_.magnitude(100'000, 3'000'000));
    }

    void lose_majority() {
        std::vector<std::size_t> voters;
        demand("the voters are never known", [&] {
            const Response response = mesh_.call(any_of(survivors_), ClusterInfoRequest{});
            const auto* info = std::get_if<ClusterInfoResponse>(&response.body);
            for (std::size_t i = 0; info != nullptr && i < info->nodes.size(); ++i) {
                if (info->nodes[i].voter) voters.push_back(std::stoul(info->nodes[i].name.substr(1)) - 1);
            }
            return !voters.empty();
        });
        const bool are_together = !random_.one_in(3);
        for (std::size_t lost = voters.size() / 2 + 1; lost > 0; --lost) {
            const std::size_t index = any_of(voters);
            std::erase(voters, index);
            std::erase(survivors_, index);
            lost_.push_back(index);
            mesh_.note("--- " + mesh_.node(index).name() + " is lost");
            mesh_.set_group(index, are_together ? 1 : lost);
            if (random_.one_in(3)) mesh_.hold_down(index, true);
        }
        if (random_.one_in(3)) {
            mark("survivors restarted without a majority");
            mesh_.restart(any_of(survivors_));
        }
        const auto ignore = [](const Response*) {};
        mesh_.request(any_of(lost_), CreateTopicRequest{"theirs", 1, 1, {}}, {}, ignore);
        mesh_.request(any_of(lost_), CreateTopicRequest{"ours", 3, 1, {}}, {}, ignore);
        mesh_.request(any_of(lost_), DeleteTopicRequest{"kept"}, {},
                      [this](const Response*) { is_deletion_over_ = true; });
    }

    void check_reads_when_cut_off() {
        if (random_.one_in(2)) return;
        mesh_.set_faults(false);
        mesh_.pass(2 * node::mesh_limits::kSilenceMs * 1000);
        for (const std::size_t index : survivors_) {
            const auto held = view(index, "t");
            if (!held || !held->is_kept || held->high_watermark == held->start) continue;
            FetchRequest request;
            request.topic = "t";
            request.offset = Offset{held->high_watermark.value - 1};
            request.any_replica = request.plain = true;
            const Status status = status_in(mesh_.call(index, request));
            if (!status.ok()) violated("a node without a majority does not serve its records: " + status.message);
            mark("reads without a majority");
        }
        mesh_.set_faults(true);
    }

    void force() {
        const auto request_at = [this](std::size_t index) {
            mesh_.request(index, ForceQuorumRequest{true}, {}, [this, index](const Response* response) {
                // The node may have stored the new generation, and lost power before it could say so.
                if (response == nullptr) in_forced_quorum_.insert(index);
                mesh_.note("another operator is told: " +
                           (response == nullptr ? "nothing" : status_in(*response).message));
            });
        };
        if (random_.one_in(3)) {
            mark("concurrent requests to force");
            request_at(any_of(survivors_));
        }
        if (random_.one_in(4)) request_at(any_of(lost_));
        // After a lost response, the mesh has a majority again and refuses.
        demand("no quorum can be forced", [&] {
            const Response response = mesh_.call(any_of(survivors_), ForceQuorumRequest{true});
            if (const auto* forced = std::get_if<ForceQuorumResponse>(&response.body)) left_out_ = forced->fenced;
            const Status status = status_in(response);
            mesh_.note("the operator is told: " + status.message);
            return status.ok() || status.code == ErrorCode::invalid_config;
        });
        mesh_.pass(random_.magnitude(1'000, 1'000'000));
    }

    // Only the part of the mesh that was forced with fewer nodes, or forced less often, may stop.
    void replace_stopped_nodes() {
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            MeshNode& stopped = mesh_.node(index);
            if (stopped.last_words().empty()) continue;
            if (!in_forced_quorum_.contains(index) || !stopped.last_words().starts_with("a quorum was forced both")) {
                violated(stopped.name() + " stops: " + stopped.last_words());
            }
            mark("nodes of a rival quorum stopped");
            has_rivals_ = true;
            for (const PartitionId& partition : stopped.disk().partitions()) {
                add_values(stopped.disk().log(partition), Offset{}, Offset{UINT64_MAX}, kept_);
            }
            stopped.wipe();
            mesh_.hold_down(index, false);
        }
    }

    bool have_one_generation(const std::vector<std::size_t>& nodes) {
        replace_stopped_nodes();
        return std::ranges::all_of(nodes, [&](std::size_t index) {
            return mesh_.node(index).running() && mesh_.generation_of(index) == mesh_.generation_of(nodes.front());
        });
    }

    // The only surviving replica was down when the quorum was forced. Like any restarted one, it then waits to compare
    // its log, and health must ask for the command that ends the wait.
    void follow_health() {
        if (mesh_.until(kSettleWithinUs, [this] { return !promised_.empty(); })) return;
        const Response response = mesh_.call(survivors_.front(), ClusterHealthRequest{});
        const auto* health = std::get_if<ClusterHealthResponse>(&response.body);
        const auto is_wait = [](const auto& each) { return each.kind == "waiting_for_isr" && each.subject == "t/0"; };
        if (health == nullptr || std::ranges::none_of(health->problems, is_wait)) return;
        mark("survivors that came too late");
        mesh_.call(survivors_.front(), RecoverTopicRequest{"t", {}, true});
    }

    void go_on() {
        mesh_.set_faults(false);
        mesh_.pass(3'000'000);  // a concurrent request may still be listening for its survivors
        demand("the survivors do not agree on a generation", [&] { return have_one_generation(survivors_); });
        forced_ = mesh_.generation_of(survivors_.front());
        mark(forced_.count == 0 ? "majorities that survived" : "quorums forced");
        is_settled_ = true;
        const auto holds = [this](std::size_t index) { return view(index, "t") && view(index, "t")->is_kept; };
        if (!has_rivals_ && std::ranges::any_of(survivors_, holds)) {
            const auto took_part = [&](std::size_t index) {
                return holds(index) && std::ranges::count(left_out_, mesh_.node(index).name()) == 0;
            };
            if (std::ranges::none_of(survivors_, took_part)) follow_health();
            demand("a partition with a surviving replica takes no records", [this] { return !promised_.empty(); });
        }
        mesh_.set_faults(true);
        has_kept_topic_ = status_in(mesh_.call(survivors_.front(), DescribeTopicRequest{"kept"})).ok();
        change_topics(CreateTopicRequest{"ours", 1, 1, {}}, ErrorCode::topic_exists);
        change_topics(DeleteTopicRequest{"doomed"}, ErrorCode::unknown_topic);
        mesh_.pass(random_.magnitude(10'000, 2'000'000));
    }

    void reunite() {
        mesh_.note("--- the lost nodes return");
        // A request that still waits may be decided in the new generation.
        has_kept_topic_ = has_kept_topic_ && is_deletion_over_;
        for (const std::size_t index : lost_) {
            mesh_.later(random_.magnitude(1'000, 1'000'000), [this, index] {
                mesh_.set_group(index, 0);
                if (mesh_.node(index).last_words().empty()) mesh_.hold_down(index, false);
            });
        }
        mesh_.pass(3'000'000);
        mesh_.set_faults(false);
        are_producers_running_ = false;
        mesh_.pass(1'500'000);
    }

    bool is_whole(std::string_view topic, std::size_t replicas) {
        std::size_t led = 0;
        std::set<std::uint64_t> ends;
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            const auto each = view(index, topic);
            if (!each || each->id != view(0, topic)->id) return false;
            if (each->leads && each->isr.size() == replicas) ++led;
            if (each->is_kept) ends.insert({each->end.value, each->high_watermark.value});
        }
        return ends.size() == 1 && (led == 1 || replicas == 1);
    }

    void check_end() {
        std::vector<std::size_t> all = survivors_;
        all.insert(all.end(), lost_.begin(), lost_.end());
        demand("the nodes do not agree on a generation", [&] { return have_one_generation(all); });
        // Partitions whose register no survivor knew, or whose in-sync logs were replaced, wait for the operator.
        demand("the reunited mesh does not become whole", [&] {
            if (is_whole("t", replicas_)) return true;
            if (promised_.empty() || has_rivals_) mesh_.call(0, RecoverTopicRequest{"t", {}, true});
            mesh_.pass(500'000);
            return false;
        });
        if (mesh_.generation_of(0) == forced_ && forced_.count > 0) check_survivors_decisions(all);
        check_records(all);
    }

    void check_survivors_decisions(const std::vector<std::size_t>& all) {
        demand("the returned nodes do not take the survivors' topics", [&] {
            return is_whole("ours", 1) && std::ranges::none_of(all, [&](std::size_t index) {
                       return view(index, "doomed") || (has_kept_topic_ && !view(index, "kept")) ||
                              view(index, "theirs").has_value() != view(0, "theirs").has_value();
                   });
        });
        mark("fenced nodes rejoined");
    }

    void check_records(const std::vector<std::size_t>& all) {
        std::optional<std::set<std::string>> logged;
        for (const std::size_t index : all) {
            for (const auto& each : mesh_.node(index).broker().partitions()) {
                std::set<std::string> values;
                add_values(mesh_.node(index).disk().log(each.id), each.start, each.end, values);
                kept_.insert(values.begin(), values.end());
                if (each.topic != "t" || !each.is_kept) continue;
                require(!logged || *logged == values, "replicas differ after a forced quorum");
                logged = std::move(values);
            }
        }
        for (const std::string& value : acknowledged_) {
            if (!kept_.contains(value)) violated("the acknowledged record '" + value + "' was dropped in silence");
        }
        if (mesh_.generation_of(0) != forced_ || !logged) return;
        for (const std::string& value : promised_) {
            if (!logged->contains(value)) violated("'" + value + "', which the survivors acknowledged, is lost");
        }
    }

    const MeshOptions options_;
    Random random_;
    const std::uint64_t count_;
    std::map<std::string, std::uint64_t, std::less<>> marks_;
    std::vector<std::size_t> survivors_, lost_;
    std::vector<std::string> left_out_;  // of the forced quorum, as far as the operator was told
    std::uint32_t replicas_ = 2;
    node::Generation forced_;
    bool are_producers_running_ = true;
    bool is_settled_ = false;                 // the survivors have one generation
    std::set<std::size_t> in_forced_quorum_;  // the nodes that have logged so, or whose response was lost
    bool has_rivals_ = false;
    bool has_kept_topic_ = false;
    bool is_deletion_over_ = false;  // of that topic, by the lost nodes
    std::uint64_t values_made_ = 0;
    std::set<std::string> acknowledged_, promised_;  // by anybody; by the survivors once they were settled
    std::set<std::string> kept_;                     // set aside, or on the disk of a node that stopped
    SplitMesh mesh_;
};

}  // namespace

MeshResult run_forced_quorum(const MeshOptions& options) { return run_world<ForcedQuorumWorld>(options); }

}  // namespace sedge::sim
