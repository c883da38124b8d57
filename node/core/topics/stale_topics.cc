#include "node/core/topics/stale_topics.h"

#include <algorithm>
#include <utility>

#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kStaleStepMs = 100;
constexpr std::uint64_t kRetryCopyMs = 2'000;
constexpr std::uint64_t kWaitForGossipMs = 5'000;
constexpr std::size_t kMaxConfirming = 32;

// True if the topic can go on with this value. A topic never loses partitions, and its placement never goes back.
bool continues_topic(const RegisterValue& value, const Topic& topic) {
    const auto agreed = decode_topic_register(value);
    if (!agreed || agreed->topic.id != topic.description.id) return false;
    return agreed->deleted || (agreed->topic.partitions >= topic.description.partitions &&
                               agreed->topic.placement.version >= topic.description.placement.version);
}

}  // namespace

StaleTopics::StaleTopics(const BrokerOptions& options, const Lifecycle& lifecycle, Catalogue& catalogue,
                         Cluster& cluster, DiskReads& reads, const WriteQueue& writes, TopicApplier& applier,
                         std::vector<Remark>& remarks)
    : options_(options),
      lifecycle_(lifecycle),
      catalogue_(catalogue),
      cluster_(cluster),
      reads_(reads),
      writes_(writes),
      applier_(applier),
      remarks_(remarks) {}

void StaleTopics::start(Now now, bool is_damaged) {
    is_damaged_ = is_damaged;
    on_voters(now);
}

void StaleTopics::on_voters(Now now) {
    const Registers& registers = cluster_.registers();
    const bool is_new_generation = std::exchange(generation_, cluster_.generation()) != cluster_.generation();
    if (std::exchange(floor_, registers.voters().floor) == registers.voters().floor && !is_new_generation) return;
    gossip_until_ms_ = now.monotonic_ms + kWaitForGossipMs;
    for (const auto& [name, topic] : catalogue_.topics()) {
        const TopicId id = topic->description.id;
        if (registers.known(topic_key(name)) == nullptr) unconfirmed_.insert(id);
        if (is_new_generation && !is_stored_in_this_generation(*topic)) of_earlier_generation_.insert(id);
    }
}

bool StaleTopics::is_stored_in_this_generation(const Topic& topic) const {
    const Registers& registers = cluster_.registers();
    const auto stored = registers.memory().find(topic_key(topic.description.name));
    return stored != registers.memory().end() && stored->second.accepted.counter > registers.voters().forced_floor() &&
           continues_topic(stored->second.value, topic);
}

bool StaleTopics::may_apply(Now now, const RegisterValue& value) {
    if (of_earlier_generation_.empty() && ending_.empty()) return true;
    const auto agreed = decode_topic_register(value);
    Topic* topic = agreed ? catalogue_.find(agreed->topic.name) : nullptr;
    if (topic == nullptr) return true;
    if (!topic->is_ending && of_earlier_generation_.contains(topic->description.id)) {
        const auto is_dropped = [&](const auto& each) { return loses_records(*each, *topic, &agreed->topic); };
        if (!continues_topic(value, *topic)) {
            begin_ending(now, *topic);
        } else if (!agreed->deleted && std::ranges::any_of(topic->partitions, is_dropped)) {
            begin_ending(now, *topic, agreed->topic);
        } else {
            of_earlier_generation_.erase(topic->description.id);
        }
    }
    return !topic->is_ending;
}

void StaleTopics::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    next_step_ms_ = now.monotonic_ms + kStaleStepMs;
    if (lifecycle_.may_replicate()) confirm_some(now);
    for (; !ending_.empty() && !is_copying_; ending_.pop_front()) {
        Ending& ending = ending_.front();
        Topic* topic = catalogue_.find(ending.topic);
        if (topic != nullptr && (!set_aside(now, ending, *topic) || !remove(now, ending, *topic))) return;
    }
}

// --- Asking the voters ---

// A topic that is stored above the floor cannot be forgotten yet, and gossip usually brings its value.
void StaleTopics::confirm_some(Now now) {
    const Registers& registers = cluster_.registers();
    for (auto at = unconfirmed_.begin(); at != unconfirmed_.end() && confirming_ < kMaxConfirming;) {
        const Topic* topic = catalogue_.find(*at);
        const RegisterKey key = topic == nullptr ? RegisterKey() : topic_key(topic->description.name);
        const bool is_open = topic != nullptr && !topic->is_ending && registers.known(key) == nullptr;
        if (is_open && now.monotonic_ms < gossip_until_ms_ && registers.remembered(key) != nullptr) {
            ++at;
            continue;
        }
        if (is_open) confirm(now, *topic);
        at = unconfirmed_.erase(at);
    }
}

