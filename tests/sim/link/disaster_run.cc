#include "tests/sim/link/disaster_run.h"

#include <algorithm>
#include <map>
#include <set>

#include "schema/keys/record_matcher.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kDisastersSettleUs = 90'000'000, kNoticeDeathUs = 6'000'000;
constexpr std::string_view kStruckTopic = "t";

class DisasterRun {
  public:
    DisasterRun(Timeline& time, LinkedSites& world)
        : time_(time),
          random_(time.random),
          world_(world),
          theme_(static_cast<Theme>(random_.below(3))),
          hub_(world.add("centre", 3)),
          site_(world.add("edge", theme_ == Theme::drops ? 1 : 3)),
          pushes_(theme_ != Theme::losses || !random_.one_in(3)),
          source_(pushes_ ? site_ : hub_),
          target_(pushes_ ? hub_ : site_) {}
    DisasterRun(const DisasterRun&) = delete;
    DisasterRun& operator=(const DisasterRun&) = delete;
    ~DisasterRun() { site_.node(0).budget.reset(); }

    void run();

  private:
    // One would excuse the losses of another.
    enum class Theme : std::uint8_t { losses, deletions, drops };

    void create_topic(Site& site);
    void create_link();
    Status try_once(Site& site, const RequestBody& request, Buffer body = {});
    void write(std::size_t padding = 0);
    void operate();
    void restart(Site& site);
    void fill_disk(Site& site);
    void recover(Site& site);
    void force_quorum(Site& site);
    void delete_source();
    void overflow_source();
    void settle();
    std::vector<std::size_t> replicas_of(Site& site);
    std::optional<std::vector<std::size_t>> records_at(Site& site);
    std::uint64_t end_at(Site& site);
    bool is_wanted(std::size_t record) const { return KeyMatcher(link_.keys).matches(as_bytes(key_of(record))); }
    static std::string key_of(std::size_t record) { return record % 3 == 0 ? "temp/1" : "alarm/1"; }
    std::string unfinished();

    Timeline& time_;
    Random& random_;
    LinkedSites& world_;
    const Theme theme_;
    Site &hub_, &site_;
    const bool pushes_;
    Site &source_, &target_;
    LinkDefinition link_{"up", {"centre:3", "centre:2", "centre:1"}};
    StartLedger starts_;
    std::map<const Site*, std::size_t> survivors_;  // of the meshes whose quorum was forced
    std::size_t written_ = 0, first_of_topic_ = 0;
    std::set<std::size_t> acknowledged_;
};

