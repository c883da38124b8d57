#include "schema/batch/piece_cutting.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "schema/limits.h"
#include "schema/mqtt/retained_record.h"
#include "schema/support/to_size.h"
#include "schema/support/utf8.h"
#include "schema/topics/shipped_source.h"

namespace sedge {
namespace {

// Kafka's encoding allows any bytes in a header's name; the native one does not.
void repair_header_names(RecordView& record, std::deque<std::string>& names) {
    for (RecordHeader& header : record.headers) {
        if (is_utf8(as_bytes(header.name))) continue;
        std::string& name = names.emplace_back(header.name);
        std::ranges::replace_if(name, [](char byte) { return static_cast<unsigned char>(byte) >= 0x80; }, '?');
        header.name = name;
    }
}

// One attempt at a piece, with a limit on its size before compression.
class PieceGatherer {
  public:
    PieceGatherer(Offset from, const CutRules& rules, std::size_t max_plain_bytes)
        : rules_(rules), from_(from), max_plain_bytes_(max_plain_bytes), builder_(rules.codec) {
        piece_.next = from;
    }

    Result<BatchPiece> gather(ByteView batches) {
        while (piece_.spent_bytes < batches.size() && piece_.next < rules_.until) {
            const ByteView rest = batches.subspan(piece_.spent_bytes);
            const auto header = read_batch_header(rest);
            if (!header.ok()) return header.status();
            if (!can_reach(*header)) break;
            const auto is_spent = take(*header, rest.first(header->size_bytes));
            if (!is_spent.ok()) return is_spent.status();
            if (!*is_spent) break;
            piece_.next = std::min(header->end_offset(), rules_.until);
            if (piece_.next == header->end_offset()) piece_.spent_bytes += header->size_bytes;
        }
        return finish();
    }

  private:
    bool can_reach(const BatchHeader& header) {
        if (piece_.spent_bytes == 0) epoch_ = header.epoch;
        // The offsets on either side of the records must fit one empty batch.
        return piece_.spent_bytes == 0 || (header.epoch == epoch_ && header.end_offset() - from_ <= UINT32_MAX);
    }

    // False if the piece is full before the batch, or the rules' `until`, is reached.
    Result<bool> take(const BatchHeader& header, ByteView batch) {
        const auto extension = read_extension(header, batch);
        if (!extension.ok()) return extension.status();
        const bool is_skipped = !rules_.skipped_mesh.empty() && extension->is_echo_for(rules_.skipped_mesh);
        if (is_skipped || header.records == 0) {
            // Holes for skipped records would travel back over a link in the other direction, and multiply.
            is_closed_ = is_closed_ || (!builder_.empty() && (is_skipped || !rules_.spans_holes));
            return true;
        }
        if (Status status = check_extension(*extension); !status.ok()) return status;
        if (builder_.empty()) {
            first_ = header;
            piece_.extension = *extension;
            // The records' lengths give their places in the file only if none is missing.
            const bool is_shipped_here = extension->step && extension->step->mesh_id.starts_with(kShippedSourcePrefix);
            if (!is_shipped_here || header.records < header.count) piece_.extension.lines.reset();
            if (auto& lines = piece_.extension.lines) lines->bytes.end = lines->bytes.first;
        } else if (is_closed_ || piece_.extension.lines || is_full() || !has_same_origin(header, *extension)) {
            return false;
        }
        return take_records(header, batch);
    }

    Result<bool> take_records(const BatchHeader& header, ByteView batch) {
        const auto body = batch_body(header, batch, scratch_);
        if (!body.ok()) return body.status();
        piece_.work_bytes += body->size();
        RecordCursor cursor(header, *body);
        while (cursor.next(record_)) {
            const Offset offset = cursor.offset();
            if (offset < from_) {
                pass_line();
                continue;
            }
            if (offset >= rules_.until) break;
            if (!rules_.keys.matches(record_.key) || !change_key()) continue;
            if (builder_.empty()) base_ = end_ = offset;
            const bool fits =
                plain_bytes() + cursor.bytes().size() + 2 * rules_.rekeying.added.size() <= max_plain_bytes_ &&
                offset - base_ < limits::kMaxRecordsPerBatch;
            if (!builder_.empty() && !fits) return false;
            // zstd would hold up the event loop of a small box for seconds.
            if (rules_.codec == Codec::zstd && cursor.bytes().size() > limits::kMaxRecordBytes)
                builder_ = BatchBuilder(Codec::lz4);
            if (header.has_kafka_records) repair_header_names(record_, repaired_names_);
            builder_.skip(static_cast<std::uint32_t>(offset - end_));
            builder_.add(record_.timestamp_ms, record_.key, record_.value, record_.headers);
            piece_.next = end_ = offset + 1;
            pass_line();
        }
        if (!cursor.status().ok()) return cursor.status();
        return true;
    }

