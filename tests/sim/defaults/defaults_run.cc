#include "tests/sim/defaults/defaults_run.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "schema/topics/automatic_settings.h"
#include "tests/sim/link/linked_sites.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::string_view kJobs = "jobs", kWorkers = "workers";
constexpr std::uint64_t kShortRetentionMs = 2'000, kBeyondRetentionUs = 4'000'000, kDefaultsSettleUs = 120'000'000;
constexpr std::uint64_t kFileSystemBytes = 1U << 30U;

std::size_t number_in(ByteView value) { return std::stoul(std::string(as_text(value))); }

class DefaultsRun {
  public:
    DefaultsRun(Timeline& time, LinkBug bug)
        : time_(time),
          random_(time.random),
          world_(time, kShortLinkTuning, bug),
          hub_(world_.add("centre", 1)),
          site_(world_.add("edge", kAutomaticReplicas)),
          dialler_(random_.one_in(3) ? hub_ : site_) {}

    void run();

  private:
    std::optional<ResponseBody> attempt(const RequestBody& request, Buffer body = {});
    void set_up();
    void write();
    void work();
    void operate();
    void note_health();
    void restart();
    void grow();
    void shrink();
    void swap_box();
    void fill_disks();
    void set_used_percent(std::uint64_t percent);
    void acknowledge(Site& site);
    void settle(std::string (DefaultsRun::*unfinished)());
    std::string unfinished_copies();
    std::string unfinished_expiry();
    std::string unfinished_reading();
    std::string unlisted(Site& site, const std::string& reader, const std::set<std::size_t>& received);
    std::set<std::size_t> records_at_hub();
    TopicInfo describe() { return std::get<TopicResponse>(world_.ask(site_, DescribeTopicRequest{kJobs})).topic; }

    Timeline& time_;
    Random& random_;
    LinkedSites world_;
    Site &hub_, &site_;
    Site& dialler_;  // has the link
    const bool may_fill_disks_ = random_.one_in(2);
    std::size_t nodes_ = random_.between(1, kAutomaticReplicas);  // the first so many hold replicas
    bool has_drained_node_ = false;                               // the one behind those
    std::size_t written_ = 0;
    Offset position_;  // of the workers
    std::set<std::size_t> acknowledged_, done_;
    std::map<std::string, std::uint64_t> acknowledged_losses_;  // by reader
};

