#include "client/cli/backup/partition_restore.h"

#include <algorithm>
#include <thread>

#include "client/cli/backup/batches.h"
#include "client/cli/clocks.h"
#include "schema/site_uplink.h"
#include "schema/support/format.h"

namespace sedge::cli::backup {
namespace {

constexpr std::chrono::milliseconds kPauseForCommit{50};

Status foreign_record(Offset offset) {
    return {
        ErrorCode::topic_exists,
        formatted("offset {} in the mesh differs from the backup, so another client has written there", offset.value)};
}

// A device may have got a hub's command after the backup, and must not carry it out twice.
bool holds_commands(const Manifest& manifest, std::string_view topic) {
    return manifest.links && std::ranges::any_of(*manifest.links, [&](const SealedLink& each) {
               return is_uplink(each.link) && each.link.pull_as == topic;
           });
}

}  // namespace

PartitionRestore::PartitionRestore(MeshCalls& mesh, const Directory& directory, const Manifest& manifest,
                                   PartitionPlace place)
    : mesh_(mesh),
      directory_(directory),
      place_(place),
      address_{manifest.copies[place.copy].name, place.partition},
      copy_(manifest.copies[place.copy].partitions[place.partition.value]),
      holds_commands_(holds_commands(manifest, address_.topic)) {}

// --- What the mesh has ---

Result<Offset> PartitionRestore::locate() {
    auto end = mesh_.offset_of(address_, ListOffsetsRequest::At::end);
    if (!end.ok()) return end;
    // Records after the whole copy displace nothing.
    const Offset position = std::min(*end, copy_.end);
    if (Status status = check_record_before(position); !status.ok()) return status;
    return position;
}

Status PartitionRestore::check_record_before(Offset end) {
    if (end == Offset{}) return {};
    const Offset offset{end.value - 1};
    const Reply reply = mesh_.fetch_batch(address_, offset);
    const bool is_in_batch = offset >= copy_.start && copy_.gap_at(offset) == nullptr;
    const bool is_deleted = reply.status.code == ErrorCode::offset_out_of_range && next_offset_of(reply) >= end;
    if (is_deleted && (end <= copy_.start || end == copy_.end)) return {};
    if (is_deleted) return {ErrorCode::topic_exists, formatted("its offsets below {} are used up", end.value)};
    if (reply.status.code == ErrorCode::damaged && next_offset_of(reply) && !is_in_batch) return {};
    if (!reply.status.ok()) return reply.status;
    if (!is_in_batch) return foreign_record(offset);

    const auto theirs = batches_in(reply.frames);
    if (!theirs.ok()) return theirs.status();
    const auto ours = RecordReader(directory_, place_, copy_, offset).next();
    if (!ours.ok()) return ours.status();
    return !theirs->empty() && agree_at(theirs->front().bytes, *ours, offset) ? Status{} : foreign_record(offset);
}

// --- Appending ---

Status PartitionRestore::run(ParallelWork& work, std::size_t merged_bytes, std::uint32_t patience_ms) {
    std::uint64_t advanced_ms = monotonic_ms();
    for (;;) {
        const Offset before = position_;
        const auto located = locate();
        if (!located.ok()) return located.status();
        position_ = *located;
        // The log ends elsewhere after an attempt whose response was lost, or after another client's write. Once that
        // is committed, locate() tells which it was.
        Status status = append_rest(work, merged_bytes);
        if (status.code != ErrorCode::offset_out_of_range) return status;
        if (position_ > before) advanced_ms = monotonic_ms();
        if (monotonic_ms() >= advanced_ms + patience_ms) return status;
        std::this_thread::sleep_for(kPauseForCommit);
    }
}

Status PartitionRestore::append_rest(ParallelWork& work, std::size_t merged_bytes) {
    // An earlier run may have stopped between a skip and its purge.
    if (Status status = purge_below_start(); !status.ok()) return status;
    RecordReader reader(directory_, place_, copy_, position_);
    std::vector<Buffer> gathered;
    std::size_t gathered_bytes = 0;
    for (Offset gathered_end = position_;;) {
        if (work.is_cancelled()) return {ErrorCode::shutting_down, "the restore has stopped"};
        auto batch = reader.next();
        if (!batch.ok()) return batch.status();
        const bool is_done = batch->empty();
        const Offset base = is_done ? copy_.end : read_batch_header(*batch)->base_offset;
        if (is_done || base > gathered_end || gathered_bytes + batch->size() > merged_bytes) {
            if (Status status = append_merged(gathered, merged_bytes, work); !status.ok()) return status;
            if (Status status = skip_to(base); !status.ok() || is_done) return status;
            gathered_bytes = 0;
        }
        gathered_end = read_batch_header(*batch)->end_offset();
        gathered_bytes += batch->size();
        gathered.push_back(std::move(batch).value());
    }
}

// One request is under way at a time, so a round trip for each of a sensor's single records would take hours.
Status PartitionRestore::append_merged(std::vector<Buffer>& batches, std::size_t merged_bytes, ParallelWork& work) {
    std::vector<Buffer> sent = std::exchange(batches, {});
    std::uint64_t bytes = 0;
    for (const Buffer& batch : sent) bytes += batch.size();
    // The largest batches need not fit the segments of this mesh.
    const bool is_large = bytes > limits::kDefaultBatchBytes;
    if (sent.size() == 1 && !is_large && read_batch_header(sent.front())->base_offset == position_) {
        forget_producer(sent.front());
    } else {
        auto packed = repack(sent, position_, is_large ? limits::kDefaultBatchBytes : merged_bytes);
        if (!packed.ok()) return packed.status();
        sent = std::move(packed).value();
    }
    for (Buffer& batch : sent) {
        if (Status status = append(std::move(batch)); !status.ok()) return status;
    }
    work.add_done(bytes);
    return {};
}

Status PartitionRestore::append(Buffer batch) {
    const Offset end = read_batch_header(batch)->end_offset();
    if (holds_commands_) mark_as_repeated(batch);
    ProduceRequest request;
    request.topic = address_.topic;
    request.partition = address_.partition;
    request.at_offset = position_;
    const Reply reply = mesh_.call(address_, request, SharedBytes::take(std::move(batch)));
    if (!reply.status.ok()) return reply.status;
    if (std::get<ProduceResponse>(reply.body).offset != position_) return foreign_record(position_);
    position_ = end;
    return {};
}

Status PartitionRestore::skip_to(Offset to) {
    while (position_ < to) {
        const Offset next = std::min(to, position_ + UINT32_MAX);
        const Reply reply =
            mesh_.call(address_, SkipOffsetsRequest{address_.topic, address_.partition, position_, next});
        if (!reply.status.ok()) return reply.status;
        // The request also succeeds if another client has filled exactly these offsets.
        if (Status status = check_record_before(next); !status.ok()) return status;
        position_ = next;
        if (Status status = next <= copy_.start ? purge_below_start() : Status{}; !status.ok()) return status;
    }
    return {};
}

// Turns the skipped offsets before the first record into a log start above 0.
Status PartitionRestore::purge_below_start() {
    const Offset before = std::min(position_, copy_.start);
    if (before == Offset{}) return {};
    return mesh_.call(address_, PurgeRequest{address_.topic, address_.partition, before}).status;
}

}  // namespace sedge::cli::backup
