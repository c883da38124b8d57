#include "tests/sim/mesh/mesh_clients.h"

#include <algorithm>

#include "schema/record_batch.h"
#include "tests/sim/mesh/compaction/compaction_ledger.h"
#include "tests/sim/mesh/compaction/mesh_records.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

void MeshClient::again_in(std::uint64_t now_us, std::uint64_t delay_us) {
    asked_.reset();
    next_us_ = now_us + delay_us;
}

bool MeshClient::is_passing(ErrorCode code) {
    return is_retriable(code) || code == ErrorCode::unknown_topic || code == ErrorCode::invalid_config;
}

std::optional<std::uint64_t> MeshClient::behind_lost(const ErrorResponse& failure) const {
    if (failure.status.code != ErrorCode::damaged || !failure.next_offset || !world_.history->has_given_up()) return std::nullopt;
    world_.mark("lost records passed over");
    return failure.next_offset->value;
}

void MeshClient::send(std::uint64_t now_us, const RequestBody& body, ByteView payload) {
    Buffer header;
    asked_ = ++last_id_;
    asked_index_ = body.index();
    encode_request(*asked_, body, header);
    header.insert(header.end(), payload.begin(), payload.end());
    world_.send(node_, name_, std::move(header));
    next_us_ = now_us + random_.between(200'000, 900'000);
}

void MeshClient::on_time(std::uint64_t now_us) {
    if (asked_) on_silence(now_us);
    asked_.reset();
    ask(now_us);
}

// Nobody answers: ask somebody else.
void MeshClient::on_silence(std::uint64_t) { node_ = random_.index(world_.nodes); }

void MeshClient::on_answer(std::uint64_t now_us, const Buffer& header, ByteView body) {
    body_ = body;
    const auto id = response_correlation_id(header);
    if (!id || id != asked_) return;
    const auto response = decode_response(header, asked_index_);
    require(response.ok(), "an answer does not parse");
    asked_.reset();
    on_response(now_us, *response);
}

std::vector<std::pair<std::uint64_t, std::string>> MeshClient::records_of(const FetchResponse& fetched, std::uint64_t position) const {
    std::vector<std::pair<std::uint64_t, std::string>> records;
    for (const PlainRecord& record : fetched.records) records.emplace_back(record.offset.value, label_of(record));
    for (ByteView rest = body_; !rest.empty();) {
        const auto header = check_appended_batch(rest);
        require(header.ok(), "a consumer is given a batch that does not verify");
        require(!header->is_lost, "a consumer is given the note of a loss as a batch");
        require(header->end_offset() <= fetched.high_watermark, "a consumer is given a batch beyond the high watermark");
        const Status status = for_each_record(rest.first(header->size_bytes), [&](Offset offset, const RecordView& record) {
            if (offset.value >= position) records.emplace_back(offset.value, label_of(record));
            return true;
        });
        require(status.ok(), "a consumer is given a batch that does not parse");
        world_.mark("batches fetched");
        rest = rest.subspan(header->size_bytes);
    }
    return records;
}

bool MeshClient::is_compacted(const std::string& topic) const { return world_.compaction != nullptr && world_.compaction->watches(topic); }

void MeshClient::pass_hole(const std::string& topic, std::uint32_t partition, std::uint64_t& position, std::uint64_t to) const {
    if (!is_compacted(topic) || to <= position) return;
    const auto& made = world_.topics->made(topic);
    if (made.size() == 1) world_.compaction->passed_over({made.front(), PartitionIndex{partition}}, position, to);
    position = to;
}

void MeshClient::pass_rest(const std::string& topic, std::uint32_t partition, std::uint64_t& position, const FetchResponse& fetched) const {
    Offset end = fetched.next_offset.value_or(Offset{});
    for (ByteView rest = body_; !rest.empty(); rest = rest.subspan(parse_batch_header(rest)->size_bytes)) end = parse_batch_header(rest)->end_offset();
    pass_hole(topic, partition, position, end.value);
}

bool MeshClient::pass_hole(const std::string& topic, std::uint32_t partition, std::uint64_t& position, const ErrorResponse& failure) const {
    if (!is_compacted(topic) || failure.status.code != ErrorCode::damaged || !failure.next_offset) return false;
    pass_hole(topic, partition, position, failure.next_offset->value);
    return true;
}

// --- Producer ---