// If damage has hit the only voter, an empty register proves nothing. The topic is then registered again.
void StaleTopics::confirm(Now now, const Topic& topic) {
    const bool keeps = is_damaged_ && cluster_.registers().is_only_voter();
    auto change = [keeps, own = encode_topic_register({false, topic.description})](const RegisterValue& current) {
        return keeps && current.empty() ? std::optional(own) : std::nullopt;
    };
    const RegisterKey key = topic_key(topic.description.name);
    // The read overwrites a voter's copy, so the copy is judged now.
    const RegisterValue* stored = cluster_.registers().remembered(key);
    const bool is_above_floor = stored != nullptr && continues_topic(*stored, topic);
    ++confirming_;
    cluster_.change_register(
        now, key, std::move(change),
        [this, is_above_floor, floor = floor_, id = topic.description.id](Now later, const RegisterValue& value) {
            --confirming_;
            // Only lost votes can empty a register whose value is above the floor.
            if (!is_above_floor || floor != floor_) on_confirmed(later, id, value);
        });
}

void StaleTopics::on_confirmed(Now now, TopicId id, const RegisterValue& value) {
    Topic* topic = catalogue_.find(id);
    if (topic == nullptr || topic->is_ending || !value.empty()) return;
    if (cluster_.registers().known(topic_key(topic->description.name)) == nullptr) begin_ending(now, *topic);
}

// --- Ending a topic ---

void StaleTopics::begin_ending(Now now, Topic& topic, std::optional<TopicDescription> next) {
    topic.is_ending = true;
    const bool keeps_records = of_earlier_generation_.erase(topic.description.id) > 0;
    ending_.push_back({topic.description.id, now.monotonic_ms, keeps_records, std::move(next), 0});
    next_step_ms_ = now.monotonic_ms;
}

bool StaleTopics::loses_records(const Partition& partition, const Topic& topic, const TopicDescription* next) const {
    const PartitionIndex index = partition.id.partition;
    return partition.start < partition.end && keeps(topic.description, index, options_.node_name) &&
           (next == nullptr || !keeps(*next, index, options_.node_name));
}

bool StaleTopics::set_aside(Now now, Ending& ending, const Topic& topic) {
    if (!ending.keeps_records) return true;
    // The copy reads the disk, so the topic's last writes must have reached it.
    const std::uint64_t passed_ms = now.monotonic_ms - ending.since_ms;
    if (passed_ms < 2 * kStaleStepMs || writes_.is_stalled(now, passed_ms - kStaleStepMs)) return false;
    for (; ending.copied < topic.partitions.size(); ++ending.copied) {
        const Partition& partition = *topic.partitions[ending.copied];
        if (!loses_records(partition, topic, ending.next ? &*ending.next : nullptr)) continue;
        reads_.start(KeepAside{0, partition.id, topic.description.name, partition.start, partition.end, true}, *this);
        is_copying_ = true;
        return false;
    }
    return true;
}

void StaleTopics::on_read(Now now, std::uint64_t /*read_id*/, ReadResult& result) {
    is_copying_ = false;
    const bool has_failed = result.outcome == ReadResult::Outcome::failed;
    if (!has_failed) ++ending_.front().copied;
    next_step_ms_ = now.monotonic_ms + (has_failed ? kRetryCopyMs : 0);
}

// False if the disk has no capacity.
bool StaleTopics::remove(Now now, const Ending& ending, Topic& topic) {
    if (ending.next) {
        topic.is_ending = false;  // the postponed update drops the replicas
        return true;
    }
    const std::string name = topic.description.name;
    if (!applier_.remove_forgotten(now, topic)) return false;
    if (!ending.keeps_records) return true;
    remarks_.push_back(
        {"topic_set_aside", "the nodes that went on after a forced quorum do not have this node's topic '" + name +
                                "'; its records, if any, are in cut-off/ in the data directory"});
    return true;
}

}  // namespace sedge::node
