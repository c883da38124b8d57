// Consumer groups: requests about them go to whoever leads their topic. What that node decides is a record there, and nobody is told before the
// record is committed.
#include <algorithm>
#include <set>

#include "node/core/broker_monitor.h"
#include "node/core/log/placement.h"

namespace sedge::node {

namespace {

// Of a record that is a batch by itself, as most are.
std::size_t logged_bytes(std::size_t key_bytes, std::size_t value_bytes) { return kBatchHeaderBytes + key_bytes + value_bytes; }

// Their topic keeps the replicas that it is made with, so it is made as late as can be.
bool makes_groups(const RequestBody& body) {
    return std::holds_alternative<GroupHeartbeatRequest>(body) || std::holds_alternative<CommitOffsetsRequest>(body);
}

}  // namespace

bool is_about_groups(const RequestBody& body) {
    return std::holds_alternative<GroupHeartbeatRequest>(body) || std::holds_alternative<CommitOffsetsRequest>(body) ||
           std::holds_alternative<ListGroupsRequest>(body) || std::holds_alternative<DescribeGroupRequest>(body) ||
           std::holds_alternative<DeleteGroupRequest>(body);
}

Status kept_by_nodes() {
    return {ErrorCode::invalid_topic_name, "the topic '" + std::string(kGroupsTopic) + "' belongs to the nodes: they keep the consumer groups in it"};
}

void Broker::State::on_group_request(Now now, const ConnectionId& from, const Request& request) {
    if (Status status = admit(from); !status.ok()) return responder.reject(from, request.correlation_id, std::move(status));
    if (groups.held_bytes >= group_limits::kHeldBytes)
        return responder.reject(from, request.correlation_id, {ErrorCode::busy, "too many answers about groups wait for the replicas; try again"});
    Topic* topic = catalogue.find(kGroupsTopic);
    if (topic == nullptr) {
        if (makes_groups(request.body))
            make_groups_topic(now);
        else if (lifecycle.knows_topics())
            return answer_without_groups(from, request);
        return responder.reject(from, request.correlation_id, {ErrorCode::not_leader, "the topic of the consumer groups is being made; try again"});
    }
    if (!prepare_coordinator(now, *topic->partitions.front()))
        return responder.reject(from, request.correlation_id,
                      {ErrorCode::not_leader, node_name(options) + " does not know yet what the consumer groups have stored; try again"});
    const RoomFor purpose = std::holds_alternative<CommitOffsetsRequest>(request.body) ? RoomFor::records : RoomFor::sharing;
    store_groups(now, *topic, groups.coordinator->on_request(now.monotonic_ms, {from, request.correlation_id}, request.body,
                                                             room_for_groups(now, *topic, purpose)));
}

void Broker::State::answer_without_groups(const ConnectionId& from, const Request& request) {
    GroupCoordinator nothing(catalogue, {});
    const GroupCoordinator::Output out = nothing.on_request(0, {from, request.correlation_id}, request.body, {});
    const ResponseBody& body = out.replies.front().body;
    if (const auto* error = std::get_if<ErrorResponse>(&body)) return responder.reject(from, request.correlation_id, error->status);
    responder.respond(from, request.correlation_id, body);
}

// As many as the mesh has nodes for: the groups must not depend on one of them.
std::uint32_t Broker::State::group_replicas() const {
    const auto ring = choose_ring(cluster.members(), group_limits::kReplicas, loads_of(catalogue));
    const std::set<std::string_view> holders(ring.begin(), ring.end());
    return std::clamp<std::uint32_t>(static_cast<std::uint32_t>(holders.size()), 1, group_limits::kReplicas);
}

void Broker::State::make_groups_topic(Now now) {
    if (now.monotonic_ms < make_groups_topic_ms) return;
    make_groups_topic_ms = now.monotonic_ms + group_limits::kMakeTopicAgainMs;
    on_create_topic(now, nobody(), {0, CreateTopicRequest{kGroupsTopic, 1, group_replicas(), {{"retention", "-1"}}}, 0});
}

void Broker::State::add_groups_problem(std::vector<HealthProblem>& all) const {
    const Topic* topic = catalogue.find(kGroupsTopic);
    if (topic == nullptr || topic->description.replicas > 1 || group_replicas() == 1) return;
    all.push_back({std::string(kGroupsOnOneNode), std::string(kGroupsTopic),
                   "the consumer groups were made when the mesh had one node, and only that keeps how far they have read. `sedge topic delete " +
                       std::string(kGroupsTopic) + " --accept-loss` has them begin anew, on several nodes: stop their members first and note their offsets "
                       "(sedge group describe), then set them again (sedge group seek)"});
}

// --- The coordinator, and the log that it knows everything from ---

// Requires that this node leads the log. False: what it holds is still being read.
bool Broker::State::prepare_coordinator(Now now, Partition& log) {
    if (!lifecycle.knows_all_topics()) return false;  // it would take what it does not know yet for deleted
    const bool is_same = groups.coordinator && groups.log == log.id && groups.epoch == appender.append_epoch(log);
    if (!is_same) {
        stop_coordinating();
        const GroupLimits most{group_record_bytes(), options.max_groups, options.max_group_members, options.max_group_partitions,
                               options.max_group_offsets};
        groups.coordinator = std::make_unique<GroupCoordinator>(catalogue, most);
        groups.log = log.id;
        groups.epoch = appender.append_epoch(log);
        groups.read_to = log.start;
    }
    if (!groups.is_ready) read_groups(now, log);
    return groups.is_ready;
}

bool Broker::State::still_coordinates() {
    const Partition* log = catalogue.find(groups.log);
    return log != nullptr && groups.epoch == appender.append_epoch(*log) && (log->role == nullptr || log->role->leads());
}

std::size_t Broker::State::group_record_bytes() const {
    return std::min(group_limits::kRecordBytes, static_cast<std::size_t>(options.segment_bytes / 8));
}

void Broker::State::stop_coordinating() {
    const GroupsState ended = std::exchange(groups, {});
    const auto tell = [this](const GroupCoordinator::Asker& asker) {
        responder.reject(asker.from, asker.correlation_id,
               {ErrorCode::unconfirmed, node_name(options) + " does not coordinate the consumer groups any more; what was asked for may have been done"});
    };
    for (const HeldGroupReply& each : ended.held) tell(each.to);
    if (ended.coordinator != nullptr)
        for (const GroupCoordinator::Asker& each : ended.coordinator->take_waiting()) tell(each);
}

Offset Broker::State::stored_end(const Partition& log) const {
    return log.role == nullptr ? log.high_watermark : log.role->leader->replicas.own_end();
}

void Broker::State::read_groups(Now now, Partition& log) {
    if (groups.read_id != 0 || now.monotonic_ms < groups.read_again_ms) return;
    if (const auto lost_to = log.lost_until(groups.read_to)) groups.read_to = *lost_to;
    if (groups.read_to >= log.end) {
        groups.is_ready = true;
        return groups.coordinator->begin(now.monotonic_ms);
    }
    groups.read_again_ms = now.monotonic_ms + group_limits::kReadAgainMs;  // unless it brings something
    const Offset end = std::min(stored_end(log), log.next_lost(groups.read_to));
    if (end <= groups.read_to) return;
    groups.read_id = disk.start(ReadRecords{0, log.id, groups.read_to, end, group_limits::kReadBytes}, *this);
}

void Broker::State::on_groups_read(Now now, const ReadResult& result) {
    groups.read_id = 0;
    if (!still_coordinates()) return stop_coordinating();
    Partition& log = *catalogue.find(groups.log);
    if (result.outcome == ReadResult::Outcome::damaged && log.role != nullptr) {
        monitor->on_damage(now, log, groups.read_to, result.next_offset);
        return replicas.resign_if_damaged(now, log);
    }
    if (result.outcome == ReadResult::Outcome::damaged) groups.read_to = std::max(result.next_offset, groups.read_to + 1);
    if (result.outcome == ReadResult::Outcome::failed || (result.outcome == ReadResult::Outcome::found && result.batches.empty())) return;
    const Offset from = groups.read_to;
    const auto restore = [&](Offset offset, const RecordView& record) {
        if (offset < from || !record.key || !record.value) return true;
        groups.bytes_since += logged_bytes(record.key->size(), record.value->size());
        groups.coordinator->restore(as_text(*record.key), *record.value);
        return true;
    };
    for (const SharedBytes& frame : result.batches) {
        for (ByteView rest = frame.view(); !rest.empty();) {
            const auto header = read_batch_header(rest);
            if (!header.ok() || !for_each_record(rest.first(header->size_bytes), restore).ok()) break;
            groups.read_to = std::max(groups.read_to, header->end_offset());
            rest = rest.subspan(header->size_bytes);
        }
    }
    groups.read_again_ms = 0;
    read_groups(now, log);
}

// --- What is decided ---

GroupRoom Broker::State::room_for_groups(Now now, const Topic& topic, RoomFor purpose) {
    if (lifecycle.is_shutting_down()) return {0, stopping(options)};
    if (Status status = replicas.admit(now, topic, *topic.partitions.front(), Acks::all); !status.ok()) return {0, std::move(status)};
    Status status = writes.ensure_capacity(now, SegmentBudget::entry_bytes(group_record_bytes()), RoomFor::records);
    if (status.ok()) return {};
    const bool has_some = status.code == ErrorCode::disk_full &&
                          writes.ensure_capacity(now, SegmentBudget::entry_bytes(group_limits::kRecordBytesIfFull + group_limits::kEnvelopeBytes), purpose).ok();
    return {has_some ? group_limits::kRecordBytesIfFull : 0, std::move(status)};
}

void Broker::State::store_groups(Now now, Topic& topic, GroupCoordinator::Output out) {
    Partition& log = *topic.partitions.front();
    Status stored;
    for (const GroupCoordinator::Record& each : out.records)
        if (stored.ok()) stored = store_group_record(now, topic, each, RoomFor::sharing);
    for (GroupCoordinator::Reply& each : out.replies) hold_group_reply(now, log, std::move(each));
    if (!stored.ok()) return stop_coordinating();  // it knows more than the log does: it has to begin anew
    if (log.role != nullptr && !out.replies.empty()) replicas.renew_lease(now, log);
}

void Broker::State::hold_group_reply(Now now, const Partition& log, GroupCoordinator::Reply reply) {
    HeldGroupReply held{std::move(reply.to), {}, {}, log.end, log.role == nullptr ? 0 : log.role->leader->round + 1, now.monotonic_ms};
    if (auto* error = std::get_if<ErrorResponse>(&reply.body))
        held.refusal = std::move(error->status);
    else
        encode_response(held.to.correlation_id, reply.body, held.answer);
    if (held.answer.size() > limits::kMaxFrameBytes) {
        held.answer = {};
        held.refusal = {ErrorCode::record_too_large, "the answer does not fit a frame"};
    }
    groups.held_bytes += held.bytes();
    groups.held.push_back(std::move(held));
}

Status Broker::State::store_group_record(Now now, Topic& topic, const GroupCoordinator::Record& record, RoomFor purpose) {
    groups.bytes_since += logged_bytes(record.group.size(), record.value.size());
    return appender.append_record(now, topic, *topic.partitions.front(), {now.wall_ms, as_bytes(record.group), ByteView(record.value), nullptr}, purpose);
}

void Broker::State::release_group_replies(Now now) {
    if (groups.held.empty()) return;
    if (!still_coordinates()) return stop_coordinating();
    const Partition& log = *catalogue.find(groups.log);
    const std::uint64_t confirmed = log.role == nullptr ? UINT64_MAX : replicas.confirmed_round(now, log);
    for (; !groups.held.empty(); groups.held.pop_front()) {
        HeldGroupReply& each = groups.held.front();
        const bool is_sure = each.end <= log.high_watermark && each.round <= confirmed;
        if (!is_sure && now.monotonic_ms < each.since_ms + mesh_limits::kConfirmWithinMs) return;
        groups.held_bytes -= each.bytes();
        if (!is_sure) each.refusal = {ErrorCode::unconfirmed, "the replicas did not confirm it in time; a change may have been made all the same"};
        if (each.refusal.ok())
            responder.deliver({each.to.from, std::move(each.answer), {}, 0});
        else
            responder.reject(each.to.from, each.to.correlation_id, std::move(each.refusal));
    }
}

// --- Time ---

void Broker::State::tick_groups(Now now) {
    if (!groups.coordinator) return;
    if (!still_coordinates()) return stop_coordinating();
    Topic& topic = *catalogue.find(groups.log.topic);
    if (!prepare_coordinator(now, *topic.partitions.front())) return;
    if (now.monotonic_ms >= groups.coordinator->next_tick_ms())
        store_groups(now, topic, groups.coordinator->on_tick(now.monotonic_ms, room_for_groups(now, topic, RoomFor::sharing)));
    if (groups.is_ready) shorten_groups_log(now, topic);
}

std::uint64_t Broker::State::next_groups_tick_ms() const {
    if (!groups.coordinator) return UINT64_MAX;
    const std::uint64_t held_ms = groups.held.empty() ? UINT64_MAX : groups.held.front().since_ms + mesh_limits::kConfirmWithinMs;
    if (!lifecycle.knows_all_topics()) return held_ms;
    if (groups.is_ready) return std::min(held_ms, groups.coordinator->next_tick_ms());
    return groups.read_id != 0 ? held_ms : std::min(held_ms, groups.read_again_ms);
}

void Broker::State::shorten_groups_log(Now now, Topic& topic) {
    Partition& log = *topic.partitions.front();
    if (groups.snapshot && groups.snapshot->end) {
        if (log.high_watermark < *groups.snapshot->end || !writes.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) return;
        appender.move_log_start(log, groups.snapshot->begin);
        return groups.snapshot.reset();
    }
    if (!groups.snapshot && groups.bytes_since < std::max(options.group_log_bytes, 4 * groups.snapshot_bytes)) return;
    if (!room_for_groups(now, topic, RoomFor::records).has_all()) return;
    if (!groups.snapshot) {
        appender.flush(now, log);  // a log begins with a whole batch
        groups.snapshot = {log.end};
        groups.snapshot_bytes = 0;
    }
    continue_snapshot(now, topic);
}

// A part at each tick: the whole may be larger than a segment.
void Broker::State::continue_snapshot(Now now, Topic& topic) {
    for (std::size_t bytes = 0; bytes < options.group_log_bytes / 4;) {
        GroupCoordinator::SnapshotCursor behind = groups.snapshot->cursor;
        const auto record = groups.coordinator->next_of_snapshot(behind);
        if (!record) {
            groups.snapshot->end = topic.partitions.front()->end;
            groups.bytes_since = 0;
            return;
        }
        if (!store_group_record(now, topic, *record, RoomFor::records).ok()) return;
        groups.snapshot->cursor = std::move(behind);
        bytes += logged_bytes(record->group.size(), record->value.size());
        groups.snapshot_bytes += logged_bytes(record->group.size(), record->value.size());
    }
}

}  // namespace sedge::node