void MeshProducer::make_batch() {
    BatchBuilder builder;
    builder.set_producer(ProducerId{id_}, epoch_, sequence_);
    values_.clear();
    for (std::uint64_t n = random_.between(1, 4); n > 0; --n) {
        values_.push_back(name_ + ":" + std::to_string(made_++));
        if (topic_.compacts)
            add_keyed_record(builder, values_.back(), random_, topic_, PartitionIndex{partition_});
        else
            builder.add(1'000, std::nullopt, as_bytes(values_.back()));
    }
    batch_ = builder.finish();
}

void MeshProducer::ask(std::uint64_t now_us) {
    if (winding_down && is_idle()) {
        next_us_ = UINT64_MAX;
        return;
    }
    if (batch_.empty() && world_.producers_rest && random_.one_in(8)) return again_in(now_us, random_.between(1'500'000, 6'000'000));
    if (batch_.empty()) make_batch();
    ProduceRequest request;
    request.topic = topic_.name;
    request.partition = PartitionIndex{partition_};
    request.acks = acks_all_ ? Acks::all : Acks::leader;
    if (!acks_all_) asked_epochs_ = world_.leading(topic_.name, partition_);
    send(now_us, request, batch_);
}

std::optional<std::pair<std::string, std::uint32_t>> MeshProducer::promised_by(const Buffer& answer) const {
    if (acks_all_ || response_correlation_id(answer) != asked_) return std::nullopt;
    const auto response = decode_response(answer, asked_index_);
    if (!response.ok() || !std::holds_alternative<ProduceResponse>(response->body)) return std::nullopt;
    return std::pair(topic_.name, partition_);
}

void MeshProducer::on_refused(std::uint64_t now_us, const Status& status) {
    if (is_passing(status.code)) {
        if (random_.one_in(2)) node_ = random_.index(world_.nodes);
        return again_in(now_us, random_.between(5'000, 60'000));
    }
    // Another topic of that name knows nothing of the one before, and what acks=leader had stored may be gone with its leader: the producer
    // goes on in a new epoch, with new records.
    const bool forgot = status.code == ErrorCode::out_of_order_sequence || status.code == ErrorCode::unknown_producer;
    const bool is_another = world_.topics->may_be_another(topic_.name);
    const bool may_forget = !acks_all_ || (topic_.expires() && !world_.copies_producers) || is_another || world_.topics->may_be_gone(topic_) || world_.history->has_given_up();
    if (!forgot || !may_forget) violated(name_ + " is refused: " + status.message);
    if (acks_all_ && is_another) world_.mark("producers met another topic");
    ++epoch_;
    sequence_ = 0;
    batch_.clear();
    again_in(now_us, 1'000);
}

void MeshProducer::on_stored(const ProduceResponse& stored) {
    const std::uint64_t offset = stored.offset.value;
    world_.note(name_ + " is told: " + values_.front() + " and " + std::to_string(values_.size() - 1) + " more are at offset " +
                std::to_string(offset) + (stored.duplicate ? ", again" : "") + " on " + std::to_string(stored.durable_copies));
    if (stored.duplicate) world_.mark("retries recognised");
    const auto topic = world_.topic_of(topic_.name, partition_, offset, values_.front());
    if (!topic && acks_all_ && !topic_.expires() && !world_.topics->may_be_gone(topic_)) violated("'" + values_.front() + "' is acknowledged at offset " + std::to_string(offset) + ", and in no log");
    if (!topic || world_.topics->is_deleted(*topic)) return;  // gone already
    const PartitionId partition{*topic, PartitionIndex{partition_}};
    for (std::size_t i = 0; i < values_.size(); ++i) {
        if (acks_all_)
            world_.history->fixed(partition, offset + i, values_[i], "acknowledged");
        else
            world_.history->promised_by_leader(partition, offset + i, values_[i], asked_epochs_[*topic]);
    }
    if (acks_all_) world_.history->acknowledged += values_.size();
}

void MeshProducer::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) return on_refused(now_us, failure->status);
    on_stored(std::get<ProduceResponse>(response.body));
    sequence_ += static_cast<std::uint32_t>(values_.size());
    batch_.clear();
    again_in(now_us, random_.magnitude(500, 50'000));
}

// --- Consumer ---

void MeshConsumer::ask(std::uint64_t now_us) {
    FetchRequest request;
    request.topic = topic_.name;
    request.partition = PartitionIndex{partition_};
    request.offset = Offset{position_};
    request.plain = random_.one_in(2);
    request.max_wait_ms = static_cast<std::uint32_t>(random_.below(150));
    request.any_replica = last_id_ % 2 == 1;  // by turns, so that it goes to and fro between followers and leaders
    if (topic_.compacts && !random_.one_in(4)) request.isolation = Isolation::committed;
    send(now_us, request);
}

void MeshConsumer::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) {
        const ErrorCode code = failure->status.code;
        if (pass_hole(topic_.name, partition_, position_, *failure)) return again_in(now_us, 1'000);
        if (const auto next = behind_lost(*failure)) {
            position_ = *next;
            return again_in(now_us, 1'000);
        }
        // Nothing says yet that they are lost: whoever has them may be away.
        if (code == ErrorCode::damaged && !failure->next_offset) {
            world_.mark("consumers told of damage");
            return again_in(now_us, random_.between(5'000, 100'000));
        }
        if (code == ErrorCode::offset_out_of_range && topic_.expires() && failure->next_offset && failure->next_offset->value > position_) {
            world_.mark("consumers overtaken by retention");
            position_ = failure->next_offset->value;
            return again_in(now_us, 1'000);
        }
        // Another topic of that name: its records begin anew.
        const bool may_begin_anew = world_.topics->may_be_another(topic_.name) || world_.topics->may_be_gone(topic_);
        // A node that lost a part of its journal may know a deleted one again for a while, but has none of its records.
        const bool is_back = code == ErrorCode::damaged && !world_.topics->exists(topic_.name);
        const bool begins_anew = is_back || (code == ErrorCode::offset_out_of_range && may_begin_anew);
        if (begins_anew) world_.mark("consumers met another topic");
        if (begins_anew) position_ = 0;
        if (!begins_anew && !is_passing(code) && code != ErrorCode::storage_failed)
            violated("a consumer at " + std::to_string(position_) + " is refused: " + failure->status.message);
        node_ = random_.index(world_.nodes);
        return again_in(now_us, random_.between(5'000, 100'000));
    }
    const auto& fetched = std::get<FetchResponse>(response.body);
    if (!world_.topics->may_be_another(topic_.name) && !world_.topics->may_be_gone(topic_) && !world_.topics->made(topic_.name).empty()) {
        const PartitionId partition{world_.topics->made(topic_.name).front(), PartitionIndex{partition_}};
        if (!world_.history->shown_watermark(partition, fetched.high_watermark.value)) world_.mark("read from a leader that had to catch up");
    }
    for (const auto& [offset, value] : records_of(fetched, position_)) {
        pass_hole(topic_.name, partition_, position_, offset);
        require(offset == position_, "a consumer is given another offset than the next");
        const auto topic = world_.topic_of(topic_.name, partition_, position_, value);
        if (!topic && !topic_.expires() && !world_.topics->may_be_gone(topic_)) violated("a consumer is shown '" + value + "' at " + std::to_string(position_) + ", which is in no log");
        if (topic && !world_.topics->is_deleted(*topic))
            world_.history->fixed({*topic, PartitionIndex{partition_}}, position_, value, "shown to a consumer");
        ++world_.history->read;
        ++position_;
    }
    pass_rest(topic_.name, partition_, position_, fetched);
    // At the end of the log it would never meet what compaction has changed.
    if (topic_.compacts && random_.one_in(40)) position_ = random_.between(std::min(fetched.start.value, position_), position_);
    again_in(now_us, random_.magnitude(1'000, 100'000));
}

// --- Reader ---

namespace {

// Longer than a node that sent the request on waits for the other's answer.
constexpr std::uint64_t kMustAnswerWithinUs = 15'000'000;

}  // namespace

MeshReader::MeshReader(std::string name, Random random, ClientWorld& world, std::string topic, PartitionId partition, std::size_t node,
                       std::uint64_t end)
    : MeshClient(std::move(name), random, world), topic_(std::move(topic)), partition_(partition), end_(end) {
    node_ = node;
}

void MeshReader::ask(std::uint64_t now_us) {
    if (is_idle()) {
        next_us_ = UINT64_MAX;
        return;
    }
    FetchRequest request;
    request.topic = topic_;
    request.partition = partition_.partition;
    request.offset = Offset{position_};
    request.plain = random_.one_in(2);
    if (is_compacted(topic_)) request.isolation = Isolation::committed;
    send(now_us, request);
    next_us_ = now_us + kMustAnswerWithinUs;
}

std::string MeshReader::state() const {
    return name_ + " is at " + std::to_string(position_) + " of " + std::to_string(end_) + (refused_.empty() ? "" : ", refused: " + refused_);
}

void MeshReader::on_silence(std::uint64_t) { violated(name_ + " at " + std::to_string(position_) + " is not answered, in a mesh without faults"); }

void MeshReader::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) {
        if (const auto next = behind_lost(*failure)) {
            position_ = *next;
            return again_in(now_us, 1'000);
        }
        const auto start = failure->next_offset;
        if (failure->status.code == ErrorCode::offset_out_of_range && start && world_.history->has_expired(partition_, position_)) {
            position_ = std::max(position_, start->value);
            return again_in(now_us, 1'000);
        }
        if (!is_passing(failure->status.code)) violated(name_ + " is refused: " + failure->status.message);
        refused_ = failure->status.message;
        return again_in(now_us, 100'000);
    }
    const auto& fetched = std::get<FetchResponse>(response.body);
    for (const auto& [offset, value] : records_of(fetched, position_)) {
        pass_hole(topic_, partition_.partition.value, position_, offset);
        require(offset == position_, "a reader is given another offset than the next");
        world_.history->fixed(partition_, position_, value, "read in the end");
        ++position_;
    }
    pass_rest(topic_, partition_.partition.value, position_, fetched);
    again_in(now_us, 1'000);
}

// --- Rescuer ---

void MeshRescuer::ask(std::uint64_t now_us) {
    if (damaged_.empty()) return send(now_us, ClusterHealthRequest{});
    const std::size_t slash = damaged_.find('/');
    const std::string topic = damaged_.substr(0, slash);
    send(now_us, RecoverTopicRequest{topic, PartitionIndex{static_cast<std::uint32_t>(std::stoul(damaged_.substr(slash + 1)))}, true, true});
    next_us_ = now_us + 10'000'000;
    damaged_.clear();
}

void MeshRescuer::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* health = std::get_if<ClusterHealthResponse>(&response.body))
        for (const HealthProblem& each : health->problems)
            if (each.kind == "records_damaged") damaged_ = each.subject;
    if (!damaged_.empty()) world_.mark("people told of damage");
    node_ = random_.index(world_.nodes);
    again_in(now_us, random_.magnitude(10'000, 3'000'000));
}

// --- Admin ---

bool MeshAdmin::is_wrong(const MeshTopic& topic) const {
    const bool is_there = world_.topics->exists(topic.name);
    if (winding_down) return is_there != topic.stays;
    return topic.comes_and_goes || !is_there;
}

bool MeshAdmin::is_idle() const {
    return std::none_of(topics_.begin(), topics_.end(), [this](const MeshTopic& each) { return is_wrong(each); });
}

void MeshAdmin::ask(std::uint64_t now_us) {
    std::vector<const MeshTopic*> some;
    for (const MeshTopic& each : topics_)
        if (is_wrong(each)) some.push_back(&each);
    if (some.empty()) return again_in(now_us, 50'000);
    const MeshTopic& topic = *some[random_.index(some.size())];
    if (world_.topics->exists(topic.name))
        send(now_us, DeleteTopicRequest{topic.name});
    else
        create(now_us, topic);
    next_us_ = now_us + 3'000'000;
}

void MeshAdmin::create(std::uint64_t now_us, const MeshTopic& topic) {
    const std::string min_insync = std::to_string(topic.min_insync);
    CreateTopicRequest request{topic.name, topic.partitions, topic.replicas, {{"min_insync", min_insync}}};
    if (!topic.retention.empty()) request.config.emplace_back("retention", topic.retention);
    if (!topic.retention_bytes.empty()) request.config.emplace_back("retention_bytes", topic.retention_bytes);
    const std::string tombstone_retention = std::to_string(topic.tombstone_ms) + "ms", lag = std::to_string(topic.compaction_lag_ms) + "ms";
    if (topic.compacts)
        request.config.insert(request.config.end(), {{"cleanup", topic.expires() ? "compact,delete" : "compact"},
                                                     {"tombstone_retention", tombstone_retention}, {"compaction_lag", lag}});
    if (!topic.linger.empty()) request.config.emplace_back("linger", topic.linger);
    if (topic.has_fixed_partitions) request.config.emplace_back("partitions_fixed", "true");
    send(now_us, request);
}

void MeshAdmin::on_response(std::uint64_t now_us, const Response& response) {
    const auto* failure = std::get_if<ErrorResponse>(&response.body);
    if (failure != nullptr && failure->status.code != ErrorCode::topic_exists && !is_passing(failure->status.code))
        violated("topics cannot be changed: " + failure->status.message);
    node_ = random_.index(world_.nodes);
    const bool all_there = std::all_of(topics_.begin(), topics_.end(), [this](const MeshTopic& each) { return world_.topics->exists(each.name); });
    const bool has_deleted = std::holds_alternative<DeleteTopicResponse>(response.body);
    if (world_.admin_rests && has_deleted && !winding_down && random_.one_in(2)) return again_in(now_us, random_.between(700'000, 4'000'000));
    again_in(now_us, all_there && !winding_down ? random_.magnitude(50'000, 3'000'000) : random_.between(1'000, 100'000));
}

}  // namespace sedge::sim
