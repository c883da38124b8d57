// Seeded random records, and batches of version 2 that hold them in either encoding and with any codec.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "schema/batch/batch_assembly.h"
#include "schema/batch/compression.h"
#include "schema/batch/kafka_records.h"

namespace sedge::test {

inline constexpr Codec kAllCodecs[] = {Codec::none, Codec::zstd, Codec::lz4, Codec::gzip, Codec::snappy};

struct ModelRecord {
    std::uint64_t offset = 0;
    std::uint64_t timestamp_ms = 0;
    std::optional<std::string> key{}, value{};
    std::vector<std::pair<std::string, std::optional<std::string>>> headers{};
    bool operator==(const ModelRecord&) const = default;

    RecordView view() const {
        const auto bytes = [](const auto& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
        RecordView record{timestamp_ms, bytes(key), bytes(value), {}};
        for (const auto& [name, text] : headers)
            record.headers.push_back({name, bytes(text).value_or(ByteView{}), !text});
        return record;
    }
};

// The records of one batch, which must be valid.
inline std::vector<ModelRecord> model_of(ByteView batch) {
    const auto text = [](const std::optional<ByteView>& bytes) {
        return bytes ? std::optional(std::string(as_text(*bytes))) : std::nullopt;
    };
    std::vector<ModelRecord> records;
    const Status status = for_each_record(batch, [&](Offset offset, const RecordView& record) {
        records.push_back({offset.value, record.timestamp_ms, text(record.key), text(record.value)});
        for (const RecordHeader& each : record.headers)
            records.back().headers.emplace_back(each.name, each.is_nil ? std::nullopt : text(each.value));
        return true;
    });
    REQUIRE(status == Status{});
    return records;
}

// `header` gives the offsets, the codec, the encoding, the producer and the flags.
inline Buffer batch_of_model(BatchHeader header, const std::vector<ModelRecord>& records, ByteView extension = {}) {
    if (records.empty()) return emptied_batch(header);
    header.records = static_cast<std::uint32_t>(records.size());
    header.base_timestamp_ms = records.front().timestamp_ms;
    header.max_timestamp_ms = std::ranges::max(records, {}, &ModelRecord::timestamp_ms).timestamp_ms;
    Buffer body;
    BatchBuilder builder;
    std::uint64_t next = header.base_offset.value;
    for (const ModelRecord& each : records) {
        const RecordView record = each.view();
        if (header.has_kafka_records) {
            const auto delta = static_cast<std::uint32_t>(each.offset - header.base_offset.value);
            append_kafka_record(record, header.base_timestamp_ms, delta, body);
        } else {
            builder.skip(static_cast<std::uint32_t>(each.offset - std::exchange(next, each.offset + 1)));
            builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        }
    }
    if (!header.has_kafka_records) {
        const Buffer built = builder.finish();
        const bool is_version_1 = has_only_version_1(built);
        const ByteView rest = ByteView(built).subspan(is_version_1 ? kBatchHeaderBytes : kVersion2HeaderBytes);
        body.assign(rest.begin(), rest.end());
    }
    if (header.codec == Codec::none) return assemble_batch(header, extension, body);
    Buffer packed;
    compress(header.codec, body, packed);
    return assemble_batch(header, extension, packed);
}

class RandomBatches {
  public:
    explicit RandomBatches(std::uint64_t seed) : random_(seed) {}

    std::uint64_t below(std::uint64_t bound) { return random_() % bound; }
    bool one_in(std::uint64_t bound) { return below(bound) == 0; }
    std::optional<std::string> text_or_nil(std::uint64_t longest) {
        if (one_in(5)) return std::nullopt;
        std::string text(static_cast<std::uint32_t>(below(longest + 1)), 'x');
        for (std::size_t i = 0; i < text.size(); i += 7) text[i] = static_cast<char>(below(256));
        return text;
    }

    // A batch at `base`, which is dense, sparse or empty. Its records are added to `model`. Only Kafka's encoding has
    // header names that are not UTF-8: they hold the byte 0xFF.
    Buffer batch(Offset base, std::vector<ModelRecord>& model) {
        BatchHeader header;
        header.base_offset = base;
        header.epoch = Epoch{7};
        header.append_time_ms = 5;
        header.count = static_cast<std::uint32_t>(1 + below(12));
        header.codec = kAllCodecs[below(std::size(kAllCodecs))];
        header.has_kafka_records = one_in(2);
        header.producer_id = ProducerId{1 + below(3)};
        header.base_sequence = one_in(2) ? kSequenceModulus - 2 : 0;
        header.is_transactional = one_in(2);
        const bool is_sparse = one_in(2), is_unusual = one_in(3);
        std::vector<ModelRecord> records;
        for (std::uint32_t i = 0; i < header.count; ++i) {
            if (is_sparse && one_in(2)) continue;
            ModelRecord record{base.value + i, below(1ULL << below(48)), text_or_nil(10), text_or_nil(300)};
            for (std::uint64_t left = is_unusual && one_in(8) ? 70 : below(3); left > 0; --left) {
                const bool is_bad = is_unusual && header.has_kafka_records && one_in(3);
                record.headers.emplace_back(is_bad ? "\xC3\xA4\xFFz" : "name", is_unusual ? text_or_nil(5) : "v");
            }
            records.push_back(std::move(record));
        }
        Buffer made = batch_of_model(header, records);
        model.insert(model.end(), records.begin(), records.end());
        return made;
    }

  private:
    std::mt19937_64 random_;
};

}  // namespace sedge::test
