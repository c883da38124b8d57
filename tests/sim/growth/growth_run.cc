#include "tests/sim/growth/growth_run.h"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "schema/keys/partition_counts.h"
#include "schema/topics/partitioner.h"
#include "schema/topics/topic_settings.h"
#include "tests/sim/link/linked_sites.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::string_view kGrowingTopic = "settings", kNoValue = "nothing";
constexpr std::uint64_t kGrowingKeys = 6, kGrowthSteps = 120;
constexpr std::uint32_t kMostGrownPartitions = 5;

bool may_belong_into(const std::string& key, PartitionIndex partition) {
    for (std::uint32_t count = 1; count <= kMostGrownPartitions; ++count) {
        if (partition_of_key(as_bytes(key), count) == partition) return true;
    }
    return false;
}

class GrowthRun {
  public:
    GrowthRun(Timeline& time, GrowthBug bug)
        : time_(time), random_(time.random), bug_(bug), world_(time, kShortLinkTuning), site_(world_.add("edge", 3)) {}

    void run();

  private:
    struct Key {
        std::string last{kNoValue};
        std::set<std::string> in_doubt{};  // these may be stored at any later time
    };

    // nullopt if no node has done it in time.
    std::optional<ResponseBody> attempt(const RequestBody& request, Buffer body = {});
    void step();
    void write(const std::string& key);
    void check(const std::string& key, const GetKeyResponse& response);
    void grow();
    void write_stray();
    bool is_growth_unknown();
    void compact(std::uint32_t partition);
    void disturb();

    Timeline& time_;
    Random& random_;
    const GrowthBug bug_;
    LinkedSites world_;
    Site& site_;
    std::map<std::string, Key> keys_;
    std::uint32_t partitions_ = 1;
    std::uint64_t written_ = 0;
    const bool has_stray_writer_ = random_.one_in(3);
    bool is_scattering_ = false;  // the writers choose any partition, once a stray key is stored
};

void GrowthRun::run() {
    world_.ledger().ignore();
    world_.ask(site_,
               CreateTopicRequest{kGrowingTopic,
                                  partitions_,
                                  random_.one_in(2) ? 3U : 1U,
                                  {{"cleanup", "compact"}, {"compaction_lag", "0"}, {"tombstone_retention", "1ms"}}});
    for (std::uint64_t i = 0; i < kGrowthSteps; ++i) {
        step();
        world_.pass(random_.magnitude(2'000, 300'000));
    }
    time_.note("the faults end");
    site_.heal();
    // One pass sees a tombstone, the replicas check it, and the next pass may remove it.
    for (int round = 0; round < 3; ++round) {
        world_.pass(2'000'000);
        for (std::uint32_t partition = 0; partition < partitions_; ++partition) compact(partition);
    }
    if (!has_stray_writer_ && bug_ == GrowthBug::none && is_growth_unknown())
        violated("the topic's past is unknown, although no key is stray");
    for (const auto& [key, known] : keys_)
        check(key, std::get<GetKeyResponse>(world_.ask(site_, GetKeyRequest{kGrowingTopic, as_bytes(key)})));
}

