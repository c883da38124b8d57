#include "node/gateway/mqtt/client/publish_intake.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/support/utf8.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint32_t kLeastLingeringExpiryS = 10;
constexpr std::size_t kSmallPublishBytes = 4U << 10;
constexpr std::size_t kNumberHeaderBytes = 48, kMaxUsedQueues = 64;

}  // namespace

void PublishIntake::set_received(std::vector<PacketId> ids) {
    received_ = std::move(ids);
    std::ranges::sort(received_);
}

void PublishIntake::add_received(PacketId id) { received_.insert(std::ranges::lower_bound(received_, id), id); }

Handling PublishIntake::on_publish(const Publish& publish, bool marks_local) {
    if (is_closing_) return Handling::later;
    if (!publish.properties.topic_alias) return take(publish, marks_local);
    Publish resolved = publish;
    return resolve_alias(resolved) ? take(resolved, marks_local) : Handling::done;
}

bool PublishIntake::resolve_alias(Publish& publish) {
    const std::size_t alias = publish.properties.topic_alias.value_or(0);
    if (alias == 0 || alias > kMaxTopicAliases) {
        core_.wire.fail(Reason::topic_alias_invalid, MqttProblem::malformed, "a topic alias is above the maximum");
        return false;
    }
    aliases_.resize(std::max(aliases_.size(), alias));
    std::string& topic = aliases_[alias - 1];
    if (!publish.topic.empty()) {
        core_.wire.add_alias_bytes(publish.topic.size(), topic.size());
        topic = std::string(publish.topic);
    }
    if (topic.empty()) core_.wire.fail(Reason::protocol_error, MqttProblem::malformed, "a topic alias is not set");
    publish.topic = topic;
    return !topic.empty();
}

Handling PublishIntake::take(const Publish& publish, bool marks_local) {
    SessionServices& services = core_.services;
    if (publish.qos == QoS::exactly_once && handle_repeat(publish.id)) return Handling::done;
    if (publish.qos == QoS::exactly_once && received_.size() >= kMaxUnreleasedAtLimit &&
        (received_.size() >= kMaxUnreleased ||
         (core_.is_persistent() && !services.table.has_capacity_for(core_.terms.user)))) {
        core_.wire.fail(Reason::quota_exceeded, MqttProblem::limit,
                        "the client has too many QoS 2 publishes without PUBREL");
        return Handling::done;
    }
    // A client that exceeds the Receive Maximum, as MQTT.js does, is only slowed down.
    if (pending_.size() >= kReceiveMaximum) return Handling::later;
    if (!core_.rights->is_known || !services.layout.is_ready()) return core_.wait();
    if (!is_open_to_publishers(services.mesh.routes().rules(), publish.topic)) {
        return refuse(publish, Reason::not_authorized, MqttProblem::not_authorized,
                      "the topic '" + std::string(excerpt(publish.topic)) + "' begins with '$', and no rule names it");
    }
    MappedTopic& topic = services.mesh.topic_of(publish.topic);
    if (!core_.rights->allows(Operation::write, topic.name(), as_bytes(publish.topic))) {
        return refuse(
            publish, Reason::not_authorized, MqttProblem::not_authorized,
            "user '" + core_.terms.user + "' may not write " + core_.forbidden_write(topic.name(), publish.topic));
    }
    if (publish.properties.payload_format == 1 && !is_utf8(publish.payload)) {
        return refuse(publish, Reason::payload_format_invalid, MqttProblem::malformed,
                      "a payload is not the UTF-8 that it claims to be");
    }
    // An acknowledged copy must name the topic that gets its record.
    const bool has_topic = publish.retain && publish.qos != QoS::at_most_once ? topic.need_present() : topic.need();
    RetainedStore& retained = services.retained;
    const bool may_retain = !publish.retain || retained.need() || (retained.is_down() && retained.topic().is_known());
    RecordView& record =
        services.records.make(publish, core_.context().wall_ms(), marks_local ? core_.client_id() : "");
    const std::string version = publish.retain ? retained.version_for(record) : std::string();
    core_.complete(record, topic, version);
    if (publish.retain && may_retain && !retained.has_capacity_for(record)) {
        const std::string cause = "a message is not retained: the retained messages have reached mqtt_max_retained";
        if (publish.qos != QoS::at_most_once) return refuse(publish, Reason::quota_exceeded, MqttProblem::limit, cause);
        // No refusal would reach the client, so the message is at least stored and delivered.
        core_.wire.report(MqttProblem::limit, cause);
        Publish plain = publish;
        plain.retain = false;
        return take(plain, marks_local);
    }
    if (!has_topic || !may_retain) {
        const bool is_down = has_topic ? retained.is_down() : topic.is_down();
        return is_down && publish.qos == QoS::at_most_once ? relay_only(record) : core_.wait();
    }
    const std::size_t added_bytes = core_.context().options.delivers_early ? kNumberHeaderBytes : 0;
    if (batch_bytes_of(record) + added_bytes > topic.max_lone_bytes()) {
        if (topic.raise_batch_limit() || !topic.is_current(lookup_ticket_))
            return core_.wait();  // the limit may have been raised
        const std::string cause = "a message exceeds max_batch_bytes of the topic '" + topic.name() + "'";
        // Its sender gets no reply.
        if (publish.qos == QoS::at_most_once)
            gather_loss(services.context.losses, {"mqtt_gap", topic.name(), topic.name(), {}, "too_large", cause, 1});
        return refuse(publish, Reason::quota_exceeded, MqttProblem::too_large, cause);
    }
    lookup_ticket_ = 0;
    return store(publish, topic, record);
}

