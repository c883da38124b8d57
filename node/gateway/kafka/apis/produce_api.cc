// Produce, as one produce_many.
#include <algorithm>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/apis/offsets_topic.h"
#include "node/gateway/kafka/apis/partition_entries.h"
#include "node/gateway/kafka/codec/batches.h"
#include "node/gateway/kafka/kafka_limits.h"
#include "schema/partitioner.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstProduceWithFormat2 = 3;

// A batch that went to the node.
struct SentBatch {
    PartitionEntry* entry;
    std::uint64_t stream;  // a hash of its producer and its partition
    bool is_first;         // of an idempotent producer there
};

void fail_batch(KafkaCall& call, PartitionEntry& entry, KafkaError error, std::string message) {
    entry.error = error;
    entry.message = std::move(message);
    const auto report = [&](KafkaRefusal reason) {
        call.environment().on_refusal(
            reason, std::string(entry.topic) + "/" + std::to_string(entry.index()) + ": " + entry.message);
    };
    switch (error) {
        case KafkaError::unsupported_for_message_format: return report(KafkaRefusal::old_message_format);
        case KafkaError::corrupt_message: return report(KafkaRefusal::bad_checksum);
        case KafkaError::message_too_large: return report(KafkaRefusal::too_large);
        case KafkaError::unsupported_compression_type:
        case KafkaError::invalid_record: return report(KafkaRefusal::invalid_batch);
        default: return;
    }
}

void note_outcome(KafkaCall& call, const SentBatch& batch, const ProducedPart& part) {
    auto& unstored = call.session().unstored_first_batches;
    if (part.error == ErrorCode::ok) {
        unstored.erase(batch.stream);
        batch.entry->offset = static_cast<std::int64_t>(part.offset.value);
        if (part.append_time_ms != 0) batch.entry->timestamp = static_cast<std::int64_t>(part.append_time_ms);
        return;
    }
    // The batches behind a failed first one come from a producer that the partition does not know yet. Clients resend
    // them after an error of sequence, whereas librdkafka takes an unknown producer for fatal here.
    const bool follows_failure = part.error == ErrorCode::unknown_producer && unstored.contains(batch.stream);
    fail_batch(call, *batch.entry, produce_error(follows_failure ? ErrorCode::out_of_order_sequence : part.error),
               part.message);
}

void respond_to_produce(KafkaCall& call, const PartitionEntries& entries) {
    if (call.request().number("acks") == 0) {
        // As in Kafka, the closed connection tells such a producer to refresh its metadata.
        if (!std::ranges::all_of(entries, &PartitionEntry::is_ok)) call.close_afterwards();
        return call.respond_with_nothing();
    }
    call.respond([&entries](KafkaWriter& out) {
        write_partition_entries(out, entries, [](KafkaWriter& item, const PartitionEntry& entry) {
            item.number("index", entry.index());
            item.error(entry.error);
            item.number("offset", entry.offset);
            item.number("append_time", entry.timestamp);
            // Without a start offset, Java repeats such a batch instead of beginning a new epoch.
            if (entry.error == KafkaError::unknown_producer_id) item.number("start", 0);
            item.text("message", entry.message);
        });
    });
}

InboundBatch convert_entry(const KafkaCall& call, const PartitionEntry& entry) {
    if (call.version() >= kFirstProduceWithFormat2) return to_native_batch(entry.fields.bytes("records"));
    return {KafkaError::unsupported_for_message_format, "Produce before version 3 carries message format 0 or 1"};
}

SentBatch track_batch(SessionState& session, PartitionEntry& entry, const BatchHeader& header) {
    const std::uint64_t place = std::uint64_t{key_hash(as_bytes(entry.topic))} << 32U | entry.partition.value;
    const SentBatch batch{&entry, header.producer_id.value ^ place,
                          header.producer_id != ProducerId{} && header.base_sequence == 0};
    auto& unstored = session.unstored_first_batches;
    if (unstored.size() >= limits::kMaxPartsPerRequest) unstored.clear();
    if (batch.is_first) unstored.insert(batch.stream);
    return batch;
}

// A lone batch is not copied, and further ones are copied once.
Buffer joined_batches(Buffer body, Buffer batch, const PartitionEntries& entries) {
    if (body.empty()) return batch;
    if (body.capacity() < body.size() + batch.size()) {
        std::size_t bytes = 0;
        for (const PartitionEntry& each : entries) bytes += each.fields.bytes("records").size() + kHeaderGrowthBytes;
        body.reserve(bytes);
    }
    body.insert(body.end(), batch.begin(), batch.end());
    return body;
}

}  // namespace

void serve_produce(KafkaCall& call) {
    PartitionEntries& entries = hold_partition_entries(call);
    const std::int64_t acks = call.request().number("acks");
    if (acks < -1 || acks > 1) fail_remaining(entries, KafkaError::invalid_required_acks);
    // With acks=0 the session still waits for the node, so that a fast producer cannot fill the memory.
    ProduceManyRequest request{{}, acks == -1 ? Acks::all : Acks::leader, call.policy().direct_label()};
    std::vector<SentBatch> sent;
    Buffer body;
    for (PartitionEntry& entry : entries) {
        if (entry.topic == kOffsetsTopic) entry.error = KafkaError::invalid_topic;
        if (!entry.is_ok()) continue;
        InboundBatch batch = convert_entry(call, entry);
        if (batch.error != KafkaError::none) {
            fail_batch(call, entry, batch.error, std::move(batch.message));
            continue;
        }
        sent.push_back(track_batch(call.session(), entry, batch.header));
        request.partitions.push_back({entry.topic, entry.partition, static_cast<std::uint32_t>(batch.bytes.size())});
        body = joined_batches(std::move(body), std::move(batch.bytes), entries);
    }
    if (sent.empty()) return respond_to_produce(call, entries);
    const auto on_reply = [&call, &entries, sent = std::move(sent)](const Reply& reply) {
        const auto* const response = std::get_if<ProduceManyResponse>(&reply.body);
        const bool has_parts = response != nullptr && response->partitions.size() == sent.size();
        const Status failure = response == nullptr ? status_of(reply) : Status{ErrorCode::unconfirmed};
        for (std::size_t i = 0; i < sent.size(); ++i) {
            note_outcome(call, sent[i],
                         has_parts ? response->partitions[i] : ProducedPart{failure.code, failure.message});
        }
        respond_to_produce(call, entries);
    };
    call.send_once(request, on_reply, std::move(body));
}

}  // namespace sedge::gateway::kafka