    bool change_key() {
        if (rules_.rekeying.empty()) return true;
        std::optional<std::string> key = rules_.rekeying.of(as_text(record_.key.value_or(ByteView())));
        if (!key) return false;
        changed_key_ = std::move(*key);
        record_.key = changed_key_.empty() ? std::nullopt : std::optional(as_bytes(changed_key_));
        // A site cannot read its hub's clocks, so a command would never expire by them. It ages by its timestamp.
        if (!rules_.rekeying.removed.empty())
            std::erase_if(record_.headers, [](const RecordHeader& each) { return each.name == mqtt::kSinceHeader; });
        const auto header = std::ranges::find(record_.headers, mqtt::kResponseTopicHeader, &RecordHeader::name);
        if (header == record_.headers.end()) return true;
        if (std::optional<std::string> topic = rules_.rekeying.of(as_text(header->value)))
            header->value = as_bytes(changed_response_topic_ = std::move(*topic));
        return true;
    }

    void pass_line() {
        auto& lines = piece_.extension.lines;
        if (!lines) return;
        lines->bytes.end = lines->bytes.end + record_.value.value_or(ByteView()).size() + lines->delimiter_bytes;
        if (builder_.empty()) lines->bytes.first = lines->bytes.end;
    }

    bool has_same_origin(const BatchHeader& header, const BatchExtension& extension) const {
        if (!extension.origin && !piece_.extension.origin) return true;
        return extension_of_copy(extension, header.base_offset, base_, {}) ==
               extension_of_copy(piece_.extension, first_.base_offset, base_, {});
    }

    std::size_t plain_bytes() const { return builder_.size_bytes() - kBatchHeaderBytes; }
    bool is_full() const { return plain_bytes() >= max_plain_bytes_; }

    Result<BatchPiece> finish() {
        if (builder_.empty()) {
            piece_.extension = {};
        } else {
            piece_.plain_bytes = plain_bytes();
            piece_.work_bytes += piece_.plain_bytes;
            piece_.body = builder_.finish();
            const auto header = read_batch_header(piece_.body);
            if (!header.ok()) return header.status();
            piece_.header = *header;
            piece_.body.erase(piece_.body.begin(),
                              piece_.body.begin() + static_cast<std::ptrdiff_t>(piece_.header.body_at()));
            piece_.header.base_offset = base_;
            piece_.header.append_time_ms = first_.append_time_ms;
            if (auto& origin = piece_.extension.origin)
                origin->base_offset = origin->base_offset + (base_ - first_.base_offset);
        }
        piece_.header.epoch = epoch_;
        return std::move(piece_);
    }

    const CutRules& rules_;
    const Offset from_;
    const std::size_t max_plain_bytes_;
    BatchBuilder builder_;
    BatchPiece piece_;
    BatchHeader first_;  // of the stored batch with the first record
    Offset base_, end_;  // of the records in the builder
    Epoch epoch_;
    bool is_closed_ = false;
    Buffer scratch_;
    RecordView record_;
    std::deque<std::string> repaired_names_;
    std::string changed_key_, changed_response_topic_;
};

void append_hole(Offset from, Offset end, Epoch epoch, Buffer& out) {
    if (from >= end) return;
    const Buffer hole = make_hole(from, static_cast<std::uint32_t>(end - from), epoch);
    out.insert(out.end(), hole.begin(), hole.end());
}

}  // namespace

std::optional<Codec> piece_codec(std::string_view name) {
    if (name == "zstd") return Codec::zstd;
    if (name == "lz4") return Codec::lz4;
    if (name == "none") return Codec::none;
    return std::nullopt;
}

Result<BatchPiece> cut_piece(ByteView batches, Offset from, const CutRules& rules) {
    const std::uint64_t ratio = rules.codec == Codec::none ? 1 : rules.expected_ratio;
    std::size_t max_plain_bytes = to_size(std::min<std::uint64_t>(ratio * rules.max_bytes, kMaxPlainPieceBytes));
    for (std::size_t work_bytes = 0;;) {
        auto piece = PieceGatherer(from, rules, max_plain_bytes).gather(batches);
        if (!piece.ok()) return piece;
        work_bytes = piece->work_bytes += work_bytes;
        if (piece->header.codec != Codec::none &&
            piece->plain_bytes <= std::min<std::uint64_t>(rules.max_plain_bytes, rules.max_bytes)) {
            CutRules plain = rules;
            plain.codec = Codec::none;
            return cut_piece(batches, from, plain);
        }
        if (piece->body.size() <= rules.max_bytes || piece->header.records <= 1) return piece;
        // A shorter body compresses a little worse.
        const std::uint64_t in_proportion = std::uint64_t{piece->plain_bytes} * rules.max_bytes / piece->body.size();
        max_plain_bytes = to_size(std::min<std::uint64_t>(in_proportion, max_plain_bytes) * 15 / 16);
    }
}

void append_piece(const BatchPiece& piece, Offset from, Buffer& out) {
    const BatchHeader& header = piece.header;
    if (header.records == 0) return append_hole(from, piece.next, header.epoch, out);
    append_hole(from, header.base_offset, header.epoch, out);
    const Buffer batch = assemble_batch(header, encode_extension(piece.extension), piece.body);
    out.insert(out.end(), batch.begin(), batch.end());
    append_hole(header.end_offset(), piece.next, header.epoch, out);
}

}  // namespace sedge
