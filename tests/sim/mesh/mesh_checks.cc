// What must hold of a simulated mesh: at every step, and once it has been left in peace.
#include <algorithm>

#include "node/core/groups/group_records.h"
#include "schema/record_batch.h"
#include "tests/sim/mesh/compaction/mesh_records.h"
#include "tests/sim/mesh/mesh_checks.h"
#include "tests/sim/mesh/mesh_scaling.h"
#include "tests/sim/mesh/mesh_users.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

using node::EntryType;

// --- At every step ---

void MeshChecks::on_written(std::size_t index, const node::JournalEntry& entry) {
    world_.known_topics.on_written(entry);
    if (world_.users) world_.users->on_written(entry);
    if (entry.type == EntryType::batch) world_.retention.on_batch(world_.clock.now_ms(), entry);
    if (entry.type != EntryType::log_start) return;
    world_.last_per_partition_us = world_.clock.now_us();  // retention wakes a quiet partition, and its next heartbeat reports the start
    const std::string& name = world_.known_topics.name_of(entry.partition.topic);
    if (name == kGroupsTopic) return world_.mark("snapshots of groups");
    const auto topic = std::ranges::find_if(world_.topics, [&](const MeshTopic& each) { return each.name == name; });
    if (!topic->expires()) violated("records of " + name + ", which keeps them, expire");
    if (!world_.starts) check_retention(world_.node_at(index), *topic, entry);
    world_.mark("records expired");
    world_.history.expired(entry.partition, entry.base_offset.value);
}

void MeshChecks::check_retention(const MeshNode& node, const MeshTopic& topic, const node::JournalEntry& entry) {
    node::Now now = world_.clock.now();
    now.wall_ms = static_cast<std::uint64_t>(static_cast<std::int64_t>(now.wall_ms) + node.clock_ahead_ms);
    world_.retention.check_start(now, topic, entry.partition, entry.base_offset, node.disk().log(entry.partition), node.bytes_being_written(entry.partition));
}

void MeshChecks::on_stored(std::size_t index, const node::JournalEntry& entry) {
    world_.ledger.on_stored(index, entry);
    scaling_.check_switches();
    scaling_.check_retirements();
    if (world_.users && entry.type == EntryType::acceptor_record) world_.users->check_keys();
    if (index == world_.nodes.size()) return;  // a copy, which is to do nothing
    world_.known_topics.on_stored(world_.nodes[index]->name(), world_.nodes[index]->id(), entry);
    if (entry.type == EntryType::topic_deleted) world_.mark(world_.clock.now_us() < world_.split_until_us ? "topics deleted while split" : "topics deleted");
    observe_forgetting(entry);
    if (entry.type == EntryType::log_made) world_.mark("logs made");
    if (entry.type == EntryType::records_lost) {
        const auto lost = read_batch_header(entry.payload.view());
        const bool is_first = !world_.history.is_given_up(entry.partition, lost->base_offset.value);
        world_.mark(is_first ? "records given up" : "records given up by others, too");
        if (is_first) world_.committed.given_up(entry.partition, entry.payload.view());
        if (is_first) world_.history.given_up(entry.partition, lost->base_offset.value, lost->end_offset().value);
    }
    if (entry.type != EntryType::acceptor_fence) return;
    const node::RegisterValue* chosen = world_.ledger.chosen(std::string(node::kVotersKey));
    const auto voters = chosen == nullptr ? std::nullopt : node::decode_voter_set(*chosen);
    if (!voters || voters->number <= std::exchange(world_.voters_number, std::max(world_.voters_number, voters->number))) return;
    world_.mark(world_.cut.empty() ? "voters changed" : "voters changed while links were cut");
    if (world_.options.verbose) world_.note("--- " + voters_text());
}

// Who votes, by the nodes where their memories are.
std::string MeshChecks::voters_text() const {
    const node::RegisterValue* chosen = world_.ledger.chosen(std::string(node::kVotersKey));
    const auto voters = chosen == nullptr ? std::nullopt : node::decode_voter_set(*chosen);
    if (!voters) return "nobody votes";
    std::string out = "voters " + std::to_string(voters->number) + ":";
    const auto add = [&](const std::vector<node::AcceptorId>& memories) {
        for (const node::AcceptorId memory : memories) {
            std::string name = " somebody who is gone";
            for (std::size_t i = 0; i < world_.nodes.size(); ++i)
                if (world_.ledger.memory_of(i) == memory) name = " " + world_.nodes[i]->name();
            out += name;
        }
    };
    add(voters->voters);
    if (voters->changing()) out += ", next";
    add(voters->next);
    return out;
}

