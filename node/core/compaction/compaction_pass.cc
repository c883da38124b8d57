#include "node/core/compaction/compaction_pass.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "schema/batch/batch_assembly.h"
#include "schema/keys/write_rank.h"
#include "schema/topics/shipped_source.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxPathMeshes = 4'096;

// The mesh_tag() of each mesh that the batch's records have been in.
std::vector<std::uint64_t> meshes_on_path(const SiftedBatch& batch) {
    if (batch.header.extension_bytes == 0) return {};
    const auto extension = read_extension(batch.header, batch.bytes.view());
    if (!extension.ok() || !extension->origin || !extension->step ||
        extension->origin->mesh_id.starts_with(kShippedSourcePrefix))
        return {};
    std::vector<std::uint64_t> meshes{mesh_tag(extension->origin->mesh_id), mesh_tag(extension->step->mesh_id)};
    for (const std::string_view each : extension->via) meshes.push_back(mesh_tag(each));
    return meshes;
}

}  // namespace

CompactionPass::CompactionPass(PassPlan plan)
    : plan_(std::move(plan)),
      keys_(plan_.memory_bytes, plan_.secret),
      rewriter_(plan_.merged_bytes),
      next_(plan_.start) {
    assert(plan_.drop_below <= plan_.dirty_from && plan_.copy_end <= plan_.limit);
    result_.records_end = plan_.records_end;
    result_.pieces.push_back({plan_.start});
    for (const Offset base : plan_.piece_bases) {
        if (base > plan_.start) result_.pieces.push_back({base});
    }
    advance(std::max(plan_.start, plan_.dirty_from));
}

Result<CompactionPass::Work> CompactionPass::take(const SharedBytes& batch, Offset readable_end) {
    const auto header = read_batch_header(batch.view());
    if (!header.ok()) return header.status();
    assert(!is_done() && header->base_offset <= next_ && next_ < header->end_offset());
    Buffer scratch;
    const auto body = header->records == 0 ? Result<ByteView>(ByteView{}) : batch_body(*header, batch.view(), scratch);
    if (!body.ok()) return body.status();
    SiftedBatch sifted{batch, *header, *body, next_, std::min(header->end_offset(), readable_end)};
    if (Status status = is_scanning() ? scan(sifted) : copy(sifted); !status.ok()) return status;
    if (rewriter_.has_failed()) return Status{ErrorCode::record_too_large, "a record does not fit a rewritten batch"};
    return Work{std::max(batch.size(), body->size()), header->records};
}

void CompactionPass::on_start_moved(Offset start) {
    plan_.start = std::max(plan_.start, start);
    if (!is_done() && next_ < start) advance(start);
}

void CompactionPass::advance(Offset to) {
    next_ = to;
    if (next_ < end()) return;
    if (is_scanning()) return end_scan(plan_.limit, plan_.limit);
    rewriter_.flush();
    collect_output();
    stage_ = Stage::done;
}

// --- The scan ---

Status CompactionPass::scan(const SiftedBatch& batch) {
    // A high watermark may lie inside a batch for a moment, but a copy ends where a batch does.
    if (batch.to > plan_.limit || scanned_bytes_ >= plan_.max_scan_bytes) {
        end_scan(batch.from, batch.from);
        return {};
    }
    scanned_bytes_ += batch.bytes.size();
    for (const std::uint64_t mesh : meshes_on_path(batch)) {
        if (path_batches_.size() < kMaxPathMeshes || path_batches_.contains(mesh))
            path_batches_[mesh] = batch.header.base_offset;
    }
    RecordCursor cursor(batch.header, batch.body);
    for (RecordView record; cursor.next(record);) {
        const Offset offset = cursor.offset();
        if (offset < batch.from || offset >= batch.to) continue;
        if (record.key && !keys_.put(*record.key, offset)) {
            end_scan(offset, batch.to);
            return {};
        }
        result_.records_end = offset + 1;
    }
    if (cursor.status().ok()) advance(batch.to);
    return cursor.status();
}

