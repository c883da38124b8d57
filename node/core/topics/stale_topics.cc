#include "node/core/topics/stale_topics.h"

#include <algorithm>
#include <utility>

#include "node/core/log/topic/placement.h"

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

StaleTopics::StaleTopics(const CoreContext& context, Cluster& cluster, DiskReads& reads, const WriteQueue& writes,
                         TopicApplier& applier)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      cluster_(cluster),
      reads_(reads),
      writes_(writes),
      applier_(applier),
      remarks_(context.remarks) {}

void StaleTopics::on_start(const Startup& startup) {
    is_damaged_ = startup.journal_gaps != 0;
    on_voters(startup.now);
}

void StaleTopics::on_voters(Now now) {
    const Registers& registers = cluster_.registers();
    const bool is_new_generation = std::exchange(generation_, cluster_.generation()) != cluster_.generation();
    // The only voter takes part in each change of voters. One that has missed a change was restored from before it.
    const VoterSet& voters = registers.voters();
    const std::uint64_t lone_set = std::exchange(lone_set_, registers.is_only_voter() ? voters.number : 0);
    if (lone_set != 0 && lone_set_ == 0 && !voters.changing() && !is_new_generation) {
        for (const auto& [name, topic] : catalogue_.topics()) of_earlier_generation_.insert(topic->description.id);
    }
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

// True if this node takes itself for the only voter, and has not voted for this value.
bool StaleTopics::was_decided_elsewhere(const std::string& topic, const RegisterValue& value) const {
    if (!cluster_.registers().is_only_voter()) return false;
    const RegisterValue* own = cluster_.registers().remembered(topic_key(topic));
    return own != nullptr && *own != value;
}

bool StaleTopics::may_apply(Now now, const RegisterValue& value) {
    const auto agreed = decode_topic_register(value);
    Topic* topic = agreed ? catalogue_.find(agreed->topic.name) : nullptr;
    if (topic == nullptr) return true;
    const TopicId id = topic->description.id;
    if (std::ranges::count(ending_, id, &Ending::topic) > 0) return false;
    if (!topic->is_ending) std::erase_if(copied_, [id](const PartitionId& each) { return each.topic == id; });
    const bool is_of_earlier_generation =
        of_earlier_generation_.erase(id) > 0 || was_decided_elsewhere(agreed->topic.name, value);
    Ending ending{id, now.monotonic_ms, is_of_earlier_generation ? Kept::all_logs : Kept::sole_logs};
    if (continues_topic(value, *topic)) {
        ending.next = agreed->topic;
        const auto is_lost = [&](const auto& each) { return must_copy(ending, *topic, *each); };
        if (agreed->deleted || std::ranges::none_of(topic->partitions, is_lost)) return true;
    } else if (!is_of_earlier_generation) {
        return true;
    }
    begin_ending(*topic, std::move(ending));
    return false;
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
    if (cluster_.registers().known(topic_key(topic->description.name)) != nullptr) return;
    begin_ending(*topic, {id, now.monotonic_ms, of_earlier_generation_.erase(id) > 0 ? Kept::all_logs : Kept::nothing});
}

// --- Ending a topic ---

void StaleTopics::begin_ending(Topic& topic, Ending ending) {
    topic.is_ending = true;
    next_step_ms_ = ending.since_ms;
    ending_.push_back(std::move(ending));
}

// A first move has its node lead with the log before any node drops it. A node that is to drop a log with which it has
// not led was therefore restored from before that move, and may have accepted records since.
bool StaleTopics::must_copy(const Ending& ending, const Topic& topic, const Partition& partition) const {
    const PartitionIndex index = partition.id.partition;
    if (partition.start == partition.end || copied_.contains(partition.id)) return false;
    if (ending.kept == Kept::sole_logs && partition.is_replicated() && !partition.is_unconfirmed()) return false;
    return keeps(topic.description, index, options_.node_name) &&
           (!ending.next || !keeps(*ending.next, index, options_.node_name));
}

bool StaleTopics::set_aside(Now now, Ending& ending, const Topic& topic) {
    if (ending.kept == Kept::nothing) return true;
    // The copy reads the disk, so the topic's last writes must have reached it.
    const std::uint64_t passed_ms = now.monotonic_ms - ending.since_ms;
    if (passed_ms < 2 * kStaleStepMs || writes_.is_stalled(now, passed_ms - kStaleStepMs)) return false;
    for (; ending.copied < topic.partitions.size(); ++ending.copied) {
        const Partition& partition = *topic.partitions[ending.copied];
        if (!must_copy(ending, topic, partition)) continue;
        reads_.start(KeepAside{0, partition.id, topic.description.name, partition.start, partition.end, true}, *this);
        is_copying_ = true;
        return false;
    }
    return true;
}

void StaleTopics::on_read(Now now, std::uint64_t /*read_id*/, ReadResult& result) {
    is_copying_ = false;
    const bool has_failed = result.outcome == ReadResult::Outcome::failed;
    Ending& ending = ending_.front();
    if (!has_failed && ending.next) copied_.insert({ending.topic, PartitionIndex{ending.copied}});
    if (!has_failed) ++ending.copied;
    next_step_ms_ = now.monotonic_ms + (has_failed ? kRetryCopyMs : 0);
}

// False if the disk has no capacity.
bool StaleTopics::remove(Now now, const Ending& ending, Topic& topic) {
    if (ending.next) return true;  // the postponed update drops the replicas, and lets the topic take requests again
    const std::string name = topic.description.name;
    if (!applier_.remove_forgotten(now, topic)) return false;
    if (ending.kept == Kept::nothing) return true;
    remarks_.push_back({"topic_set_aside", "the nodes that went on without this one do not have this node's topic '" +
                                               name + "'; its records, if any, are in cut-off/ in the data directory"});
    return true;
}

}  // namespace sedge::node
