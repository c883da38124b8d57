#include "client/consume/key_listing.h"

#include <algorithm>
#include <utility>

#include "schema/batch/batch_assembly.h"
#include "schema/batch/batch_cursor.h"

namespace sedge {
namespace {

constexpr std::uint32_t kListingWaitMs = 500, kUnexplainedKeyMs = 2'000;

}  // namespace

KeyListingReader::KeyListingReader(Connection& connection, TopicInfo topic, const RecordFilter& filter,
                                   std::uint32_t timeout_ms)
    : connection_(connection), topic_(std::move(topic)), filter_(filter), timeout_ms_(timeout_ms), table_(topic_, 0) {}

Result<std::uint64_t> ask_for_mesh_tag(Connection& connection, const PartitionHistory& counts,
                                       std::uint32_t timeout_ms) {
    if (counts.size() == 1) return std::uint64_t{0};
    const Reply reply = connection.call_until(HelloRequest{}, timeout_ms);
    if (!reply.status.ok()) return reply.status;
    return mesh_tag(std::get<HelloResponse>(reply.body).mesh_id);
}

Status KeyListingReader::read(WatchedKeys* watched) {
    watched_ = watched;
    if (Status status = read_partitions(); !status.ok() || watched == nullptr) return status;
    for (const auto& [key, record] : table_.records()) watched->on_listed(record);
    return {};
}

Status KeyListingReader::read_partitions() {
    const auto own_mesh = ask_for_mesh_tag(connection_, partition_counts_of(topic_), timeout_ms_);
    if (!own_mesh.ok()) return own_mesh.status();
    table_ = LastValueTable(topic_, *own_mesh);
    for (const PartitionInfo& each : topic_.partitions) {
        if (Status status = read_partition(each); !status.ok()) return status;
    }
    const std::optional<Buffer>& key = table_.unexplained_key();
    if (!key) return {};
    const Reply reply =
        connection_.call_until(GetKeyRequest{topic_.name, *key}, std::min(timeout_ms_, kUnexplainedKeyMs));
    if (!reply.status.ok() || !correct_past(topic_, std::get<GetKeyResponse>(reply.body))) return {};
    listing_ = {};
    positions_.clear();
    return read_partitions();
}

Status KeyListingReader::read_partition(const PartitionInfo& partition) {
    // Only a leader that has proved itself tells the end.
    const Reply listed =
        connection_.call_until(ListOffsetsRequest{topic_.name, partition.partition, ListOffsetsRequest::At::end, 0,
                                                  false, Isolation::uncommitted},
                               timeout_ms_);
    if (!listed.status.ok()) return listed.status;
    Offset end = std::get<ListOffsetsResponse>(listed.body).offset;
    ReadPosition position{partition.start};
    FetchRequest request{topic_.name,
                         partition.partition,
                         {},
                         limits::kDefaultFetchBytes,
                         kListingWaitMs,
                         false,
                         false,
                         Isolation::committed,
                         true,
                         filter_};
    Offset newest_end = end;
    std::uint32_t ends_followed = 0;
    for (std::uint64_t moved_ms = Connection::now_ms(); position.next < end;) {
        request.offset = position.next;
        const Reply reply = connection_.call_until(request, timeout_ms_ + kListingWaitMs);
        if (const auto* error = std::get_if<ErrorResponse>(&reply.body);
            error != nullptr && error->next_offset > position.next) {
            if (reply.status.code == ErrorCode::damaged)
                listing_.problems.push_back(
                    {reply.status, topic_.name, partition.partition, position.next, *error->next_offset});
            position = {*error->next_offset};
        } else if (!reply.status.ok()) {
            return reply.status;
        } else {
            const auto& fetched = std::get<FetchResponse>(reply.body);
            if (fetched.topic_id != topic_.id)
                return {ErrorCode::unknown_topic, "the topic was deleted and created again during the listing"};
            if (watched_ != nullptr)
                watched_->on_horizon(partition.partition, request.offset, fetched.tombstone_horizon);
            if (Status status = take(partition.partition, reply.frames, position); !status.ok()) return status;
            newest_end = fetched.stable_end.value_or(fetched.high_watermark);
        }
        if (position.next > request.offset) moved_ms = Connection::now_ms();
        if (Connection::now_ms() > moved_ms + timeout_ms_)
            return {ErrorCode::transaction_pending,
                    "an open transaction holds back the newest records of '" + topic_.name + "'"};
        if (position.next >= end && ++ends_followed < kMaxEndsFollowed) end = newest_end;
    }
    if (watched_ != nullptr) watched_->on_listed_to(partition.partition, position.next);
    positions_.push_back({topic_.name, partition.partition, StartAt::position(position, topic_.id)});
    return {};
}

Status KeyListingReader::take(PartitionIndex partition, const std::vector<SharedBytes>& frames,
                              ReadPosition& position) {
    BatchCursor batches(frames);
    while (batches.next()) {
        const auto origins = read_origins(batches.header(), batches.bytes());
        Status status = for_each_record(batches.bytes(), [&](Offset offset, const RecordView& record) {
            if (offset < position.next || !record.key) return true;
            KeyRecord copy =
                key_record_of(partition, offset, record, origins ? std::optional(origins->at(offset)) : std::nullopt);
            if (watched_ != nullptr) watched_->on_listed(copy);
            table_.add(std::move(copy));
            return true;
        });
        if (!status.ok()) return status;
        position = {std::max(position.next, batches.header().end_offset()), batches.header().epoch};
    }
    return batches.status();
}

KeyListing KeyListingReader::take_listing() {
    for (auto& [key, record] : table_.take()) {
        if (record.value) listing_.records.push_back(std::move(record));
    }
    listing_.is_complete = listing_.problems.empty();
    return std::move(listing_);
}

}  // namespace sedge
