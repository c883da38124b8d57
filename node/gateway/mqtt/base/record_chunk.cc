#include "node/gateway/mqtt/base/record_chunk.h"

#include <algorithm>
#include <cassert>
#include <cstring>
#include <utility>

#include "node/gateway/session/read/fetching.h"
#include "schema/batch/batch_assembly.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/owner_hash.h"
#include "schema/topics/shipped_source.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint32_t kChunkFetchBytes = 256U << 10;
constexpr std::size_t kMaxChunkRecords = 16'384;
constexpr std::size_t kMaxChunkBytes = 2U << 20;
constexpr std::size_t kRecordsPerSearchStep = 8;
constexpr std::size_t kFreeSearchSteps = 4;

std::uint64_t hash_of_partition(RecordOrigin origin) {
    origin.offset = {};
    return owner_hash(sedge::to_string(origin));
}

}  // namespace

FetchRequest RecordChunk::request(std::string_view topic, PartitionIndex partition, std::uint32_t max_wait_ms) {
    return fetch_of(topic, partition, {}, kChunkFetchBytes, max_wait_ms);
}

RecordChunk::RecordChunk(FetchEvent& event, std::string_view needed_text)
    : begin_(event.from), end_(event.to), is_gap_(event.step == FetchEvent::Step::gap) {
    assert(event.to >= event.from);
    for (FetchedBatch& batch : event.batches) {
        if (is_full()) break;
        add_batch(batch.header, batch.bytes.view(), needed_text);
        memory_.push_back(std::move(batch.bytes));
    }
}

bool RecordChunk::is_full() const {
    return end_ > begin_ && (records_.size() >= kMaxChunkRecords || bytes_ >= kMaxChunkBytes);
}

// A client can store a batch whose body is malformed. Subscribers get the records before the flaw.
void RecordChunk::add_batch(const BatchHeader& header, ByteView batch, std::string_view needed_text) {
    Offset end = header.end_offset();
    last_epoch_ = std::max(last_epoch_, header.epoch);
    Buffer scratch;
    const auto body = batch_body(header, batch, scratch);
    bytes_ += batch.size() + scratch.size();
    if (!needed_text.empty() && body.ok() &&
        (body->empty() || memmem(body->data(), body->size(), needed_text.data(), needed_text.size()) == nullptr)) {
        left_out_ += header.records;
        end_ = std::max(end_, end);
        return;
    }
    const auto origins = read_origins(header, batch);
    const bool is_copy = origins && !origins->at(header.base_offset).mesh_id.starts_with(kShippedSourcePrefix);
    const Result<BatchExtension> extension =
        origins ? read_extension(header, batch) : Result<BatchExtension>(BatchExtension());
    const std::uint64_t owner = extension.ok() && extension->step ? extension->owner : 0;
    const std::uint64_t origin = is_copy ? hash_of_partition(origins->at(header.base_offset)) : 0;
    std::size_t view_bytes = 0;
    const auto add = [&](Offset offset, RecordView& record) {
        if (offset < end_) return true;
        if (records_.size() >= kMaxChunkRecords || view_bytes >= kMaxChunkBytes) {
            end = offset;
            return false;
        }
        view_bytes += sizeof(ChunkRecord) + sizeof(std::string_view) + record.headers.size() * sizeof(RecordHeader);
        records_.push_back({offset, header.epoch, MqttMessage(record), is_copy, owner, origin});
        records_.back().message.is_repeated = extension.ok() && extension->is_repeated;
        if (records_.back().message.is_late) records_.pop_back();
        return true;
    };
    if (body.ok() && !header.is_empty) (void)for_each_record_of(header, *body, add);
    if (!scratch.empty()) memory_.push_back(SharedBytes::take(std::move(scratch)));
    bytes_ += view_bytes;
    end_ = std::max(end_, end);
}

std::span<const ChunkRecord> RecordChunk::records_from(Offset offset) const {
    return {std::ranges::lower_bound(records_, offset, {}, &ChunkRecord::offset), records_.end()};
}

bool RecordChunk::find(std::string_view filter, Offset offset, std::vector<const ChunkRecord*>& found) const {
    if (filter == "#") return false;
    const auto topic_of = [](const ChunkRecord* record) { return record->message.topic; };
    if (by_topic_.size() != records_.size()) {
        by_topic_.reserve(records_.size());
        for (const ChunkRecord& each : records_) by_topic_.push_back(&each);
        std::ranges::sort(by_topic_, {}, topic_of);
    }
    auto each = has_wildcard(filter) ? by_topic_.begin() : std::ranges::lower_bound(by_topic_, filter, {}, topic_of);
    for (std::size_t steps = records_.size() / kRecordsPerSearchStep + kFreeSearchSteps; each != by_topic_.end();
         --steps) {
        if (steps == 0) return false;
        if (matches(filter, topic_of(*each))) {
            if ((*each)->offset >= offset) found.push_back(*each);
            ++each;
            continue;
        }
        const auto name = has_wildcard(filter) ? next_possible_match(filter, topic_of(*each)) : std::nullopt;
        if (!name) break;
        each = std::ranges::lower_bound(each, by_topic_.end(), std::string_view(*name), {}, topic_of);
    }
    return true;
}

}  // namespace sedge::gateway::mqtt