void MeshChecks::check_leaders(MeshNode& node) {
    if (!node.running()) return;
    node.broker().partitions(views_);
    for (const auto& view : views_) {
        require(view.start <= view.high_watermark && view.high_watermark <= view.end, "a high watermark lies outside its log");
        if (world_.options.verbose) note_change(node, view);
        // A copied disk may have what its original then loses with the power: nobody is shown it, where there is one replica.
        const bool is_copied = world_.twin && &node == world_.twin.get() && view.log == 0;
        if (view.is_kept && !is_copied && !world_.known_topics.is_deleted(view.id.topic) && !world_.compaction.watches(view.topic)) world_.committed.check(node, view);
        if (!view.leads) continue;
        const std::pair self{node.id(), node.nonce()};
        const auto [at, is_new] = leaders_.emplace(std::pair{view.id, view.epoch.value}, self);
        if (is_new || at->second == self) continue;
        violated("two leaders in epoch " + std::to_string(view.epoch.value) + " of " + view.topic + "/" + std::to_string(view.id.partition.value) +
                 ": nodes " + std::to_string(at->second.first) + " and " + std::to_string(self.first));
    }
    if (!world_.ledger.wrong().empty()) violated(world_.ledger.wrong());
}

// Every node knows the first one, so the level cannot rise before that one is upgraded, replaced or removed.
void MeshChecks::check_feature_level(std::string_view what) const {
    if (world_.retirements.revision != 0) return;  // its removal may have begun
    if (world_.nodes[0]->id() == 1 && world_.nodes[0]->feature_level == node::kOldestFeatureLevel) violated(std::string(what) + " while a node has an older feature level");
}

// Who leads and follows, as it changes.
void MeshChecks::note_change(const MeshNode& node, const node::Broker::PartitionView& view) {
    if (!view.is_kept) return;
    std::string text = std::string(view.leads ? "leads" : "follows") + " epoch " + std::to_string(view.epoch.value) + " log " + std::to_string(view.log % 1000) + " isr";
    for (const auto& [id, log] : view.isr) text += " " + std::to_string(id) + ":" + std::to_string(log % 1000);
    const std::string key = node.name() + " " + view.topic + " " + short_name(view.id);
    std::string& before = shown_[key];
    if (before == text) return;
    before = text;
    world_.note(key + " " + text + "; hw " + std::to_string(view.high_watermark.value) + " end " + std::to_string(view.end.value));
}

// A leader that another one has replaced must not acknowledge what that one does not have. Called when the answer leaves the node.
void MeshChecks::check_promise(const MeshNode& node, const MeshClient& client, const Buffer& answer) {
    const auto place = client.promised_by(answer);
    if (!place) return;
    std::optional<PartitionId> partition;
    Epoch epoch;
    for (const auto& view : node.broker().partitions())
        if (view.topic == place->first && view.id.partition.value == place->second && view.leads) partition = view.id, epoch = view.epoch;
    if (!partition) return;  // it hands on what another one said
    world_.mark("promises of leaders checked");
    for (const auto& other : world_.nodes) {
        if (!other->running()) continue;
        for (const auto& view : other->broker().partitions())
            if (view.id == *partition && view.leads && view.epoch > epoch)
                violated(node.name() + " acknowledges with acks=leader in epoch " + std::to_string(epoch.value) + " of " + place->first + "/" +
                         std::to_string(place->second) + ", and " + other->name() + " leads epoch " + std::to_string(view.epoch.value));
    }
}

// --- Which topic a client has met ---

namespace {

bool holds(const MeshLog& log, std::uint64_t offset, const std::string& value) {
    auto at = log.upper_bound(offset);
    if (at == log.begin()) return false;
    bool found = false;
    (void)for_each_record((--at)->second.view(), [&](Offset each, const RecordView& record) {
        found = each.value == offset && label_of(record) == value;
        return each.value < offset;
    });
    return found;
}

}  // namespace

