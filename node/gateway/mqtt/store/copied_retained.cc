#include "node/gateway/mqtt/store/copied_retained.h"

#include <algorithm>
#include <string>

#include "node/gateway/mqtt/store/retained_bursts.h"
#include "node/gateway/session/fetching.h"
#include "schema/batch/batch_assembly.h"
#include "schema/mqtt/topic_names.h"
#include "schema/topics/shipped_source.h"
#include "schema/util/utf8.h"

namespace sedge::gateway::mqtt {
namespace {

// Takes the place of a mesh's id in the cursors.
constexpr std::string_view kCopiedRetainedSource = "mqtt-retained";
constexpr std::uint64_t kCopyRoundMs = 1'000;
// Copies without a retained message move the cursor this rarely. It only spares a restarted engine the reading.
constexpr std::uint64_t kIdleStepMs = 60'000;
constexpr std::uint32_t kCopyFetchBytes = 512U << 10U;
constexpr std::size_t kRetainedBatchBytes = 256U << 10U;

}  // namespace

void CopiedRetained::poll() {
    if (calls_.size() != 0 || context_.is_stopping) return;
    while (!sources_.empty() && progress_of(sources_.front()).next > sources_.front().last_copy) {
        sources_.pop_front();
        step_ = Step::find_cursor;
    }
    if (!sources_.empty()) return work_on(sources_.front());
    if (finished_round_ < started_round_ && std::exchange(finished_round_, started_round_) < wanted_round_)
        context_.tasks.wake_waiting();
    if (wanted_round_ > started_round_ || context_.is_due(next_round_ms_)) begin_round();
}

void CopiedRetained::begin_round() {
    ++started_round_;
    context_.is_due(next_round_ms_ = context_.now_ms() + kCopyRoundMs);
    for (MappedTopic* topic : mesh_.topics_of(mesh_.routes().rules())) {
        for (PartitionIndex index; topic->exists() && index.value < topic->partitions(); ++index.value) {
            calls_.start(OriginCursorsRequest{topic->name(), index},
                         [this, topic, index](const Reply& reply) { on_copies(*topic, index, reply); });
        }
    }
    if (calls_.size() == 0 && std::exchange(finished_round_, started_round_) < wanted_round_)
        context_.tasks.wake_waiting();
}

// A partition that does not respond is asked again in the next round.
void CopiedRetained::on_copies(MappedTopic& topic, PartitionIndex partition, const Reply& reply) {
    const auto* copies = std::get_if<OriginCursorsResponse>(&reply.body);
    if (copies == nullptr || copies->origins.empty()) return;
    const Offset last_copy = std::ranges::max(copies->origins, {}, &OriginInfo::batch_offset).batch_offset;
    const Source& source = sources_.emplace_back(Source{&topic, copies->topic_id, partition, last_copy});
    // A backup has the retained messages of its records.
    Offset& next = progress_of(source).next;
    next = std::max(next, restored_end(topic.ancestors(), partition));
}

void CopiedRetained::work_on(const Source& source) {
    if (!retained_.need()) return;
    if (step_ == Step::find_cursor) {
        sync_.reset();
        return calls_.start(
            OriginCursorsRequest{retained_.topic().name(), {}, kCopiedRetainedSource, source.topic->name()},
            [this, source](const Reply& reply) { on_cursor(source, reply); });
    }
    // A copy is compared with the present retained message, so the store must have all that was retained so far.
    if (step_ == Step::sync) {
        if (!sync_) sync_ = retained_.tail().request_sync();
        if (!retained_.tail().is_synced(*sync_)) return;
        sync_.reset();
        step_ = Step::read;
    }
    calls_.start(fetch_of(source.topic->name(), source.partition, progress_of(source).next, kCopyFetchBytes, 0),
                 [this, source](const Reply& reply) { on_records(source, reply); });
}

void CopiedRetained::on_cursor(const Source& source, const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return give_up(error->status);
    cursor_ = {};
    for (const OriginInfo& each : std::get<OriginCursorsResponse>(reply.body).origins) {
        if (each.topic_id == source.id && each.partition == source.partition) cursor_ = each.cursor;
    }
    Offset& next = progress_of(source).next;
    next = std::max(next, cursor_.next);
    step_ = Step::sync;
}

void CopiedRetained::on_records(const Source& source, const Reply& reply) {
    context_.read_clock();
    Progress& progress = progress_of(source);
    if (const ErrorResponse* error = reply.error()) {
        const auto end = end_of_gap(error->status.code, error->next_offset, progress.next);
        if (!end) return give_up(error->status);
        progress.next = *end;
        return;
    }
    Offset next = progress.next;
    BatchBuilder changes;
    if (std::get<FetchResponse>(reply.body).topic_id == source.id) gather(source, reply, next, changes);
    if (next == progress.next) return give_up({});  // an open transaction holds the copies back, or the topic is new
    retry_.on_success();
    if (!changes.empty() || context_.now_ms() >= progress.stored_ms + kIdleStepMs) return store(source, next, changes);
    progress.next = next;
}

void CopiedRetained::gather(const Source& source, const Reply& reply, Offset& next, BatchBuilder& changes) {
    const std::string place = stored_in(source.topic->name(), tag_of(source.id));
    std::map<std::string, std::uint64_t, std::less<>> versions;  // of the messages in `changes`
    bool is_full = false;
    const auto take = [&](Offset offset, const RecordView& record) {
        const MqttMessage message(record);
        if (offset < next || !message.retain || message.is_late || !is_topic_name(message.topic)) return true;
        if (&mesh_.topic_of(message.topic) != source.topic) return true;
        is_full = !changes.empty() && changes.size_bytes() + batch_bytes_of(record) > kRetainedBatchBytes;
        next = offset;
        if (is_full) return false;
        const auto pending = versions.find(message.topic);
        if (pending == versions.end() ? retained_.outranks(message) : pending->second > message.version) return true;
        versions[std::string(message.topic)] = message.version;
        RecordView copy = retained_.has_capacity_for(record) ? as_retained(record) : as_cleared(record);
        std::erase_if(copy.headers, [](const RecordHeader& each) {
            return !is_utf8(as_bytes(each.name)) || each.name == kStoredInHeader || each.name == kBurstHeader;
        });
        copy.headers.push_back({kCopiedHeader, as_bytes("1")});
        if (copy.value) copy.headers.push_back({kStoredInHeader, as_bytes(place)});
        // What the topic cannot take would hold up all later copies.
        if (batch_bytes_of(copy) > retained_.topic().max_batch_bytes() ||
            copy.headers.size() > limits::kMaxVersion2Headers)
            copy = as_cleared(record);
        changes.add(copy.timestamp_ms, copy.key, copy.value, copy.headers);
        return true;
    };
    for (BatchCursor batches(reply.frames); !is_full && batches.next();) {
        const auto origins = read_origins(batches.header(), batches.bytes());
        if (origins && !origins->at(batches.header().base_offset).mesh_id.starts_with(kShippedSourcePrefix))
            (void)for_each_record(batches.bytes(), take);
        if (!is_full) next = std::max(next, batches.header().end_offset());
    }
}

void CopiedRetained::store(const Source& source, Offset next, BatchBuilder& changes) {
    const std::string& topic = source.topic->name();
    BatchExtension extension{
        std::nullopt, {}, CursorStep{kCopiedRetainedSource, topic, source.id, source.partition, cursor_, {next}}};
    BatchHeader header;
    header.count = 1;
    const Buffer records = changes.empty() ? Buffer() : changes.finish();
    if (!records.empty()) {
        header = *read_batch_header(records);
        extension.origin = BatchOrigin{kCopiedRetainedSource, topic, source.partition, progress_of(source).next};
    }
    const ByteView body = records.empty() ? ByteView() : ByteView(records).subspan(header.body_at());
    ProduceRequest request;
    request.topic = retained_.topic().name();
    request.partition = PartitionIndex{};
    const auto on_stored = [this, source, next](const Reply& reply) {
        context_.read_clock();
        const Status status = reply.status();
        // Either error means that another engine has moved the cursor. The next step finds out how far.
        if (!status.ok() && status.code != ErrorCode::out_of_order_sequence) return give_up(status);
        const bool is_stored = status.ok() && !std::get<ProduceResponse>(reply.body).duplicate;
        step_ = is_stored ? Step::sync : Step::find_cursor;
        progress_of(source).stored_ms = context_.now_ms();
        if (is_stored) cursor_.next = progress_of(source).next = next;
    };
    calls_.start(request, on_stored, assemble_batch(header, encode_extension(extension), body));
}

// The next round takes the partition up again.
void CopiedRetained::give_up(const Status& status) {
    if (!status.ok()) context_.on_failure(retry_, "retain the messages that a link has copied", status);
    sources_.pop_front();
    step_ = Step::find_cursor;
}

}  // namespace sedge::gateway::mqtt
