#include "node/core/groups/transactions/transaction_records.h"

#include <cstdint>
#include <utility>

#include "node/core/groups/transactions/transaction_fields.h"

namespace sedge::node {
namespace {

namespace fields = transaction_fields;

constexpr std::uint64_t kTransactionStateKind = 16;
constexpr std::uint64_t kTransactionExpiredKind = 17;
constexpr std::uint32_t kTransactionStateFields = 15;

// [[topic, [index, ...]], ...]
void write_partition_names(MsgpackWriter& writer, const PartitionNames& partitions) {
    fields::begin_array(writer, partitions.by_topic());
    for (const auto& [topic, indexes] : partitions.by_topic()) {
        writer.array(2);
        writer.str(topic);
        fields::begin_array(writer, indexes);
        for (const PartitionIndex index : indexes) writer.uint(index.value);
    }
}

bool read_partition_names(MsgpackReader& reader, PartitionNames& out) {
    return fields::read_tuples(reader, 2, [&] {
        std::string_view topic;
        std::uint32_t size = 0;
        if (!reader.read_str(topic) || !reader.read_array(size)) return false;
        for (PartitionIndex index; size > 0; --size) {
            if (!fields::read_number(reader, index.value)) return false;
            out.add(topic, index);
        }
        return true;
    });
}

void write_pending_offsets(MsgpackWriter& writer, const PendingOffsets& offsets) {
    fields::begin_array(writer, offsets);
    for (const auto& [key, offset] : offsets) {
        const auto& [group, topic, index] = key;
        writer.array(6);
        writer.str(group);
        writer.str(topic);
        write_uints(writer, {index.value, offset.position.next.value, offset.position.last_epoch.value});
        writer.str(offset.metadata);
    }
}

bool read_pending_offsets(MsgpackReader& reader, PendingOffsets& out) {
    return fields::read_tuples(reader, 6, [&] {
        PendingOffsets::key_type key;
        PendingOffset offset;
        auto& [group, topic, index] = key;
        const bool is_whole =
            fields::read_text(reader, group) && fields::read_text(reader, topic) &&
            fields::read_numbers(reader, index.value, offset.position.next.value, offset.position.last_epoch.value) &&
            fields::read_text(reader, offset.metadata);
        out.insert_or_assign(std::move(key), std::move(offset));
        return is_whole;
    });
}

// The two earlier requests that a retry may repeat. Each is nil or a tuple.
void write_last_requests(MsgpackWriter& writer, const TransactionState& state) {
    if (const auto& from = state.bumped_from) {
        writer.array(2);
        write_uints(writer, {from->id.value, from->epoch});
    } else {
        writer.nil();
    }
    if (const auto& end = state.last_end) {
        writer.array(5);
        write_uints(writer, {end->ended.id.value, end->ended.epoch, end->commit ? 1U : 0U, end->next.id.value,
                             end->next.epoch});
    } else {
        writer.nil();
    }
}

bool read_last_requests(MsgpackReader& reader, TransactionState& state) {
    const auto read_bump = [&] {
        ProducerEpoch& from = state.bumped_from.emplace();
        return fields::read_numbers(reader, from.id.value, from.epoch);
    };
    const auto read_end = [&] {
        LastEnd& end = state.last_end.emplace();
        return fields::read_numbers(reader, end.ended.id.value, end.ended.epoch, end.commit, end.next.id.value,
                                    end.next.epoch);
    };
    return (reader.nil() || fields::read_tuple(reader, 2, read_bump)) &&
           (reader.nil() || fields::read_tuple(reader, 5, read_end));
}

void write_transaction_state(MsgpackWriter& writer, const TransactionState& state) {
    writer.array(kTransactionStateFields);
    write_uints(writer,
                {state.producer.id.value, state.producer.epoch, state.previous_id.value, state.nonce, state.timeout_ms,
                 state.keeps_epoch ? 1U : 0U, state.used_wall_ms, state.last_number, state.is_open ? 1U : 0U});
    writer.str(state.abort_reason);
    write_last_requests(writer, state);
    write_partition_names(writer, state.partitions);
    write_pending_offsets(writer, state.offsets);
    fields::begin_array(writer, state.completions);
    for (const Completion& each : state.completions) {
        writer.array(fields::kMarkerFields + 1);
        fields::write_marker(writer, each.marker);
        write_partition_names(writer, each.partitions);
    }
}

bool read_transaction_state(MsgpackReader& reader, TransactionState& state) {
    const auto read_completion = [&] {
        Completion& completion = state.completions.emplace_back();
        return fields::read_marker(reader, completion.marker) && read_partition_names(reader, completion.partitions) &&
               !completion.partitions.empty();
    };
    return fields::read_tuple(reader, kTransactionStateFields, [&] {
        return fields::read_numbers(reader, state.producer.id.value, state.producer.epoch, state.previous_id.value,
                                    state.nonce, state.timeout_ms, state.keeps_epoch, state.used_wall_ms,
                                    state.last_number, state.is_open) &&
               state.producer.id != ProducerId{} && fields::read_text(reader, state.abort_reason) &&
               read_last_requests(reader, state) && read_partition_names(reader, state.partitions) &&
               read_pending_offsets(reader, state.offsets) &&
               fields::read_tuples(reader, fields::kMarkerFields + 1, read_completion);
    });
}

bool read_embedded_records(MsgpackReader& reader, std::vector<EmbeddedGroupRecord>& out) {
    return fields::read_tuples(reader, 2, [&] {
        const auto group = reader.str();
        const auto value = reader.bin();
        if (!group || !value) return false;
        out.push_back({std::string(*group), Buffer(value->begin(), value->end())});
        return true;
    });
}

}  // namespace

Buffer encode_transaction_record(const TransactionState& state, std::span<const EmbeddedGroupRecord> groups) {
    Buffer out;
    MsgpackWriter writer(out);
    writer.array(3);
    writer.uint(kTransactionStateKind);
    write_transaction_state(writer, state);
    fields::begin_array(writer, groups);
    for (const EmbeddedGroupRecord& each : groups) {
        writer.array(2);
        writer.str(each.group);
        writer.bin(each.value);
    }
    return out;
}

Buffer encode_transaction_expired() {
    Buffer out;
    MsgpackWriter writer(out);
    writer.array(1);
    writer.uint(kTransactionExpiredKind);
    return out;
}

std::optional<TransactionRecord> decode_transaction_record(ByteView value) {
    MsgpackReader reader(value);
    std::uint32_t size = 0;
    std::uint64_t kind = 0;
    if (!reader.read_array(size) || size == 0 || !reader.read_uint(kind)) return std::nullopt;
    TransactionRecord record;
    if (kind == kTransactionExpiredKind) return record;
    if (kind != kTransactionStateKind || size < 3 || !read_transaction_state(reader, record.state.emplace()) ||
        !read_embedded_records(reader, record.groups)) {
        return std::nullopt;
    }
    return record;
}

}  // namespace sedge::node