std::optional<TopicId> MeshChecks::topic_of(const std::string& topic, std::uint32_t partition, std::uint64_t offset, const std::string& value) const {
    const auto& made = world_.known_topics.made(topic);
    if (made.size() == 1) return made.front();
    for (const TopicId& id : made) {
        const PartitionId place{id, PartitionIndex{partition}};
        for (const auto& node : world_.nodes)
            if (holds(node->disk().log(place), offset, value) || holds(node->disk().buried_log(place), offset, value)) return id;
        if (world_.twin && holds(world_.twin->disk().log(place), offset, value)) return id;
    }
    return std::nullopt;
}

std::map<TopicId, Epoch> MeshChecks::leading_epochs(const std::string& topic, std::uint32_t partition) const {
    std::map<TopicId, Epoch> oldest;
    for (const auto& node : world_.nodes) {
        if (!node->running()) continue;
        for (const auto& view : node->broker().partitions()) {
            if (view.topic != topic || view.id.partition.value != partition || !view.leads) continue;
            const auto [at, is_new] = oldest.emplace(view.id.topic, view.epoch);
            at->second = std::min(at->second, view.epoch);
        }
    }
    return oldest;
}

// --- In the end ---

bool MeshChecks::is_healthy(std::string& why) {
    if (!world_.stopping.empty()) return why = "a node is stopping", false;
    for (const auto& client : world_.clients)
        if (!client->is_idle()) return why = client->name() + " waits", false;
    for (const auto& node : world_.nodes) {
        if (!node->running()) return why = node->name() + " does not run", false;
        if (node->tables && node->tables->is_full()) return why = node->name() + " stays full although its live records fit", false;
        for (const auto& view : node->broker().partitions()) {
            if (world_.known_topics.id_of(view.topic) != view.id.topic) return why = node->name() + " still has a topic " + view.topic + " that is gone", false;
            // The current copy, and one that is being written or released. A slow disk has both of these for a moment.
            if (node->disk().copies_of(view.id) > 2) return why = "dead copies of " + short_name(view.id) + " stay on " + node->name(), false;
        }
    }
    for (const MeshTopic& topic : world_.topics)
        if (topic.stays && !is_healthy(topic, why)) return false;
    if (world_.placement.description(std::string(kGroupsTopic)) && !is_healthy({.name = std::string(kGroupsTopic)}, why)) return false;
    // What a client asked for and did not wait for may still be done.
    for (const auto& node : world_.nodes)
        for (const auto& metric : node->broker().metrics())
            if ((metric.name == "sedge_register_changes" || metric.name == "sedge_moving_partitions") && metric.value > 0)
                return why = node->name() + " has " + metric.name, false;
    if (world_.twin) return why = "two processes live as " + world_.twin->name(), false;
    return scaling_.has_only_members(why) && has_its_voters(why) && streams_deliver(why) && (!world_.users || user_checks_.knows_its_users(why));
}

bool MeshChecks::is_healthy(const MeshTopic& topic, std::string& why) const {
    std::map<std::uint32_t, std::size_t> led;
    std::map<std::uint32_t, std::uint64_t> ends;
    why = "topic " + topic.name;
    const auto agreed = world_.placement.description(topic.name);
    if (!agreed) return why += " does not exist", false;
    for (const auto& node : world_.nodes) {
        const auto views = node->broker().partitions();
        if (std::cmp_not_equal(std::ranges::count_if(views, [&](const auto& view) { return view.topic == topic.name; }), agreed->partitions))
            return why += " is not known to " + node->name(), false;
        for (const auto& view : views) {
            if (view.topic != topic.name) continue;
            const PartitionIndex index = view.id.partition;
            if (node::is_moving(*agreed, index)) return why += "/" + std::to_string(index.value) + " still moves", false;
            if (view.placement != node::placement_version(*agreed, index)) return why += " has an old placement on " + node->name(), false;
            if (view.leads) ++led[index.value];
            if (view.leads && view.isr.size() != node::replicas_of(*agreed, index).size()) return why += " has replicas out of sync", false;
            if (!view.is_kept && !node->disk().log(view.id).empty()) return why += " takes room on " + node->name() + ", which it has left", false;
            if (!view.is_kept && node->disk().copies_of(view.id) > 0) return why += " has a copy on " + node->name() + ", which it has left", false;
            if (!view.is_kept) continue;
            if (node->disk().is_damaged(view.id)) return why += " stays damaged on " + node->name(), false;
            const auto [at, is_new] = ends.emplace(view.id.partition.value, view.end.value);
            if (at->second != view.end.value) return why += " has replicas with other ends", false;
            if (view.high_watermark != view.end) return why += " has uncommitted records", false;
        }
    }
    for (std::uint32_t partition = 0; partition < agreed->partitions; ++partition)
        if (node::has_register(*agreed, PartitionIndex{partition}) && led[partition] != 1) return why += "/" + std::to_string(partition) + " has " + std::to_string(led[partition]) + " leaders", false;
    return true;
}

