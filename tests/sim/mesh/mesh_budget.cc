#include "tests/sim/mesh/mesh_budget.h"

#include <algorithm>

#include "node/core/log/compacted/compacted_copies.h"
#include "node/core/log/replica_log.h"
#include "schema/record_batch.h"
#include "tests/sim/mesh/mesh_checks.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr Offset kFarBeyondEnd{1ULL << 40};

Offset end_of_log(const MeshLog& log) {
    return log.empty() ? Offset{} : read_batch_header(log.rbegin()->second.view())->end_offset();
}

// Those that a pass could remove now. A damaged log is not compacted, so all of it counts as live.
std::size_t dirty_batches(const node::Catalogue& catalogue, const MeshDisk& disk) {
    std::size_t batches = 0;
    for (const auto& [name, topic] : catalogue.topics()) {
        if (!topic->description.config.compacts) continue;
        for (const auto& partition : topic->partitions) {
            if (disk.is_damaged(partition->id) || (partition->log != nullptr && partition->log->is_damaged)) continue;
            const Offset from = std::max(partition->start, node::rewritten_to(*partition));
            const MeshLog& log = disk.log(partition->id);
            for (auto at = log.lower_bound(from.value); at != log.end() && at->first < partition->stable_end().value;
                 ++at)
                ++batches;
        }
    }
    return batches;
}

}  // namespace

void StartLedger::allow(const PartitionId& partition, Offset start) {
    allowed_[partition] = std::max(allowed_[partition], start);
}

void StartLedger::check(const PartitionId& partition, Offset start) const {
    const auto allowed = allowed_.find(partition);
    if (allowed != allowed_.end() && start <= allowed->second) return;
    violated("records below offset " + std::to_string(start.value) + " of " + short_name(partition) +
             " are dropped, although no purge and no full disk calls for it");
}

// --- The journal's part ---

void DiskBudget::on_roll(const node::Catalogue& catalogue, const MeshDisk& disk) {
    Segment& segment = sealed_.emplace_back();
    for (const auto& [name, topic] : catalogue.topics()) {
        auto& prefixes = name == kGroupsTopic ? segment.internal : segment.records;
        for (const auto& partition : topic->partitions) {
            prefixes.push_back({partition->id, end_of_log(disk.log(partition->id))});
        }
    }
}

node::JournalRoom DiskBudget::limit(node::JournalRoom room, const node::Catalogue& catalogue, const MeshDisk& disk) {
    for (Segment& segment : sealed_) {
        for (node::LogPrefix& each : segment.records) {
            each.below = std::min(each.below, end_of_log(disk.log(each.partition)));
        }
        // The few uncommitted records keep no segment, because the cleaner packs them.
        std::erase_if(segment.records, [&](const node::LogPrefix& each) {
            const MeshLog& log = disk.log(each.partition);
            const node::Topic* topic = catalogue.find(each.partition.topic);
            if (log.empty() || topic == nullptr) return true;
            const Offset end = std::min(each.below, topic->partitions[each.partition.partition.value]->high_watermark);
            return end.value <= std::max(log.begin()->first, disk.stored_start(each.partition));
        });
    }
    std::erase_if(sealed_, [](const Segment& segment) { return segment.records.empty(); });
    if (!is_reached()) return room;
    std::vector<node::LogPrefix> oldest = sealed_.front().records;
    for (const node::LogPrefix& each : oldest) ledger_.allow(each.partition, each.below);
    if (names_too_much_) oldest = sealed_.back().records;
    oldest.insert(oldest.end(), sealed_.front().internal.begin(), sealed_.front().internal.end());
    if (!oldest_ || *oldest_ != oldest) oldest_ = std::make_shared<std::vector<node::LogPrefix>>(std::move(oldest));
    return {room.next_segment_ready, true, room.next_segment_ready, true, oldest_};
}

void TableBudget::on_start() {
    open_ = Segment::small;
    unswitched_copy_.reset();
}

void TableBudget::on_write(const node::JournalWrite& write, const node::Catalogue& catalogue) {
    if (write.roll) open_ = next_;
    for (const node::JournalEntry& entry : write.entries) {
        const bool is_copy = entry.type == node::EntryType::batch && catalogue.find(entry.partition.topic) == nullptr;
        if (is_copy && is_in_last_segment()) unswitched_copy_ = entry.partition.topic;
    }
}

void TableBudget::on_release(const node::ReleaseRecords& release) {
    if (release.partition.topic == unswitched_copy_) unswitched_copy_.reset();
}

