#include "node/gateway/mqtt/retained/retained_store.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/keys/write_rank.h"
#include "schema/mqtt/topic_names.h"
#include "schema/mqtt/topic_tags.h"
#include "schema/support/printable.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kBytesPerMessage = 144;
constexpr std::size_t kMaxClearedBytes = 1U << 20, kBytesPerCleared = 256;
// A copy has so many headers and bytes more than its record.
constexpr std::size_t kCopyHeaders = 4, kCopyHeaderBytes = 1024;

bool is_own_figure(std::string_view name) { return name.starts_with("$SYS/") && !is_open_to_publishers({}, name); }

std::string_view name_of(const RecordView& record) { return as_text(record.key.value_or(ByteView())); }

}  // namespace

RetainedStore::RetainedStore(EngineContext& context, MeshView& mesh)
    : context_(context),
      mesh_(mesh),
      topic_(mesh.retained_topic()),
      tail_(context, topic_, [this](const RecordView& record) { apply(record); }, kRetainedPaceMs) {}

bool RetainedStore::need() {
    progress_ms_ = std::min(progress_ms_, context_.now_ms());
    return topic_.need() && tail_.is_loaded();
}

bool RetainedStore::is_down() const {
    return !tail_.is_loaded() && progress_ms_ != kNeverMs && context_.now_ms() >= progress_ms_ + kOutageMs;
}

// A copy may arrive before the seam that orders it.
void RetainedStore::poll() {
    tail_.poll();
    count_holdings();
    const std::uint64_t version = mesh_.routes().version() + mesh_.version();
    if (ordered_version_ == version) return;
    ordered_version_ = version;
    drop_uncopied_if([this](const Slot& slot) { return !replaces(mesh_.routes(), *slot.uncopied, slot.copy); });
}

// --- For publishers ---

bool RetainedStore::has_room_for(const RecordView& record) const {
    if (record.value.value_or(ByteView()).empty() || is_own_figure(name_of(record))) return true;
    if (bytes_ + batch_bytes_of(record) <= context_.options.max_retained_bytes) return true;
    const auto old = slots_.find(name_of(record));
    if (old != slots_.end() && old->second.bytes != 0 &&
        pack_record(record).size() <= old->second.shown().packed.size())
        return true;
    const std::uint64_t user = context_.options.is_secured ? user_of(name_of(record)) : FairShares::kNoUser;
    const Demand demand{"mqtt_retained", context_.options.max_retained_bytes, bytes_, batch_bytes_of(record)};
    return context_.counters.users.admits(demand, user, held_bytes_);
}

std::uint64_t RetainedStore::user_of(std::string_view name) const {
    return holders_.holder_of(topic_for(mesh_.routes().rules(), name), name);
}

// A mesh that is far from its limit needs no list of users.
void RetainedStore::count_holdings() {
    if (!context_.options.is_secured || bytes_ < context_.options.max_retained_bytes / 4) return;
    holders_.poll();
    const std::uint64_t version = holders_.version() + mesh_.routes().version();
    if (holders_.version() == 0 || held_version_ == version) return;
    held_version_ = version;
    held_bytes_ = {};
    for (const auto& [name, slot] : slots_) held_bytes_.add(user_of(name), slot.bytes);
}

bool RetainedStore::has_capacity_for(const RecordView& record) const {
    if (has_room_for(record)) return true;
    ++context_.counters.rejected_retained;
    return false;
}

std::string RetainedStore::version_for(const RecordView& record) const {
    const auto slot = slots_.find(name_of(record));
    if (slot == slots_.end() || !slot->second.latest().exists()) return {};
    const MqttMessage last = slot->second.latest().message();
    if (last.version < record.timestamp_ms) return {};
    const std::uint64_t own = MqttMessage(record).version;
    // This mesh's own publishes arrive in their order, and a repeat has the same version in all meshes.
    const bool may_be_equal = (last.is_from_mqtt && !last.is_copied) || stated_rank(record);
    if (own > last.version || (own == last.version && may_be_equal)) return {};
    return std::to_string(last.version + 1);
}