std::optional<ResponseBody> GrowthRun::attempt(const RequestBody& request, Buffer body) {
    std::optional<ResponseBody> result;
    bool is_over = false;
    const auto on_response = [&](const ResponseBody* response) {
        is_over = true;
        if (response != nullptr && !std::holds_alternative<ErrorResponse>(*response)) result = *response;
    };
    world_.call(site_, request, on_response, std::move(body));
    world_.until([&] { return is_over; }, UINT32_MAX, 1'000);
    return result;
}

void GrowthRun::step() {
    const std::string key = "k" + std::to_string(random_.below(kGrowingKeys));
    const std::uint64_t kind = random_.below(30);
    if (kind == 0) return grow();
    if (kind < 3) return disturb();
    if (kind == 3 && has_stray_writer_ && partitions_ > 1) return write_stray();
    if (kind < 11) return compact(static_cast<std::uint32_t>(random_.below(partitions_)));
    if (kind < 21) return write(key);
    if (const auto response = attempt(GetKeyRequest{kGrowingTopic, as_bytes(key)}))
        check(key, std::get<GetKeyResponse>(*response));
}

void GrowthRun::write(const std::string& key) {
    const bool deletes = random_.one_in(2);
    const std::string value = deletes ? std::string(kNoValue) : "#" + std::to_string(++written_);
    BatchBuilder batch;
    batch.add(time_.clock.wall_ms(), as_bytes(key), deletes ? std::nullopt : std::optional(as_bytes(value)));
    ProduceRequest request;
    request.topic = kGrowingTopic;
    const PartitionIndex partition = is_scattering_
                                         ? PartitionIndex{static_cast<std::uint32_t>(random_.below(partitions_))}
                                         : partition_of_key(as_bytes(key), partitions_);
    request.partition = partition;
    const bool is_stored = attempt(request, batch.finish()).has_value();
    time_.note(key + " = " + value + " in " + std::to_string(partition.value) + (is_stored ? "" : ", perhaps"));
    if (is_stored)
        keys_[key].last = value;
    else
        keys_[key].in_doubt.insert(value);
}

void GrowthRun::check(const std::string& key, const GetKeyResponse& response) {
    const auto& record = response.record;
    const std::string value(record && record->value ? as_text(*record->value) : kNoValue);
    if (record) {
        time_.note("a get of " + key + " finds " + std::string(as_text(record->key)) + " = " + value + " at " +
                   std::to_string(record->partition.value) + "/" + std::to_string(record->offset.value) + ", among " +
                   std::to_string(response.partitions) + " partitions");
    }
    const Key& known = keys_[key];
    if (value != known.last && !known.in_doubt.contains(value))
        violated("a get of " + key + " returns " + value + " instead of " + known.last);
    if (value == kNoValue && !response.values.empty()) time_.mark("tombstones that hide a value");
}

void GrowthRun::grow() {
    if (partitions_ == kMostGrownPartitions) return;
    const std::string count = std::to_string(++partitions_);
    world_.ask(site_, AlterTopicRequest{kGrowingTopic, {{"partitions", count}}});
    if (bug_ == GrowthBug::forget_growth)
        world_.ask(site_, AlterTopicRequest{kGrowingTopic, {{kGrownFrom, kNeverGrown}}});
    time_.note("the topic has " + count + " partitions");
    time_.mark("topics that grow");
}

void GrowthRun::write_stray() {
    if (is_growth_unknown()) time_.mark("stray keys that are noticed");
    ProduceRequest request;
    request.topic = kGrowingTopic;
    request.partition = PartitionIndex{partitions_ - 1};
    std::string key = "stray";
    while (may_belong_into(key, PartitionIndex{partitions_ - 1})) key += '+';
    BatchBuilder batch;
    batch.add(time_.clock.wall_ms(), as_bytes(key), as_bytes(key));
    if (!attempt(request, batch.finish()) || std::exchange(is_scattering_, true) || random_.one_in(2)) return;
    // Every node forgets what it has only suspected.
    for (std::size_t node = 0; node < site_.size(); ++node) {
        site_.end(node, false);
        site_.restart_later(node);
    }
}

bool GrowthRun::is_growth_unknown() {
    const auto described = attempt(DescribeTopicRequest{kGrowingTopic});
    return described && listed_setting(std::get<TopicResponse>(*described).topic, kGrownFrom) == kUnknownGrowth;
}

void GrowthRun::compact(std::uint32_t partition) {
    if (attempt(CompactRequest{kGrowingTopic, PartitionIndex{partition}})) time_.mark("compactions");
}

void GrowthRun::disturb() {
    const std::size_t node = random_.index(site_.size());
    const std::uint64_t duration_us = random_.magnitude(100'000, 2'000'000);
    switch (random_.below(4)) {
        case 0: return site_.isolate(node, duration_us);
        case 1: return site_.lose_messages(random_.between(10, 200), duration_us);
        case 2: return site_.node(node).pause(time_.clock.now_us() + duration_us);
        default: site_.end(node, random_.one_in(2)); site_.restart_later(node);
    }
}

}  // namespace

std::span<const GrowthBugName> growth_bugs() {
    static constexpr std::array<GrowthBugName, 1> kAll = {{{GrowthBug::forget_growth, "forget_growth"}}};
    return kAll;
}

MeshResult run_growth(std::uint64_t seed, GrowthBug bug, bool is_verbose) {
    return run_on_timeline(seed, is_verbose, [bug](Timeline& time) { GrowthRun(time, bug).run(); });
}

std::span<const std::string_view> growth_marks() {
    static constexpr auto kAll =
        std::to_array<std::string_view>({"topics that grow", "compactions", "tombstones that hide a value",
                                         "stray keys that are noticed", "power cuts"});
    return kAll;
}

}  // namespace sedge::sim
