#include "tests/sim/link/link_ledger.h"

#include <algorithm>

#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

std::uint64_t digest_of(const RecordView& record) {
    Fingerprint digest;
    digest.add(record.timestamp_ms);
    for (const auto& part : {record.key, record.value}) {
        digest.add(part ? 1U : 0U);
        digest.add(part.value_or(ByteView{}));
    }
    for (const RecordHeader& header : record.headers) {
        digest.add(as_bytes(header.name));
        digest.add(header.is_nil ? 1U : 0U);
        digest.add(header.value);
    }
    return digest.value();
}

std::string place_text(std::string_view mesh_id, std::string_view topic, PartitionIndex partition, Offset offset) {
    return std::string(mesh_id.substr(0, 4)) + "/" + std::string(topic) + "/" + std::to_string(partition.value) + "@" +
           std::to_string(offset.value);
}

// A purge may drop a batch in the turn that commits it.
ByteView stored_batch(const MeshDisk& disk, const PartitionId& partition, Offset offset) {
    for (const MeshLog* log : {&disk.log(partition), &disk.buried_log(partition)})
        if (const auto batch = log->find(offset.value); batch != log->end()) return batch->second.view();
    violated("no batch begins at the committed offset " + std::to_string(offset.value));
}

}  // namespace

void LinkLedger::observe(const std::string& mesh_id, MeshNode& node) {
    if (is_ignoring_) return;
    LogName name{mesh_id, {}};
    for (const auto& [topic_name, topic] : node.broker().catalogue().topics()) {
        if (topic_name.starts_with("__")) continue;
        for (const auto& partition : topic->partitions) {
            name.second = partition->id;
            Log& log = logs_[name];
            if (log.topic.empty()) log = {topic_name, topic->description.config.compacts};
            log.start = std::max(log.start, partition->start);
            log.appended = std::max(log.appended, partition->end);
            while (log.end < partition->high_watermark) {
                const ByteView batch = stored_batch(node.disk(), partition->id, log.end);
                const BatchHeader header = read_batch_header(batch).value();
                const BatchExtension extension = read_extension(header, batch).value();
                extension.step ? add_copy(name, log, header, batch, extension) : add_original(name, log, header, batch);
                log.end = header.end_offset();
                ++batches_;
            }
        }
    }
}

void LinkLedger::add_original(const LogName& name, Log& log, const BatchHeader& header, ByteView batch) {
    const std::pair transaction{header.producer_id, header.producer_epoch};
    if (header.marker != Marker::none) {
        for (const std::size_t index : std::exchange(log.transactions[transaction], {}))
            log.entries[index].fate = header.marker == Marker::commit ? Fate::committed : Fate::aborted;
        return time_.mark(header.marker == Marker::commit ? "commit markers" : "abort markers");
    }
    const Status status = for_each_record(batch, [&](Offset offset, const RecordView& record) {
        if (header.is_transactional) log.transactions[transaction].push_back(log.entries.size());
        log.entries.push_back({offset,
                               header.epoch,
                               digest_of(record),
                               std::string(as_text(record.key.value_or(ByteView{}))),
                               place_text(name.first, log.topic, name.second.partition, offset),
                               {name.first},
                               header.is_transactional ? Fate::open : Fate::committed});
        return true;
    });
    require(status.ok(), "a stored batch can be read");
}