// Returns true if a publish with this id has arrived before. One that is still pending gets only its own PUBREC.
bool PublishIntake::handle_repeat(PacketId id) {
    if (std::ranges::binary_search(received_, id)) {
        core_.wire.send(Pubrec{id});
        return true;
    }
    return std::ranges::any_of(pending_, [&](const Pending& each) {
        return each.id == id && each.qos == QoS::exactly_once && each.reason == Reason::success;
    });
}

Handling PublishIntake::store(const Publish& publish, MappedTopic& topic, const RecordView& record) {
    SessionServices& services = core_.services;
    Pending pending{{}, {}, publish.id, publish.qos};
    pending.is_staged = publish.qos == QoS::exactly_once && core_.is_persistent();
    // A transaction would overtake what is gathered, and an acknowledgement would wait behind it.
    const bool is_prompt = publish.qos != QoS::at_most_once && topic.sync_policy().linger_ms == 0;
    if (pending.is_staged || (is_prompt && !pending_.empty())) services.context.linger.hurry();
    if (!pending_.empty() && pending.is_staged != is_staging_) return Handling::later;
    if (pending.is_staged) {
        // Half of the budget stays for the other kind, which must go on while transactions cannot.
        if (services.context.memory.queued_bytes >= services.context.memory.max_queued_bytes() / 2 ||
            core_.has_unstored())
            return core_.wait();
        used_queues_.clear();
        core_.lease->stage({&topic, pack_record(record), publish.retain, publish.id});
    } else if (const Handling handling = enqueue(publish, topic, record, pending); !pending.stored.batch) {
        return handling;
    }
    if (topic.sync_policy().linger_ms != 0 &&
        publish.properties.message_expiry_s.value_or(kLeastLingeringExpiryS) < kLeastLingeringExpiryS)
        services.context.linger.hurry();
    is_staging_ = pending.is_staged;
    ++services.context.counters.received_messages;
    add_pending(std::move(pending));
    return Handling::done;
}