void CompactionPass::end_scan(Offset keys_to, Offset end) {
    result_.dirty_from = keys_to;
    result_.end = std::max(end, plan_.copy_end);
    next_ = plan_.start;
    stage_ = next_ < result_.end ? Stage::copy : Stage::done;
}

// --- The copy ---

Status CompactionPass::copy(SiftedBatch& batch) {
    const BatchHeader& header = batch.header;
    batch.to = std::min(batch.to, result_.end);
    PassResult::Piece& piece = piece_at(batch.from);
    if (piece.read_bytes == 0) rewriter_.flush();
    piece.read_bytes += batch.bytes.size();
    if (batch.from < plan_.copy_end) result_.copy_read_bytes += batch.bytes.size();
    const bool is_marker = header.marker != Marker::none;
    result_.has_aborted = result_.has_aborted || (header.is_transactional && header.is_empty && !is_marker);
    batch.keeps_producer = header.producer_id != ProducerId{} && batch.to - batch.from == header.count &&
                           std::ranges::binary_search(plan_.producer_batches, header.base_offset);
    batch.keeps_step = keeps_path(batch) || std::ranges::binary_search(plan_.cursor_batches, header.base_offset);
    if (header.is_lost || (is_marker && (batch.keeps_producer || outlives(batch.from, batch.bytes.size())))) {
        rewriter_.add_unchanged(batch.bytes.view());
    } else {
        const auto decide = [this](Offset offset, const RecordView& record, std::size_t bytes) {
            return survives(offset, record, bytes);
        };
        if (Status status = sift(batch, decide); !status.ok()) return status;
        result_.removed_records += header.records - batch.survivors;
        rewriter_.add(batch);
        // A follower takes the end of the last batch with records for the end of the records.
        if (batch.from < result_.records_end && result_.records_end <= batch.to) rewriter_.flush();
    }
    collect_output();
    advance(batch.to);
    return {};
}

// A link that has yet to read the log learns from such a batch that it closes a cycle (link_cycles.h).
bool CompactionPass::keeps_path(const SiftedBatch& batch) {
    bool keeps = false;
    for (const std::uint64_t mesh : meshes_on_path(batch)) {
        if (path_batches_.size() < kMaxPathMeshes) path_batches_.try_emplace(mesh, batch.header.base_offset);
        const auto kept = path_batches_.find(mesh);
        keeps = keeps || (kept != path_batches_.end() && kept->second == batch.header.base_offset);
    }
    return keeps;
}

// The last record stays, because clients of protocol version 1 read until they have seen it.
bool CompactionPass::survives(Offset offset, const RecordView& record, std::size_t bytes) {
    if (!record.key) return true;
    if (keys_.is_superseded(*record.key, offset)) return false;
    const bool is_last = offset + 1 == result_.records_end && offset < plan_.drop_below;
    return record.value || is_last || std::ranges::binary_search(plan_.kept_tombstones, offset) ||
           outlives(offset, bytes);
}

bool CompactionPass::outlives(Offset offset, std::size_t bytes) {
    if (offset < plan_.drop_below) {
        result_.dropped_to = offset + 1;
        return false;
    }
    if (offset >= plan_.dirty_from && offset < result_.dirty_from) result_.sighted_bytes += bytes;
    return true;
}

void CompactionPass::collect_output() {
    for (SharedBytes& batch : rewriter_.take()) {
        piece_at(parse_batch_header(batch.view())->base_offset).written_bytes += batch.size();
        output_bytes_ += batch.size();
        output_.push_back(std::move(batch));
    }
}

PassResult CompactionPass::cut() {
    assert(!is_scanning());
    rewriter_.flush();
    collect_output();
    PassResult part = result_;
    part.end = std::min(next_, result_.end);
    return part;
}

void CompactionPass::pop() {
    output_bytes_ -= output_.front().size();
    output_.pop_front();
}

PassResult::Piece& CompactionPass::piece_at(Offset offset) {
    auto& pieces = result_.pieces;
    return *(std::ranges::upper_bound(pieces.begin() + 1, pieces.end(), offset, {}, &PassResult::Piece::base) - 1);
}

}  // namespace sedge::node