void LinkLedger::add_copy(const LogName& name, Log& log, const BatchHeader& header, ByteView batch,
                          const BatchExtension& extension) {
    const CursorStep step = extension.step.value_or(CursorStep{});
    LogName source_name{std::string(step.mesh_id), {step.topic_id, step.partition}};
    // The cursor of a fork has an id of its own, with the topic's tag.
    for (const auto& [each, ignored] : logs_) {
        if (each.first == step.mesh_id && source_tag(each.second.topic, {}) == source_tag(step.topic_id, {}))
            source_name.second.topic = each.second.topic;
    }
    const std::string where = place_text(name.first, log.topic, name.second.partition, header.base_offset);
    const auto found = logs_.find(source_name);
    if (found == logs_.end() || step.partition != name.second.partition) violated(where + " has no source");
    const Log& source = found->second;
    Progress done = progress(source_name, name);
    const bool is_first = log.sources[source_name].empty();
    time_.note(where + " gets " + std::to_string(header.records) + " records up to " +
               place_text(step.mesh_id, step.topic, step.partition, step.to.next));

    std::uint64_t dropped = 0;
    const auto pass_to = [&](std::size_t end) {
        for (; done.entries < end; ++done.entries) {
            if (!needs_copy(source, done.entries, name.first) || has_copy_of(log, source.entries[done.entries]))
                continue;
            const Entry& entry = source.entries[done.entries];
            if (entry.offset >= source.start) violated(where + " passes over " + entry.origin);
            if (holding_.contains(source_name.first)) violated(entry.origin + " was dropped before it was sent");
            ++dropped;
        }
    };
    const Status status = for_each_record(batch, [&](Offset offset, const RecordView& record) {
        const BatchOrigin from = extension.origin.value_or(BatchOrigin{});
        const std::string origin =
            place_text(from.mesh_id, from.topic, from.partition, from.base_offset + (offset - header.base_offset));
        const auto first = source.entries.begin() + static_cast<std::ptrdiff_t>(done.entries);
        // A source that has lost a copied record gets it again, in a later epoch.
        const std::uint64_t digest = digest_of(record);
        auto entry = std::find_if(first, source.entries.end(), [&](const Entry& each) {
            return each.digest == digest && each.epoch == step.to.last_epoch;
        });
        // The repeats of one winner are equal but for their origins.
        const auto same = std::find_if(entry, source.entries.end(), [&](const Entry& each) {
            return each.digest == digest && each.epoch == step.to.last_epoch && each.origin == origin;
        });
        if (same != source.entries.end()) entry = same;
        if (entry == source.entries.end())
            entry = std::ranges::find(first, source.entries.end(), digest, &Entry::digest);
        if (entry == source.entries.end()) violated(where + " has " + origin + " twice, out of order, or changed");
        if (entry->meshes.contains(name.first)) violated(where + " has an echo of " + entry->origin);
        if (entry->origin != origin) violated(where + " calls " + entry->origin + " " + origin);
        if (entry->fate == Fate::open || entry->fate == Fate::aborted)
            violated(where + " has the uncommitted " + origin);
        pass_to(static_cast<std::size_t>(entry - source.entries.begin()));
        ++done.entries;
        Entry& copy =
            log.entries.emplace_back(Entry{offset, header.epoch, entry->digest, entry->key, origin, entry->meshes});
        copy.meshes.insert(name.first);
        time_.mark(copy.meshes.size() > 2 ? "records copied over two hops" : "records copied");
        return true;
    });
    require(status.ok(), "a copied batch can be read");
    // A gap may also lie behind the last record.
    for (std::size_t i = done.entries;
         i < source.entries.size() && source.entries[i].offset < std::min(step.to.next, source.start); ++i)
        pass_to(i + 1);

    const std::uint64_t reported = step.to.missed - done.missed;
    // A link begins at the start of the log, and cannot always know whether that has moved since it was created.
    if (reported < dropped && !is_first)
        violated(where + " does not report that " + std::to_string(dropped) + " records were dropped");
    if (reported > source.start.value - std::min(source.start, step.from.next).value)
        violated(where + " reports a false gap");
    if (reported != 0) time_.mark("gaps");
    if (header.records == 0) time_.mark("empty copies");
    if (header.records != 0 && header.records < header.count) time_.mark("sparse copies");
    log.sources[source_name].push_back({header.base_offset, done.entries, step.to.missed});
}

bool LinkLedger::needs_copy(const Log& source, std::size_t index, const std::string& target_mesh) {
    const Entry& entry = source.entries[index];
    if (entry.fate == Fate::aborted || entry.fate == Fate::lost || entry.meshes.contains(target_mesh)) return false;
    const auto supersedes = [&](const Entry& later) { return later.key == entry.key && later.fate == Fate::committed; };
    return !source.is_compacted || std::none_of(source.entries.begin() + static_cast<std::ptrdiff_t>(index + 1),
                                                source.entries.end(), supersedes);
}

// It may have come through a topic in the middle that was deleted since.
bool LinkLedger::has_copy_of(const Log& target, const Entry& entry) {
    return std::ranges::any_of(target.entries, [&](const Entry& each) {
        return each.digest == entry.digest && each.origin == entry.origin && each.fate != Fate::lost;
    });
}

void LinkLedger::on_rollback(const std::string& mesh_id, MeshNode& node) {
    for (auto& [name, log] : logs_) {
        if (name.first != mesh_id) continue;
        const MeshLog& stored = node.disk().log(name.second);
        const Offset end = stored.empty() ? Offset{} : read_batch_header(stored.rbegin()->second.view())->end_offset();
        if (end < log.end) time_.mark("logs that lose their end");
        log.end = std::min(log.end, end);
        for (Entry& entry : log.entries)
            if (entry.offset >= end) entry.fate = Fate::lost;
        for (auto& [source, steps] : log.sources)
            std::erase_if(steps, [&](const Progress& each) { return each.at >= end; });
    }
}

LinkLedger::Progress LinkLedger::progress(const LogName& source, const LogName& target) const {
    const auto log = logs_.find(target);
    if (log == logs_.end()) return {};
    const auto steps = log->second.sources.find(source);
    return steps == log->second.sources.end() || steps->second.empty() ? Progress{} : steps->second.back();
}

std::string LinkLedger::lacking(const LogName& source, const LogName& target) const {
    const Log& log = logs_.at(source);
    const Progress done = progress(source, target);
    for (std::size_t i = done.entries; i < log.entries.size(); ++i) {
        const bool was_before_link =
            done.entries == 0 && log.entries[i].offset < log.start && !holding_.contains(source.first);
        const bool has_arrived = logs_.contains(target) && has_copy_of(logs_.at(target), log.entries[i]);
        if (!was_before_link && !has_arrived && needs_copy(log, i, target.first))
            return target.first.substr(0, 4) + " lacks " + log.entries[i].origin + ", or a report of its loss";
    }
    return {};
}

std::uint64_t LinkLedger::missed(const LogName& source, const LogName& target) const {
    return progress(source, target).missed;
}

std::uint64_t LinkLedger::offsets(const std::string& mesh_id, const std::string& topic) const {
    std::uint64_t count = 0;
    for (const auto& [name, log] : logs_) count += name.first == mesh_id && log.topic == topic ? log.appended.value : 0;
    return count;
}

std::uint64_t LinkLedger::records(const std::string& mesh_id, const std::string& topic) const {
    std::uint64_t count = 0;
    for (const auto& [name, log] : logs_) count += name.first == mesh_id && log.topic == topic ? log.entries.size() : 0;
    return count;
}

}  // namespace sedge::sim