// Without a ticket in `pending` the publish is not queued. During an outage a queue takes more small ones of QoS 1,
// since a publish that waits holds up those behind it.
Handling PublishIntake::enqueue(const Publish& publish, MappedTopic& topic, const RecordView& record,
                                Pending& pending) {
    SessionServices& services = core_.services;
    const bool is_relayable = publish.qos == QoS::at_most_once;
    const auto has_room = [&](const PartitionQueue& queue) {
        return queue.has_capacity() ||
               (queue.is_down() && !is_relayable && publish.payload.size() <= kSmallPublishBytes &&
                services.context.memory.queued_bytes < services.context.memory.max_queued_bytes() / 2);
    };
    PartitionQueue& queue = services.queues.queue_for(topic, record);
    PartitionQueue* copies = publish.retain ? &services.queues.queue_for(services.retained.topic(), record) : nullptr;
    if (!has_room(queue) || (copies != nullptr && !has_room(*copies))) {
        const bool is_down = queue.is_down() || (copies != nullptr && copies->is_down()) ||
                             (queue.empty() && services.context.is_storing_down);
        return is_down && is_relayable ? relay_only(record) : core_.wait();
    }
    if (queue.is_down() && is_relayable && !services.relay.deliver_queued(record)) return relay_only(record);
    if (!core_.source) core_.source = services.sources.add(*core_.lease, core_.terms.user, core_.rights);
    core_.source->follow(core_.lease->needs());
    if (copies != nullptr) {
        queue_retained(queue, *copies, record, pending);
    } else {
        queue_record(queue, record, pending);
    }
    return Handling::done;
}

bool PublishIntake::queue_record(PartitionQueue& queue, const RecordView& record, Pending& pending) {
    pending.stored =
        core_.context().options.delivers_early
            ? queue_numbered(queue, queue.topic(), record, pending.retained.batch)
            : queue.add(record, core_.source, core_.task.number(), pending.retained.batch, queue.topic().sync_policy());
    return core_.source->note_name(as_text(record.key.value_or(ByteView())), pending.stored.batch);
}

// The record and its copy leave together. But no copy may be stored before an earlier record of its MQTT topic, which
// would follow it to a new subscriber. And a record that may not count by itself waits for its copy.
void PublishIntake::queue_retained(PartitionQueue& queue, PartitionQueue& copies, const RecordView& record,
                                   Pending& pending) {
    const MappedTopic& topic = queue.topic();
    const RetainedPlace place = core_.services.retained.bound_in(topic, queue.partition());
    const RetainedCopy copy(record, topic.name(), topic.id_tag(), place);
    const bool follows_unstored = place.is_known() && queue_record(queue, record, pending);
    pending.retained = follows_unstored
                           ? core_.services.queues.add_behind(pending.stored, copies, copy.record(), core_.source,
                                                              core_.task.number(), topic.sync_policy().skips_sync)
                           : copies.add(copy.record(), core_.source, core_.task.number(), nullptr, topic.sync_policy());
    if (!place.is_known()) queue_record(queue, record, pending);
}

PublishTicket PublishIntake::queue_numbered(PartitionQueue& queue, const MappedTopic& topic, RecordView record,
                                            const OutcomeRef& after) {
    SessionServices& services = core_.services;
    const std::uint64_t routes = services.mesh.routes().version();
    if (std::exchange(routes_version_, routes) != routes) used_queues_.clear();
    const bool is_first = std::ranges::count(used_queues_, &queue) == 0;
    if (is_first && used_queues_.size() < kMaxUsedQueues) used_queues_.push_back(&queue);
    const std::string number = std::to_string(queue.take_number());
    record.headers.push_back({kNumberHeader, as_bytes(number)});
    const MqttMessage message(std::move(record));
    const bool may_be_early = message.may_be_early() && !is_first && !queue.is_down();
    for (const auto& [task, reader] : services.feeds.index().find(message.topic))
        reader->target().offer_queued(message, topic.name(), queue.partition(), may_be_early);
    return queue.add(message.record, core_.source, core_.task.number(), after, topic.sync_policy());
}