void DisasterRun::run() {
    world_.ledger().ignore();
    world_.line(site_).reshape({random_.magnitude(30'000, 3'000'000), random_.magnitude(2'000, 200'000)});
    if (theme_ == Theme::drops) {
        site_.end(0, false);
        site_.node(0).budget.emplace(2, starts_, false);
        site_.start(0);
    }
    world_.pass(2'000'000);
    create_topic(hub_);
    create_topic(site_);
    create_link();
    for (std::uint64_t steps = random_.between(3, 8); steps > 0; --steps) {
        write();
        if (random_.one_in(3)) settle();
        operate();
        world_.pass(random_.magnitude(1'000, 500'000));
    }
    settle();
}

void DisasterRun::create_topic(Site& site) {
    const std::uint32_t replicas = site.size() == 1 ? 1 : 2;
    world_.ask(site, CreateTopicRequest{kStruckTopic, 1, replicas, {{"min_insync", "1"}}});
}

void DisasterRun::create_link() {
    (pushes_ ? link_.push : link_.pull).assign(1, random_.one_in(2) ? "t" : "t*");
    if (random_.one_in(3)) link_.keys = {"alarm/#"};
    link_.keep_until_sent = pushes_ && random_.one_in(3);
    world_.ask(site_, CreateLinkRequest{link_});
}

Status DisasterRun::try_once(Site& site, const RequestBody& request, Buffer body) {
    std::optional<Status> status;
    const auto on_response = [&status](const ResponseBody* response) {
        const auto* error = response == nullptr ? nullptr : std::get_if<ErrorResponse>(response);
        status = response == nullptr ? Status{ErrorCode::timed_out} : error != nullptr ? error->status : Status{};
    };
    world_.call(site, request, on_response, std::move(body));
    world_.until([&status] { return status.has_value(); }, kDisastersSettleUs, 2'000);
    return status.value_or(Status{ErrorCode::timed_out});
}

// Without retries, so the source has no record twice.
void DisasterRun::write(std::size_t padding) {
    for (std::uint64_t left = random_.between(1, 4); left > 0; --left) {
        const std::size_t record = written_++;
        BatchBuilder batch;
        batch.add(time_.clock.wall_ms(), as_bytes(key_of(record)),
                  as_bytes(std::to_string(record) + std::string(padding, ' ')));
        ProduceRequest request;
        request.topic = kStruckTopic;
        request.partition = PartitionIndex{};
        if (try_once(source_, request, batch.finish()).ok()) acknowledged_.insert(record);
    }
}

// --- What happens ---

void DisasterRun::operate() {
    Site& end = random_.one_in(2) ? hub_ : site_;
    switch (random_.below(8)) {
        case 0: return world_.line(site_).go_down(random_.magnitude(100'000, 5'000'000));
        case 1: return restart(end);
        case 2: return fill_disk(end);
        case 3:
            time_.note("the link is replaced");
            link_.compression = link_.compression == "lz4" ? "zstd" : "lz4";
            return void(world_.ask(site_, CreateLinkRequest{.link = link_, .replace = true}));
        default: break;
    }
    if (theme_ == Theme::deletions) return delete_source();
    if (theme_ == Theme::drops) return overflow_source();
    if (!survivors_.contains(&end)) random_.one_in(3) ? force_quorum(end) : recover(end);
}

void DisasterRun::restart(Site& site) {
    const bool power_cut = random_.one_in(2);
    std::vector<std::size_t> nodes;
    for (std::size_t i = 0; i < site.size(); ++i) {
        if (site.node(i).running()) nodes.push_back(i);
    }
    for (const std::size_t each : nodes) site.end(each, power_cut);
    for (const std::size_t each : nodes) site.start(each);
}

void DisasterRun::fill_disk(Site& site) {
    const auto set_full = [&](bool is_full) {
        for (std::size_t i = 0; i < site.size(); ++i) site.node(i).set_full(time_.clock.now(), is_full);
    };
    time_.note(site.name() + " is full");
    time_.mark("full disks");
    set_full(true);
    write();
    world_.pass(random_.magnitude(100'000, 3'000'000));
    set_full(false);
}

void DisasterRun::recover(Site& site) {
    const std::vector<std::size_t> replicas = replicas_of(site);
    const std::size_t stale = replicas.at(0), holder = replicas.at(1);
    site.end(stale, false);
    world_.pass(kNoticeDeathUs);
    write();
    world_.pass(random_.magnitude(10'000, 3'000'000));
    site.end(holder, false);
    site.start(stale);
    world_.pass(kNoticeDeathUs);
    time_.note(site.name() + " recovers its topic");
    for (int attempt = 0; attempt < 10; ++attempt) {
        if (!try_once(site, RecoverTopicRequest{kStruckTopic, {}, true}).ok()) continue;
        time_.mark("topics recovered");
        break;
    }
    site.start(holder);
}

void DisasterRun::force_quorum(Site& site) {
    settle();  // the survivor knows the link, and has a log
    const std::size_t survivor = replicas_of(site).at(random_.index(2));
    site.isolate(survivor, kNoticeDeathUs + 4'000'000);
    world_.pass(kNoticeDeathUs);
    write();
    world_.pass(random_.magnitude(10'000, 3'000'000));
    for (std::size_t i = 0; i < site.size(); ++i) {
        if (i != survivor) site.end(i, true);
    }
    survivors_[&site] = survivor;
    world_.pass(2 * kNoticeDeathUs);
    time_.note(site.name() + " forces a quorum");
    // After a lost response, the mesh has a majority again and refuses.
    const auto is_forced = [&] {
        const Status status = try_once(site, ForceQuorumRequest{true});
        return status.ok() || status.code == ErrorCode::invalid_config;
    };
    require(world_.until(is_forced, kDisastersSettleUs), "a quorum can be forced");
    time_.mark("quorums forced");
}

void DisasterRun::delete_source() {
    if (random_.one_in(2)) world_.line(site_).go_down(random_.magnitude(100'000, 20'000'000));
    write();
    time_.note("the source is deleted");
    // Without a leader, and with a crash to follow, nobody may know the end. That counts as one record.
    if (!records_at(source_)) {
        const auto last = std::find_if(acknowledged_.rbegin(), acknowledged_.rend(),
                                       [this](std::size_t each) { return is_wanted(each); });
        const std::size_t kept = last == acknowledged_.rend() ? 0 : *last;
        std::erase_if(acknowledged_, [&](std::size_t each) { return each >= first_of_topic_ && each < kept; });
    }
    first_of_topic_ = written_;
    const auto is_deleted = [&] {
        const Status status = try_once(source_, DeleteTopicRequest{kStruckTopic});
        return status.ok() || status.code == ErrorCode::unknown_topic;
    };
    require(world_.until(is_deleted, kDisastersSettleUs), "a topic can be deleted");
    if (random_.one_in(2)) restart(source_);
    create_topic(source_);
}

void DisasterRun::overflow_source() {
    if (!random_.one_in(4)) world_.line(site_).go_down(random_.magnitude(1'000'000, 10'000'000));
    for (std::uint64_t left = random_.between(2, 8); left > 0; --left) write(100'000);
}

// --- The audit ---

void DisasterRun::settle() {
    std::string why;
    // A second copy may be on its way at the first look.
    for (int look = 0; look < 2; ++look) {
        world_.pass(500'000);
        if (!world_.until([&] { return (why = unfinished()).empty(); }, kDisastersSettleUs, 500'000))
            violated("long after the last disaster, " + why);
    }
}

std::vector<std::size_t> DisasterRun::replicas_of(Site& site) {
    const ResponseBody described = world_.ask(site, DescribeTopicRequest{kStruckTopic});
    std::vector<std::size_t> nodes;
    for (const std::string& name : std::get<TopicResponse>(described).topic.partitions.at(0).replicas)
        nodes.push_back(std::stoul(name.substr(1)) - 1);
    return nodes;
}

// nullopt unless a leader has committed all its records.
std::optional<std::vector<std::size_t>> DisasterRun::records_at(Site& site) {
    for (std::size_t i = 0; i < site.size(); ++i) {
        const node::Topic* topic =
            site.node(i).running() ? site.node(i).broker().catalogue().find(kStruckTopic) : nullptr;
        const node::Partition* log = topic == nullptr ? nullptr : topic->partitions.front().get();
        if (log == nullptr || !node::is_led_here(*log) || log->high_watermark != log->end) continue;
        std::vector<std::size_t> records;
        const auto take = [&](Offset offset, const RecordView& stored) {
            if (offset >= log->start)
                records.push_back(std::stoul(std::string(as_text(stored.value.value_or(ByteView())).substr(0, 8))));
            return true;
        };
        for (const auto& [base, batch] : site.node(i).disk().log(log->id))
            require(for_each_record(batch.view(), take).ok(), "a stored batch can be read");
        return records;
    }
    return std::nullopt;
}

std::uint64_t DisasterRun::end_at(Site& site) {
    return std::get<ListOffsetsResponse>(world_.ask(site, ListOffsetsRequest{kStruckTopic, {}})).offset.value;
}

std::string DisasterRun::unfinished() {
    const LinkStatus status = std::get<ListLinksResponse>(world_.ask(site_, ListLinksRequest{"up"})).links.at(0).status;
    if (status.state != LinkState::caught_up || status.doubted_records != 0)
        return "the link is " + std::string(to_string(status.state)) + ": " +
               status.stall.value_or(LinkStall{}).message;
    // A node that had yet to learn of the deletion may have refused the new topic.
    if (theme_ == Theme::deletions) create_topic(source_);
    const auto held = records_at(source_), arrived = records_at(target_);
    if (!held || !arrived) return "a topic has no leader";
    const std::set<std::size_t> at_target(arrived->begin(), arrived->end());
    if (at_target.size() != arrived->size()) violated("the target has a record twice");
    for (const std::size_t record : *held) {
        if (is_wanted(record) && !at_target.contains(record))
            return "the target lacks record " + std::to_string(record);
    }
    std::vector<std::size_t> common, in_order;
    std::ranges::copy_if(*held, std::back_inserter(common), [&](std::size_t each) { return at_target.contains(each); });
    std::ranges::copy_if(*arrived, std::back_inserter(in_order),
                         [&](std::size_t each) { return std::ranges::count(*held, each) != 0; });
    if (common != in_order) violated("the target has records out of order");
    if (theme_ == Theme::losses) {
        // A recovery leaves out the offsets that it knows to be lost. Those that have not arrived are a gap.
        const std::uint64_t gap = status.gaps.records;
        const bool is_true = gap == 0 || (gap <= written_ - arrived->size() && gap <= end_at(source_) - held->size());
        return is_true ? "" : "the link reports a false gap";
    }

    const auto is_lost = [&](std::size_t record) { return is_wanted(record) && !at_target.contains(record); };
    const auto lost = static_cast<std::uint64_t>(std::ranges::count_if(acknowledged_, is_lost));
    if (lost != 0)
        time_.mark(theme_ == Theme::drops ? "oldest records dropped" : "sources deleted with unsent records");
    std::uint64_t listed = 0;
    const auto list = std::get<LossesResponse>(world_.ask(site_, ListLossesRequest{}));
    for (const Loss& each : list.losses) listed += each.kind == "link_gap" ? each.records : 0;
    if (std::min(status.gaps.records, listed) >= lost) return {};
    return std::to_string(lost) + " records are lost; the link reports " + std::to_string(status.gaps.records) +
           ", and the list of losses " + std::to_string(listed);
}

}  // namespace

void run_disasters(Timeline& time, LinkedSites& world) { DisasterRun(time, world).run(); }

}  // namespace sedge::sim
