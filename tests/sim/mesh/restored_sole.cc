#include "tests/sim/mesh/restored_sole.h"

#include <algorithm>
#include <utility>

#include "schema/record_batch.h"
#include "tests/sim/mesh/mesh_committed.h"
#include "tests/sim/mesh/split_mesh.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::size_t kRestoredWorldNodes = 3;
constexpr std::uint64_t kWholeWithinUs = 90'000'000;

class RestoredSoleWorld {
  public:
    explicit RestoredSoleWorld(const MeshOptions& options)
        : options_(options),
          random_(options.seed),
          first_nodes_(static_cast<std::size_t>(random_.between(1, kRestoredWorldNodes))),
          mesh_(
              options, random_.fork(), kRestoredWorldNodes,
              [this](std::size_t index, const node::Effects& effects) { on_effects(index, effects); }, first_nodes_) {}

    void run() {
        form();
        const MeshBackup backup = mesh_.node(host_).backup();
        if (first_nodes_ == 1) mark("backups of a mesh of one");
        restart_now_and_then();
        move();
        restore(backup);
        restart_now_and_then();
        reunite();
        check_end();
    }

    MeshResult result() const { return {true, "", mesh_.fingerprint(), marks_}; }

  private:
    void mark(const char* what) { ++marks_[what]; }

    std::optional<node::Broker::PartitionView> view(std::size_t index) {
        if (!mesh_.node(index).running()) return std::nullopt;
        for (const auto& each : mesh_.node(index).broker().partitions()) {
            if (each.topic == "t") return each;
        }
        return std::nullopt;
    }