// As many as the node wants that sees to it, and none whose memory is lost.
bool MeshChecks::has_its_voters(std::string& why) const {
    const node::RegisterValue* chosen = world_.ledger.chosen(std::string(node::kVotersKey));
    const auto voters = chosen == nullptr ? std::nullopt : node::decode_voter_set(*chosen);
    if (!voters || voters->changing()) return why = "the voters are changing", false;
    std::set<node::AcceptorId> memories;
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) memories.insert(world_.ledger.memory_of(i));
    for (const node::AcceptorId each : voters->voters)
        if (!memories.contains(each)) return why = "a voter is gone for good and keeps its vote", false;
    const auto lowest = std::min_element(world_.nodes.begin(), world_.nodes.end(), [](const auto& a, const auto& b) { return a->id() < b->id(); });
    const std::size_t wanted = node::voters_for(world_.nodes.size(), (*lowest)->wanted_voters());
    if (voters->voters.size() != wanted) return why = std::to_string(voters->voters.size()) + " vote, not " + std::to_string(wanted), false;
    return true;
}

namespace {

// From the offset on.
bool same_bytes(const MeshLog& a, const MeshLog& b, std::uint64_t from) {
    return std::equal(a.lower_bound(from), a.end(), b.lower_bound(from), b.end(), [](const auto& x, const auto& y) {
        return x.first == y.first && MeshCommitted::is_same_batch(x.second.view(), y.second.view());
    });
}

}  // namespace

void MeshChecks::check_end() {
    for (const MeshTopic& topic : world_.topics) {
        if (!topic.stays) continue;
        const TopicId id = world_.known_topics.id_of(topic.name).value();
        for (std::uint32_t partition = 0; partition < topic.partitions; ++partition) {
            const PartitionId place{id, PartitionIndex{partition}};
            std::vector<const MeshLog*> logs;
            std::uint64_t start = 0;  // of whoever heard most of retention
            for (const auto& node : world_.nodes)
                for (const auto& view : node->broker().partitions())
                    if (view.id == place && view.is_kept) logs.push_back(&node->disk().log(place)), start = std::max(start, view.start.value);
            const std::size_t replicas = node::replicas_of(*world_.placement.description(topic.name), place.partition).size();
            require(logs.size() == replicas, "a partition is not kept by as many nodes as it has replicas");
            if (topic.compacts) {
                for (const auto& node : world_.nodes)
                    if (node::keeps(*world_.placement.description(topic.name), place.partition, node->name())) world_.compaction.check_end(*node, place);
                logs = {&world_.compaction.originals(place)};
            }
            world_.history.check_log(place, *logs.front(), leading_epochs(topic.name, partition)[id], topic.compacts);
            for (const MeshLog* log : logs) require(same_bytes(*log, *logs.front(), start), "replicas differ");
        }
    }
}

std::string MeshChecks::view_of_all() {
    std::string out = "\n    " + voters_text();
    for (const node::Retirement& each : world_.retirements.retiring) out += "; " + each.name + " retires, stage " + std::to_string(static_cast<int>(each.stage));
    for (const auto& node : world_.nodes) {
        out += "\n    " + node->name() + (node->running() ? "" : " (down)");
        if (!node->running()) continue;
        for (const auto& view : node->broker().partitions()) {
            out += " | " + view.topic + " " + short_name(view.id) + (view.leads ? " LEADS" : "") + " placement " + std::to_string(view.placement) + " epoch " + std::to_string(view.epoch.value) + " hw " +
                   std::to_string(view.high_watermark.value) + " end " + std::to_string(view.end.value) + " isr";
            for (const auto& [id, log] : view.isr) out += " " + std::to_string(id);
        }
        for (const auto& metric : node->broker().metrics())
            if (metric.name.starts_with("sedge_register") || metric.name.starts_with("sedge_voter") || metric.name.starts_with("sedge_older")) out += " " + metric.name + "=" + std::to_string(static_cast<std::uint64_t>(metric.value));
    }
    return out;
}

}  // namespace sedge::sim