RetainedPlace RetainedStore::bound_in(const MappedTopic& topic, PartitionIndex partition) const {
    const RetainedCheckpoint* checkpoint = checkpoint_of(topic);
    RetainedCheckpoint::Log log{{}, topic.is_of_level_4() ? Offset{} : RetainedCheckpoint::kOnlyCopies};
    if (!tail_.is_loaded()) {
        // A copy without a place would have to precede its record, and so could precede earlier records too.
        log.read_to.offset = topic.seen_end(partition);
        log.counts_from = {};
    } else if (checkpoint != nullptr && checkpoint->logs.has(partition)) {
        log = checkpoint->logs[partition];
    }
    if (log.counts_from == RetainedCheckpoint::kOnlyCopies) return {};
    log.read_to.offset = std::max(log.read_to.offset, restored_end(topic.ancestors(), partition));
    return {RetainedPlace::Kind::bound, partition, log.read_to};
}

void RetainedStore::keep_locally(const RecordView& record) {
    const auto slot = slot_for(name_of(record));
    slot->second.local = std::make_unique<RetainedValue>();
    slot->second.local->set_record(record);
    recount(slot);
}

// --- Following the topic ---

// Each node checks the limit before it writes, so concurrent writes may exceed it. Only a node with a much lower limit
// than the others gets to the point where it leaves messages out.
void RetainedStore::apply(const RecordView& stored) {
    const std::string_view name = name_of(stored);
    progress_ms_ = context_.now_ms();
    if (!is_topic_name(name) || is_own_figure(name)) return apply_note(name, stored.value.value_or(ByteView()));
    RetainedValue copy;
    const std::optional<StoredIn> holder = stored_in_of(stored);
    if (holder && (mesh_.find(holder->topic) != nullptr || check_rule({"#", std::string(holder->topic)}).ok())) {
        copy = {{}, &mesh_.follow(holder->topic), holder->tag};
        const auto place = std::ranges::find(stored.headers, kPlaceHeader, &RecordHeader::name);
        if (place != stored.headers.end()) copy.place = decode_place(holder->tag, place->value);
    }
    copy.read_ms = context_.now_ms();
    const bool is_left_out = stored.value && bytes_ / 2 > context_.options.max_retained_bytes + kMaxTotalQueuedBytes;
    if (is_left_out)
        context_.environment.on_problem(MqttProblem::limit, 0,
                                        "the mesh has more retained messages than this node may keep in memory");
    // The sweep's tombstone has no publisher, and hides no other value.
    if (stored.value || !stored.headers.empty()) copy.set_record(is_left_out ? as_cleared(stored) : stored);
    if (copy.has_payload && (copy.topic == nullptr || copy.is_gone() || MqttMessage(stored).expiry_s))
        ++perishable_copies_;
    if (on_copy_) on_copy_(name, copy);
    take_copy(slot_for(name), std::move(copy));
}

void RetainedStore::apply_note(std::string_view key, ByteView value) {
    if (key.starts_with(kClockKeyPrefix)) context_.ages.on_reading(as_text(value));
    if (!key.starts_with(kCheckpointKeyPrefix)) return;
    const std::string topic(key.substr(kCheckpointKeyPrefix.size()));
    checkpoints_.erase(topic);
    std::optional<RetainedCheckpoint> checkpoint = decode_checkpoint(value);
    if (checkpoint && checkpoints_.size() < limits::kMaxTopics) checkpoints_.emplace(topic, std::move(*checkpoint));
}