void DefaultsRun::run() {
    set_up();
    for (std::uint64_t steps = random_.between(5, 12); steps > 0; --steps) {
        write();
        if (random_.one_in(3)) work();
        operate();
        note_health();
        world_.pass(random_.magnitude(10'000, kBeyondRetentionUs));
    }
    time_.note("the faults end");
    settle(&DefaultsRun::unfinished_copies);
    settle(&DefaultsRun::unfinished_reading);
    // A link that pulls notes its position only now and then.
    if (&dialler_ == &site_) settle(&DefaultsRun::unfinished_expiry);
}

void DefaultsRun::set_up() {
    world_.ledger().ignore();
    site_.set_default_retention(kShortRetentionMs);
    for (std::size_t i = 0; i < site_.size(); ++i) site_.end(i, false);
    site_.wipe();
    for (std::size_t i = 0; i < nodes_; ++i) site_.start(i);
    world_.ask(site_, CreateTopicRequest{kJobs, 1, kDefaultReplicas, {}});
    world_.ask(site_, CommitOffsetsRequest{.group = kWorkers, .member = {}, .offsets = {{kJobs, {}, {}}}});
    LinkDefinition link{"up", {"centre:1"}};
    if (&dialler_ == &hub_) link = {"up", {"edge:1"}};
    (&dialler_ == &hub_ ? link.pull : link.push).emplace_back(kJobs);
    world_.ask(dialler_, CreateLinkRequest{link});
    // The source knows of a link that pulls once that has connected.
    if (&dialler_ == &hub_) world_.pass(kBeyondRetentionUs);
}

std::optional<ResponseBody> DefaultsRun::attempt(const RequestBody& request, Buffer body) {
    std::optional<ResponseBody> result;
    bool is_over = false;
    const auto on_response = [&](const ResponseBody* response) {
        is_over = true;
        if (response != nullptr) result = *response;
    };
    world_.call(site_, request, on_response, std::move(body));
    world_.until([&] { return is_over; }, UINT32_MAX, 500);
    return result;
}

// --- Clients ---

void DefaultsRun::write() {
    for (std::uint64_t left = random_.between(2, 8); left > 0; --left) {
        const std::size_t record = written_++;
        BatchBuilder batch;
        batch.add(time_.clock.wall_ms(), std::nullopt, as_bytes(std::to_string(record)));
        ProduceRequest request;
        request.topic = kJobs;
        request.partition = PartitionIndex{};
        const auto response = attempt(request, batch.finish());
        if (response && std::holds_alternative<ProduceResponse>(*response)) acknowledged_.insert(record);
    }
}

// Like a consumer, it skips to the log's start without a word.
void DefaultsRun::work() {
    const auto response = attempt(FetchRequest{.topic = kJobs, .partition = {}, .offset = position_, .plain = true});
    if (!response) return;
    if (const auto* fetched = std::get_if<FetchResponse>(&*response)) {
        for (const PlainRecord& each : fetched->records) {
            done_.insert(number_in(each.value.value_or(Buffer{})));
            position_ = each.offset + 1;
        }
    } else if (std::get<ErrorResponse>(*response).status.code == ErrorCode::offset_out_of_range) {
        const Offset start = describe().partitions.at(0).start;
        time_.note("the workers skip from " + std::to_string(position_.value) + " to " + std::to_string(start.value));
        position_ = std::max(position_, start);
        time_.mark("groups that skip");
    }
    world_.ask(site_, CommitOffsetsRequest{.group = kWorkers, .member = {}, .offsets = {{kJobs, {}, position_}}});
}

void DefaultsRun::acknowledge(Site& site) {
    world_.pass(1'500'000);  // all nodes then know the groups' losses
    const auto list = std::get<LossesResponse>(world_.ask(site, ListLossesRequest{}));
    if (list.losses.empty()) return;
    const auto left = std::get<LossesResponse>(world_.ask(site, AcknowledgeLossesRequest{{}, true}));
    for (const Loss& each : list.losses) acknowledged_losses_[each.reader] += each.records;
    // The node that has acknowledged them may have known more of the link's.
    acknowledged_losses_["link 'up'"] += std::max(left.total, list.total) - list.total;
    time_.mark("losses acknowledged");
}

// --- What happens ---

void DefaultsRun::operate() {
    switch (random_.below(8)) {
        case 0:
        case 1: return world_.line(dialler_).go_down(random_.magnitude(kBeyondRetentionUs, 5 * kBeyondRetentionUs));
        case 2: return restart();
        case 3: return grow();
        case 4: return shrink();
        case 5: return swap_box();
        default: return may_fill_disks_ ? fill_disks() : world_.pass(kBeyondRetentionUs);
    }
}

void DefaultsRun::note_health() {
    for (std::size_t i = 0; i < site_.size() && time_.is_verbose(); ++i) {
        if (!site_.node(i).running()) continue;
        for (const HealthProblem& each : site_.node(i).broker().health(time_.clock.now()))
            time_.note(site_.node(i).name() + " reports " + each.kind + ": " + each.message);
    }
}

void DefaultsRun::restart() {
    const std::size_t first = random_.index(nodes_), last = random_.one_in(2) ? first : nodes_ - 1;
    for (std::size_t i = first; i <= last; ++i) site_.end(i, random_.one_in(2));
    world_.pass(random_.magnitude(10'000, kBeyondRetentionUs));
    for (std::size_t i = first; i <= last; ++i) site_.start(i);
}

void DefaultsRun::grow() {
    if (nodes_ == site_.size()) return;
    time_.note("the mesh grows");
    time_.mark("meshes that grow");
    if (std::exchange(has_drained_node_, false))
        world_.ask(site_, DrainNodeRequest{.node = site_.node(nodes_).name(), .undo = true});
    site_.start(nodes_++);
}

void DefaultsRun::shrink() {
    if (nodes_ == 1 || has_drained_node_) return;
    settle(&DefaultsRun::unfinished_copies);
    const std::size_t last = --nodes_;
    has_drained_node_ = last == 1 || random_.one_in(2);
    time_.note("the mesh shrinks");
    time_.mark(has_drained_node_ ? "nodes drained" : "dead nodes removed");
    const std::string name = site_.node(last).name();
    if (has_drained_node_) return void(world_.ask(site_, DrainNodeRequest{name}));
    site_.end(last, true);
    const auto is_forgotten = [&] {
        attempt(RemoveNodeRequest{name});
        const auto nodes = std::get<ClusterInfoResponse>(world_.ask(site_, ClusterInfoRequest{})).nodes;
        return std::ranges::count(nodes, name, &NodeInfo::name) == 0;
    };
    require(world_.until(is_forgotten, kDefaultsSettleUs, 1'000'000), "a dead node can be removed");
    site_.node(last).wipe();
}

void DefaultsRun::swap_box() {
    if (nodes_ < kAutomaticReplicas) return;
    settle(&DefaultsRun::unfinished_copies);
    const std::size_t box = random_.between(1, nodes_ - 1);
    time_.note("a box is swapped");
    time_.mark("boxes swapped");
    site_.end(box, true);
    site_.node(box).wipe();
    world_.pass(random_.magnitude(10'000, kBeyondRetentionUs));
    site_.start(box);
    world_.pass(kBeyondRetentionUs);
    settle(&DefaultsRun::unfinished_copies);
}

void DefaultsRun::set_used_percent(std::uint64_t percent) {
    const std::uint64_t used = kFileSystemBytes / 100 * percent;
    for (std::size_t i = 0; i < site_.size(); ++i) {
        if (!site_.node(i).running()) continue;
        site_.node(i).on_stream(
            [used](node::Broker& broker, node::Now) { broker.on_free_space(kFileSystemBytes - used, used); });
    }
}

void DefaultsRun::fill_disks() {
    const bool is_full = random_.one_in(3);
    time_.note(is_full ? "the disks are full" : "the disks fill up");
    time_.mark("disks that are needed");
    const auto set_full = [this](bool value) {
        for (std::size_t i = 0; i < site_.size(); ++i) site_.node(i).set_full(time_.clock.now(), value);
    };
    set_used_percent(90);
    if (is_full) set_full(true);
    settle(&DefaultsRun::unfinished_expiry);
    if (is_full) set_full(false);
    if (random_.one_in(2)) work();
    set_used_percent(10);
    if (random_.one_in(3)) acknowledge(site_);
}

// --- The audit ---

void DefaultsRun::settle(std::string (DefaultsRun::*unfinished)()) {
    std::string why;
    if (!world_.until([&] { return (why = (this->*unfinished)()).empty(); }, kDefaultsSettleUs, 200'000))
        violated("at rest, " + why);
}

std::string DefaultsRun::unfinished_copies() {
    const TopicInfo topic = describe();
    const PartitionInfo& partition = topic.partitions.at(0);
    if (partition.replicas.size() != nodes_ || partition.isr.size() != nodes_ || !partition.moving_to.empty())
        return std::to_string(nodes_) + " nodes keep " + std::to_string(partition.isr.size()) + " copies";
    const std::pair<std::string, std::string> wanted("min_insync", nodes_ == kAutomaticReplicas ? "2" : "1");
    if (std::ranges::count(topic.config, wanted) == 0) return "min_insync is not " + wanted.second;
    const auto health = std::get<ClusterHealthResponse>(world_.ask(site_, ClusterHealthRequest{}));
    for (const HealthProblem& each : health.problems) {
        if (each.kind == "gaining_copies" || each.kind == "replicas_not_in_sync" || each.kind == "one_voter")
            return each.message;
    }
    return {};
}

std::string DefaultsRun::unfinished_expiry() {
    const PartitionInfo partition = describe().partitions.at(0);
    if (!may_fill_disks_) time_.mark("records that expire once they are read");
    return partition.start == partition.high_watermark ? "" : "expired records stay";
}

std::set<std::size_t> DefaultsRun::records_at_hub() {
    std::set<std::size_t> records;
    const node::Topic* topic = hub_.node(0).broker().catalogue().find(kJobs);
    if (topic == nullptr) return records;
    const auto take = [&records](Offset, const RecordView& stored) {
        records.insert(number_in(stored.value.value_or(ByteView())));
        return true;
    };
    for (const auto& [base, batch] : hub_.node(0).disk().log(topic->partitions.front()->id))
        require(for_each_record(batch.view(), take).ok(), "a stored batch can be read");
    return records;
}

std::string DefaultsRun::unlisted(Site& site, const std::string& reader, const std::set<std::size_t>& received) {
    std::uint64_t listed = acknowledged_losses_[reader];
    const auto list = std::get<LossesResponse>(world_.ask(site, ListLossesRequest{}));
    for (const Loss& each : list.losses) {
        if (!may_fill_disks_) violated("although the disks have space, the list has a loss: " + each.message);
        if (each.reader == reader && each.id != 0) listed += each.records;
    }
    const auto is_missing = [&received](std::size_t record) { return !received.contains(record); };
    const auto missing = static_cast<std::uint64_t>(std::ranges::count_if(acknowledged_, is_missing));
    if (listed < missing)
        return reader + " lacks " + std::to_string(missing) + " records, and the list has " + std::to_string(listed);
    if (missing != 0) time_.mark(reader.starts_with("link") ? "losses of links" : "losses of groups");
    return {};
}

std::string DefaultsRun::unfinished_reading() {
    work();
    const PartitionInfo partition = describe().partitions.at(0);
    if (position_ < partition.high_watermark) return "the workers have not finished";
    const std::string why = unlisted(site_, "group 'workers'", done_);
    return why.empty() ? unlisted(dialler_, "link 'up'", records_at_hub()) : why;
}

}  // namespace

MeshResult run_defaults(std::uint64_t seed, LinkBug bug, bool is_verbose) {
    return run_on_timeline(seed, is_verbose, [bug](Timeline& time) { DefaultsRun(time, bug).run(); });
}

std::span<const LinkBugName> defaults_bugs() {
    static constexpr std::array<LinkBugName, 2> kAll = {
        {{LinkBug::hide_losses, "hide_losses"}, {LinkBug::release_early, "release_early"}}};
    return kAll;
}

std::span<const std::string_view> defaults_marks() {
    static constexpr auto kAll = std::to_array<std::string_view>(
        {"meshes that grow", "nodes drained", "dead nodes removed", "boxes swapped", "disks that are needed",
         "groups that skip", "losses of groups", "losses of links", "losses acknowledged",
         "records that expire once they are read", "power cuts"});
    return kAll;
}

}  // namespace sedge::sim