    void demand(const std::string& what, const std::function<bool()>& condition) {
        if (mesh_.until(kWholeWithinUs, condition)) return;
        std::string state;
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            const auto each = view(index);
            state += "\n    " + mesh_.node(index).name() + " " + mesh_.node(index).last_words();
            if (!each) continue;
            state += std::string(each->leads ? " LEADS" : "") + " placement " + std::to_string(each->placement) +
                     " epoch " + std::to_string(each->epoch.value) + " end " + std::to_string(each->end.value) +
                     " isr of " + std::to_string(each->isr.size());
        }
        violated(what + state);
    }

    void on_effects(std::size_t index, const node::Effects& effects) {
        for (const node::JournalWrite& write : effects.writes) {
            for (const node::JournalEntry& entry : write.entries) check_identity(entry);
        }
        for (const node::ReadEffect& read : effects.reads) {
            const auto* aside = std::get_if<node::KeepAside>(&read);
            if (aside == nullptr || options_.bug == MeshBug::drop_restored_records) continue;
            mesh_.note(mesh_.node(index).name() + " sets aside " + std::to_string(aside->from.value) + " to " +
                       std::to_string(aside->end.value));
            if (!aside->may_be_committed) continue;
            add_values(mesh_.node(index).disk().log(aside->partition), aside->from, aside->end, set_aside_);
            if (index != host_) continue;
            if (view(index)->log == 0) mark("logs that had moved away set aside");
            if (view(index)->log != 0 && aside->from > Offset{}) mark("forks found");
        }
        for (const node::Remark& remark : effects.remarks)
            mesh_.note(mesh_.node(index).name() + ": " + remark.event + ": " + remark.reason);
    }

    void check_identity(const node::JournalEntry& entry) {
        if (entry.type != node::EntryType::batch) return;
        const BatchHeader header = *read_batch_header(entry.payload.view());
        for (Offset offset = header.base_offset; !header.is_lost && offset < header.end_offset(); offset = offset + 1) {
            const SharedBytes& first = written_.try_emplace({header.epoch, offset}, entry.payload).first->second;
            if (std::ranges::equal(first.view(), entry.payload.view())) continue;
            violated("two records have offset " + std::to_string(offset.value) + " and epoch " +
                     std::to_string(header.epoch.value));
        }
    }

    // Writes through one node until the nodes are reunited.
    void produce(std::size_t index) {
        if (!are_producers_running_) return;
        const std::string value = "v" + std::to_string(++values_made_);
        BatchBuilder builder;
        builder.add(1'000, std::nullopt, as_bytes(value));
        ProduceRequest request;
        request.topic = "t";
        request.partition = PartitionIndex{};
        mesh_.request(index, request, builder.finish(), [this, index, value](const Response* response) {
            if (response != nullptr && status_in(*response).ok()) {
                acknowledged_.insert(value);
                if (is_isolated_ && index == host_) mark("records accepted by a restored node");
            }
            mesh_.later(random_.between(20'000, 300'000), [this, index] { produce(index); });
        });
    }

    // --- The story ---

    void form() {
        mesh_.pass(3'000'000);
        demand("the topic cannot be created", [this] {
            const ErrorCode code = status_in(mesh_.call(0, CreateTopicRequest{"t", 1, 1, {}})).code;
            return code == ErrorCode::ok || code == ErrorCode::topic_exists;
        });
        demand("no node keeps the partition", [this] {
            for (host_ = 0; host_ < mesh_.size(); ++host_) {
                if (view(host_) && view(host_)->is_kept) return true;
            }
            return false;
        });
        partition_ = view(host_)->id;
        mesh_.pass(100'000);
        for (std::size_t index = 0; index < mesh_.size(); ++index) produce(index);
        mesh_.set_faults(true);
        restart_now_and_then();
    }

    void restart_now_and_then() {
        for (std::uint64_t restarts = random_.below(3); restarts > 0; --restarts) {
            mesh_.pass(random_.magnitude(10'000, 1'500'000));
            mesh_.restart(host_);
        }
        mesh_.pass(random_.magnitude(10'000, 1'500'000));
    }

    // The restore follows when the move has ended, or in the midst of it.
    void move() {
        for (std::size_t index = 0; index < mesh_.size(); ++index) mesh_.hold_down(index, false);
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            const auto place = static_cast<std::ptrdiff_t>(random_.below(index + 1));
            target_.insert(target_.begin() + place, mesh_.node(index).name());
        }
        target_.resize(static_cast<std::size_t>(random_.between(1, mesh_.size())));
        if (target_ == std::vector{mesh_.node(host_).name()}) target_.push_back(mesh_.node(peer()).name());
        demand("the partition cannot be moved", [this] {
            const MovePartitionRequest request{"t", {}, {target_.begin(), target_.end()}, 0};
            return have_three_voters() && status_in(mesh_.call(random_.index(mesh_.size()), request)).ok();
        });
        if (!random_.one_in(3)) demand("the move does not end", [this] { return is_whole(); });
        mesh_.pass(random_.magnitude(1'000, 2'000'000));
    }

    std::size_t peer() const { return (host_ + 1) % mesh_.size(); }

    // A disk may forget votes only if the other voters are a majority.
    bool have_three_voters() {
        const Response response = mesh_.call(peer(), ClusterInfoRequest{});
        const auto* info = std::get_if<ClusterInfoResponse>(&response.body);
        return info != nullptr && std::cmp_equal(std::ranges::count_if(info->nodes, &NodeInfo::voter), mesh_.size());
    }

    void restore(const MeshBackup& backup) {
        mesh_.set_faults(false);
        demand("the mesh does not have three voters", [this] { return have_three_voters(); });
        const bool is_replicated = is_whole() && target_ != std::vector{mesh_.node(host_).name()};
        if (is_replicated) must_stay_ = acknowledged_;
        mesh_.note("--- " + mesh_.node(host_).name() + " is restored");
        mesh_.hold_down(host_, true);
        add_values(mesh_.node(host_).disk().log(partition_), Offset{}, Offset{UINT64_MAX}, overwritten_);
        mesh_.node(host_).put_back(backup);
        is_isolated_ = !random_.one_in(4);
        if (is_isolated_) mesh_.set_group(host_, 1);
        mesh_.hold_down(host_, false);
        mesh_.set_faults(true);
    }

    void reunite() {
        mesh_.note("--- the nodes reach each other");
        is_isolated_ = false;
        mesh_.set_group(host_, 0);
        mesh_.pass(random_.magnitude(100'000, 3'000'000));
        mesh_.set_faults(false);
        mesh_.pass(1'500'000);
        are_producers_running_ = false;
        // The restored node may have held the only log in sync.
        if (!mesh_.until(kWholeWithinUs / 4, [this] { return is_whole(); }) && must_stay_.empty()) {
            mark("restored logs recovered");
            mesh_.call(peer(), RecoverTopicRequest{"t", {}, true});
        }
        mesh_.pass(1'500'000);
        demand("the mesh does not become whole", [this] { return is_whole(); });
    }

    bool is_whole() {
        std::size_t led = 0;
        std::set<Offset> ends;
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            const auto each = view(index);
            const bool is_target = std::ranges::count(target_, mesh_.node(index).name()) > 0;
            if (!each || each->placement == 0 || each->is_kept != is_target) return false;
            if (each->leads && each->isr.size() == target_.size()) ++led;
            if (each->is_kept) ends.insert({each->end, each->high_watermark});
        }
        return led == 1 && ends.size() == 1;
    }

    void check_end() {
        const MeshLog* first = nullptr;
        for (std::size_t index = 0; index < mesh_.size(); ++index) {
            if (!view(index)->is_kept) continue;
            const MeshLog& log = mesh_.node(index).disk().log(view(index)->id);
            if (first == nullptr) first = &log;
            const auto is_same = [](const auto& a, const auto& b) {
                return MeshCommitted::is_same_batch(a.second.view(), b.second.view());
            };
            require(std::ranges::equal(log, *first, is_same), "replicas differ after a restore");
        }
        std::set<std::string> logged;
        add_values(*first, Offset{}, Offset{UINT64_MAX}, logged);
        for (const std::string& value : acknowledged_) {
            if (logged.contains(value)) continue;
            if (must_stay_.contains(value)) violated("'" + value + "', which other replicas held, has left the log");
            if (!set_aside_.contains(value) && !overwritten_.contains(value))
                violated("the acknowledged record '" + value + "' was dropped in silence");
        }
    }

    const MeshOptions options_;
    Random random_;
    const std::size_t first_nodes_;  // the others join after the backup
    std::map<std::string, std::uint64_t, std::less<>> marks_;
    PartitionId partition_;
    std::size_t host_ = 0;  // the partition's first replica
    std::vector<std::string> target_;
    bool are_producers_running_ = true;
    bool is_isolated_ = false;
    std::uint64_t values_made_ = 0;
    std::map<std::pair<Epoch, Offset>, SharedBytes> written_;
    std::set<std::string> acknowledged_, must_stay_;
    std::set<std::string> set_aside_, overwritten_;
    SplitMesh mesh_;
};

}  // namespace

MeshResult run_restored_sole(const MeshOptions& options) { return run_world<RestoredSoleWorld>(options); }

}  // namespace sedge::sim