// A copy follows the order of the topic while the store loads, and if its record may not count. Otherwise the logs
// decide, also for a copy whose writer knew no place for it.
void RetainedStore::take_copy(Slots::iterator slot, RetainedValue copy) {
    Slot& held = slot->second;
    const RetainedValue& latest = held.latest();
    const bool has_record = copy.place.is_known() || (copy.topic != nullptr && bound_in(*copy.topic, {}).is_known());
    const bool may_stay = tail_.is_loaded() && latest.place.is_known() && (has_record || held.uncopied != nullptr);
    const bool is_of_latest = stands_for(mesh_.routes(), copy, latest);
    const bool awaits_record =
        tail_.is_loaded() && !is_of_latest &&
        (copy.place.kind == RetainedPlace::Kind::bound || (may_stay && has_record && !copy.place.is_known()));
    held.record_due_ms = awaits_record ? context_.now_ms() + kOtherWriteMs : 0;
    if (is_of_latest) {
        copy.place = latest.place;
        set_uncopied(slot, std::nullopt);
    } else if (may_stay && replaces(mesh_.routes(), latest, copy)) {
        held.copy_hidden_at = changes_++;
        set_uncopied(slot, latest);
    } else {
        if (latest.packed != copy.packed) held.changed_at = changes_++;
        set_uncopied(slot, std::nullopt);
    }
    held.copy = std::move(copy);
    held.copy_offset = tail_.position();
    held.local.reset();
    recount(slot);
}

// --- Following the logs ---

const RetainedCheckpoint* RetainedStore::checkpoint_of(const MappedTopic& topic) const {
    const auto found = checkpoints_.find(topic.name());
    return found != checkpoints_.end() && found->second.tag == topic.tag() ? &found->second : nullptr;
}

// What the topic cannot take would hold up all later copies.
bool RetainedStore::fits(const RecordView& record, bool reports) const {
    if (batch_bytes_of(record) + kCopyHeaderBytes <= topic_.max_batch_bytes() &&
        record.headers.size() + kCopyHeaders <= limits::kMaxVersion2Headers) {
        if (!reports) return has_room_for(record);
        if (has_capacity_for(record)) return true;
        context_.environment.on_problem(MqttProblem::limit, 0,
                                        "a record is not retained: the retained messages have reached their limit");
        return false;
    }
    if (reports)
        context_.report_loss({}, "not_retained",
                             "a record for '" + std::string(excerpt(name_of(record))) +
                                 "' is not retained, because it is too large or has too many headers",
                             1);
    return false;
}

// Where no log orders two messages, what this node has seen counts for more than their writers' clocks.
bool RetainedStore::is_older(const Slot& slot, Arrival arrival) const {
    return slot.changed_at < arrival.after_changes ||
           (arrival.is_fresh && slot.latest().message().version > context_.wall_ms());
}

void RetainedStore::on_record(const MappedTopic& topic, PartitionIndex partition, const ChunkRecord& record,
                              Arrival arrival) {
    assert(tail_.is_loaded() && record.message.retain);
    RecordView kept = record.message.record;
    if (is_own_figure(name_of(kept))) return;
    std::erase_if(kept.headers, [](const RecordHeader& each) { return each.name == kCopiedHeader; });
    const std::string origin = std::to_string(record.origin);
    if (record.is_copy) kept.headers.push_back({kCopiedHeader, as_bytes(origin)});
    RetainedValue value{
        {}, &topic, topic.id_tag(), {RetainedPlace::Kind::exact, partition, {record.epoch, record.offset}}};
    value.set_record(kept);
    const auto known = slots_.find(name_of(kept));
    const bool is_known = known != slots_.end(), is_published_here = record.message.is_from_mqtt && !record.is_copy;
    const auto is_latest = [&] { return !is_known || replaces(mesh_.routes(), value, known->second.latest()); };
    const bool was_latest = is_latest();
    if (!was_latest && (record.message.is_from_mqtt || record.is_copy || !is_older(known->second, arrival))) return;
    const bool is_copied = was_latest && is_known && stands_for(mesh_.routes(), known->second.copy, value);
    const std::string version = is_copied || record.message.is_from_mqtt ? std::string() : version_for(kept);
    if (!version.empty()) {
        kept.headers.push_back({kVersionHeader, as_bytes(version)});
        value.set_record(kept);
    }
    if (!was_latest && !is_latest()) return;
    // Links copy the record, which lacks the version that it has gained here. Only a compacted topic repeats it with
    // one.
    if (!version.empty() && !record.is_copy && !topic.is_compacted() && known->second.latest().message().is_copied)
        context_.report_gap(
            "a program's record for '" + std::string(excerpt(name_of(kept))) +
            "' is dated before the retained message from a link, so it replaces that only in this mesh");
    if (!is_copied && !fits(kept, !is_published_here)) {
        // It is too late to refuse the record. The older message takes its place, so that no node retains it later.
        const RetainedValue* old = is_known && !is_published_here ? &known->second.latest() : nullptr;
        const bool keeps_old = old != nullptr && old->has_payload && old->topic == &topic && !old->is_gone();
        value.set_record(keeps_old ? old->message().record : as_cleared(kept));
    }
    const auto slot = slot_for(name_of(kept));
    if (is_copied) {
        slot->second.copy.place = value.place;
        slot->second.record_due_ms = 0;
    }
    set_uncopied(slot, is_copied ? std::nullopt : std::optional(std::move(value)), is_published_here);
    slot->second.changed_at = changes_++;
    slot->second.local.reset();
    recount(slot);
}