Handling PublishIntake::relay_only(const RecordView& record) {
    core_.services.relay.deliver_unstored(record);
    ++core_.context().counters.received_messages;
    ++core_.context().counters.unstored_messages;
    return Handling::done;
}

void PublishIntake::relay_will(RecordView will) {
    will.timestamp_ms = core_.context().wall_ms();
    if (core_.rights->allows(Operation::write, core_.services.mesh.topic_of(MqttMessage(will).topic).name(), will.key))
        relay_only(will);
}

// MQTT 3.1.1 has no negative acknowledgement, and a positive one would claim that the message is stored. The connection
// closes behind the earlier publishes' acknowledgements. No later one is stored, because the client will repeat those.
Handling PublishIntake::refuse(const Publish& publish, Reason reason, MqttProblem problem, const std::string& cause) {
    lookup_ticket_ = 0;
    core_.wire.report(problem, cause);
    if (publish.qos == QoS::at_most_once) return Handling::done;
    if (core_.wire.version() == Version::v311) {
        is_closing_ = reason != Reason::not_authorized || !core_.context().options.drops_forbidden_publishes;
        if (!is_closing_) {
            ++core_.context().counters.dropped_publishes;
            reason = Reason::success;
        }
    }
    add_pending({{}, {}, publish.id, publish.qos, reason});
    core_.task.wake();
    return Handling::done;
}

void PublishIntake::add_pending(Pending pending) {
    if (pending.qos == QoS::at_most_once && !pending_.empty() && pending_.back().stored.batch == pending.stored.batch) {
        return;  // it needs no acknowledgement, and the one before it already stands for its batch
    }
    pending_.push_back(std::move(pending));
    if (pending_.size() > kUsualWindow) has_usual_window_ = false;
    if (pending_.size() >= (has_usual_window_ ? kUsualWindow : kReceiveMaximum)) core_.context().linger.hurry();
}

void PublishIntake::on_tick() {
    if (!may_have_full_window() || core_.wire.silent_ms() < kTickMs) return;
    has_usual_window_ = true;
    core_.context().linger.hurry();
}

void PublishIntake::on_staged_done(PacketId id, Reason reason) {
    const auto found = std::ranges::find(pending_, true, &Pending::is_staged);
    if (found == pending_.end()) return;
    found->is_staged = false;
    found->reason = reason;
    if (reason == Reason::success) add_received(id);
}

void PublishIntake::advance() {
    auto each = pending_.begin();
    for (; each != pending_.end() && each->is_done(); ++each) {
        Reason reason = each->stored.batch ? each->stored.reason() : each->reason;
        if (each->retained.batch && is_failure(each->retained.reason())) reason = each->retained.reason();
        if (each->qos != QoS::at_most_once) acknowledge(*each, reason);
    }
    pending_.erase(pending_.begin(), each);
    if (pending_.empty()) pending_ = std::vector<Pending>();
}

void PublishIntake::acknowledge(const Pending& pending, Reason reason) {
    if (is_failure(reason) && core_.wire.version() == Version::v311) return core_.wire.close();
    if (pending.qos == QoS::at_least_once) return core_.wire.send(Puback{pending.id, reason});
    if (pending.stored.batch && reason == Reason::success) add_received(pending.id);
    core_.wire.send(Pubrec{pending.id, reason});
}

// After PUBCOMP the client may use the id for a new message, so no later holder may still take that for a repeat.
void PublishIntake::on_pubrel(const Pubrel& pubrel) {
    const auto found = std::ranges::lower_bound(received_, pubrel.id);
    const bool is_known = found != received_.end() && *found == pubrel.id;
    if (is_known) received_.erase(found);
    if (is_known && core_.is_persistent()) core_.store_before_sending();
    core_.wire.send_in_order(Pubcomp{pubrel.id, is_known ? Reason::success : Reason::packet_id_not_found});
}

}  // namespace sedge::gateway::mqtt