node::JournalRoom TableBudget::limit(node::JournalRoom room, const node::Catalogue& catalogue, const MeshDisk& disk) {
    is_full_ = dirty_batches(catalogue, disk) > most_dirty_;
    next_ = Segment::ordinary;
    // A disk that another program has filled reports by itself.
    if (!is_full_ || room.disk_full) return room;
    // As much as compaction must leave of a last segment. Less would not hold the bound for a checkpoint.
    constexpr std::uint64_t kSmallBytes = kSegmentBytes / 4 * 3;
    const bool has_large = open_ != Segment::large && !unswitched_copy_ && !has_no_large_segment_;
    next_ = has_large ? Segment::large : Segment::small;
    return {true, true, true, true, nullptr, has_large ? 0 : kSmallBytes, open_ == Segment::ordinary};
}

// --- The operator ---

void MeshPurger::ask(std::uint64_t now_us) {
    const auto target = winding_down ? std::nullopt : hooks_.choose(random_);
    if (!target) return again_in(now_us, 200'000);
    target_ = *target;
    node_ = target_.node;
    const node::Broker::PartitionView& view = target_.view;
    before_ = random_.one_in(10) ? kFarBeyondEnd : Offset{random_.between(view.start.value, view.high_watermark.value)};
    if (before_ != kFarBeyondEnd) ledger_.allow(view.id, before_);
    send(now_us, PurgeRequest{view.topic, view.id.partition, before_});
}

void MeshPurger::on_response(std::uint64_t now_us, const Response& response) {
    again_in(now_us, random_.magnitude(20'000, 1'000'000));
    if (const auto* error = std::get_if<ErrorResponse>(&response.body)) {
        // A new leader may know less of what is committed than the one that was asked.
        if (error->status.code == ErrorCode::offset_out_of_range) return world_.mark("purges beyond the end refused");
        if (!is_passing(error->status.code)) violated("a purge fails: " + error->status.message);
        return;
    }
    const Offset start = std::get<ListOffsetsResponse>(response.body).offset;
    require(before_ != kFarBeyondEnd, "a purge beyond the end is acknowledged");
    require(start >= before_, "a purge is acknowledged with a lower start than it asked for");
    hooks_.on_purged(target_, start);
}

// --- The world ---

void MeshChecks::make_budgets() {
    if (world_.scenario.has_compaction) {
        for (const auto& each : world_.nodes)
            each->tables.emplace(world_.random.between(2, 30), world_.options.bug == MeshBug::starve_compaction);
        return;
    }
    world_.starts = std::make_unique<StartLedger>();
    for (const auto& each : world_.nodes) {
        if (world_.random.one_in(4)) continue;
        each->budget.emplace(world_.random.between(1, 4), *world_.starts,
                             world_.options.bug == MeshBug::drop_newer_records);
    }
    const auto choose = [this](Random& random) -> std::optional<MeshPurger::Target> {
        const std::size_t index = random.index(world_.nodes.size());
        if (!world_.nodes[index]->running()) return std::nullopt;
        auto views = world_.nodes[index]->broker().partitions();
        std::erase_if(views, [](const auto& view) {
            return view.topic == kGroupsTopic || !(view.leads || (view.is_kept && view.log == 0));
        });
        if (views.empty()) return std::nullopt;
        return MeshPurger::Target{index, views[random.index(views.size())]};
    };
    const auto on_purged = [this](const MeshPurger::Target& target, Offset start) { check_purge(target, start); };
    world_.clients.push_back(std::make_unique<MeshPurger>(world_.random.fork(), world_.client_world, *world_.starts,
                                                          MeshPurger::Hooks{choose, on_purged}));
}

// Checks the logs that were in the ISR both before the request and after the response.
void MeshChecks::check_purge(const MeshPurger::Target& target, Offset start) {
    const MeshNode& leader = *world_.nodes[target.node];
    if (!leader.running()) return;
    const auto views = leader.broker().partitions();
    const auto now = std::ranges::find(views, target.view.id, &node::Broker::PartitionView::id);
    if (now == views.end() || now->epoch != target.view.epoch || now->log != target.view.log) return;
    world_.mark("purges acknowledged");
    for (const auto& each : world_.nodes) {
        const std::pair replica(each->id(), each->disk().log_id(now->id));
        const bool is_in_sync =
            std::ranges::count(target.view.isr, replica) > 0 && std::ranges::count(now->isr, replica) > 0;
        if (!is_in_sync && each.get() != &leader) continue;
        if (each->disk().stored_start(now->id) < start.value) {
            violated("a purge of " + short_name(now->id) + " is acknowledged, and not stored on " + each->name());
        }
    }
}

void MeshChecks::check_log_start(std::size_t index, const node::JournalEntry& entry) {
    if (entry.type != node::EntryType::log_start) return;
    if (world_.known_topics.name_of(entry.partition.topic) == kGroupsTopic) return;
    world_.starts->check(entry.partition, entry.base_offset);
    const auto& budget = world_.node_at(index).budget;
    if (budget && budget->is_reached()) world_.mark("starts moved at the budget");
    const MeshLog& log = world_.node_at(index).disk().log(entry.partition);
    if (log.empty() && entry.base_offset > Offset{}) world_.mark("new logs that begin inside a batch");
}

}  // namespace sedge::sim