void RetainedStore::on_skipped(const MappedTopic& topic, PartitionIndex partition,
                               const RetainedCheckpoint& checkpoint) {
    drop_uncopied_if([&](const Slot& slot) {
        return slot.uncopied->lies_in(topic, partition) &&
               slot.uncopied->place.point < checkpoint.logs[partition].read_to;
    });
}

void RetainedStore::on_missed(const MappedTopic& topic, PartitionIndex partition) {
    drop_uncopied_if([&](const Slot& slot) {
        return slot.copy.lies_in(topic, partition) && !slot.copy.place.is_exact() &&
               slot.copy.message().version >= slot.uncopied->message().version;
    });
}

void RetainedStore::for_each_copy(std::uint64_t position, const OnCopy& visit) const {
    for (const auto& [name, slot] : slots_) {
        if (slot.copy.exists() && slot.copy_offset >= position) visit(name, slot.copy);
    }
}

// --- The slots ---

RetainedStore::Slots::iterator RetainedStore::slot_for(std::string_view name) {
    if (const auto found = slots_.find(name); found != slots_.end()) return found;
    forget_cleared();
    return slots_.try_emplace(std::string(name)).first;
}

void RetainedStore::set_uncopied(Slots::iterator slot, std::optional<RetainedValue> value, bool awaits_copy) {
    if (value) {
        Uncopied& entry = uncopied_[slot->first];
        entry = {std::move(*value), awaits_copy ? context_.now_ms() + kOtherWriteMs : slot->second.record_due_ms};
        slot->second.uncopied = &entry.value;
    } else if (slot->second.uncopied != nullptr) {
        slot->second.uncopied = nullptr;
        uncopied_.erase(slot->first);
    }
}

void RetainedStore::drop_uncopied_if(const std::function<bool(const Slot&)>& is_outdated) {
    for (auto next = uncopied_.begin(); next != uncopied_.end();) {
        const auto slot = slots_.find((next++)->first);
        if (!is_outdated(slot->second)) continue;
        // The copy shows from now on, and must stay outside of the horizons that are older than it is.
        slot->second.changed_at = std::max(slot->second.changed_at, slot->second.copy_hidden_at);
        set_uncopied(slot, std::nullopt);
        recount(slot);
    }
}

void RetainedStore::recount(Slots::iterator slot) {
    auto& [name, held] = *slot;
    messages_ -= held.bytes != 0 ? 1 : 0;
    bytes_ -= held.bytes;
    const std::uint64_t user = held_version_ == 0 ? FairShares::kNoUser : user_of(name);
    held_bytes_.remove(user, held.bytes);
    const bool counts = held.shown().has_payload && !is_own_figure(name);
    held.bytes = counts ? static_cast<std::uint32_t>(kBytesPerMessage + name.size() + held.shown().packed.size()) : 0;
    messages_ += counts ? 1 : 0;
    bytes_ += held.bytes;
    held_bytes_.add(user, held.bytes);
    if (held.shown().has_payload || held.is_listed_as_cleared) return;
    held.is_listed_as_cleared = true;
    cleared_.push_back(name);
    cleared_bytes_ += kBytesPerCleared + 3 * name.size();
}

void RetainedStore::forget_cleared() {
    for (; cleared_bytes_ > kMaxClearedBytes; cleared_.pop_front()) {
        cleared_bytes_ -= kBytesPerCleared + 3 * cleared_.front().size();
        const auto slot = slots_.find(cleared_.front());
        Slot& held = slot->second;
        held.is_listed_as_cleared = false;
        if (held.copy.has_payload || held.latest().has_payload || held.shown().has_payload) continue;
        set_uncopied(slot, std::nullopt);
        slots_.erase(slot);
    }
}

// --- For subscribers ---

std::optional<RetainedStore::Found> RetainedStore::message_within(const Slot& slot, const Horizon& horizon) const {
    const bool takes_copy = horizon.is_without_logs && !slot.local && slot.uncopied != nullptr &&
                            slot.copy.topic == slot.uncopied->topic && !slot.copy.place.is_exact() &&
                            slot.copy.message().version >= slot.uncopied->message().version;
    const RetainedValue& value = takes_copy ? slot.copy : slot.shown();
    if (!value.has_payload || value.is_gone()) return std::nullopt;
    const bool is_within =
        slot.local || slot.changed_at < horizon.changes ||
        (value.place.is_exact() && value.place.point.offset < value.topic->end_in(horizon.ends, value.place.partition));
    if (!is_within && value.place.is_exact()) return std::nullopt;
    Found found{value.message(), !is_within};
    if (is_within && context_.ages.skips_expired(found.message)) return std::nullopt;
    return found;
}

std::optional<RetainedStore::Found> RetainedStore::find(std::string_view name, const Horizon& horizon) const {
    const auto slot = slots_.find(name);
    return slot == slots_.end() ? std::nullopt : message_within(slot->second, horizon);
}

std::optional<MqttMessage> RetainedStore::find(std::string_view name) const {
    const std::optional<Found> found = find(name, {});
    return found ? std::optional(found->message) : std::nullopt;
}

bool RetainedStore::is_in_doubt(std::string_view name) const {
    const auto found = slots_.find(name);
    return found != slots_.end() && found->second.uncopied != nullptr &&
           found->second.copy.place.kind == RetainedPlace::Kind::bound;
}

bool RetainedStore::lies_behind(std::string_view name, const std::vector<TopicOffsets>& ends) const {
    const auto found = slots_.find(name);
    if (found == slots_.end()) return false;
    const RetainedValue& value = found->second.latest();
    const RetainedPlace& place = value.place;
    return place.is_exact() && !value.topic->is_before(ends, place.partition, place.point.offset, place.point.epoch);
}

const MappedTopic* RetainedStore::holder_of(std::string_view name) const {
    const auto found = slots_.find(name);
    return found == slots_.end() ? nullptr : found->second.shown().topic;
}

std::optional<RetainedStore::Found> RetainedStore::next(std::string_view filter, std::string& from, std::size_t& steps,
                                                        const Horizon& horizon) const {
    if (!has_wildcard(filter)) return from <= filter ? find(filter, horizon) : std::nullopt;
    for (auto each = slots_.lower_bound(from); each != slots_.end(); --steps) {
        const bool is_match = matches(filter, each->first);
        auto message = steps > 0 && is_match ? message_within(each->second, horizon) : std::nullopt;
        if (message || steps == 0) {
            from = each->first;
            if (message) --steps;
            return message;
        }
        if (is_match) {
            ++each;
        } else if (const std::optional<std::string> name = next_possible_match(filter, each->first)) {
            each = slots_.lower_bound(*name);
        } else {
            break;
        }
    }
    steps = std::max<std::size_t>(steps, 1);  // the search is over
    return std::nullopt;
}

}  // namespace sedge::gateway::mqtt
