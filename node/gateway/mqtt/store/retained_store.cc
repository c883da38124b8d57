#include "node/gateway/mqtt/store/retained_store.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/store/retained_bursts.h"
#include "schema/mqtt/topic_names.h"
#include "schema/util/quantity.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kRetainedSweepMs = 10'000, kSweepAgainMs = 1'000;
// A node that has not heard of a new topic yet must not delete its messages.
constexpr std::uint64_t kSourceGoneMs = 5'000;
constexpr std::uint64_t kBurstPatienceMs = 15'000;
constexpr std::size_t kRemovalBytes = 256U << 10, kBytesPerRemoval = 192;
constexpr std::size_t kTombstoneBatchBytes = 256U << 10;

std::size_t retained_bytes_of(std::string_view name, const Buffer& packed) {
    constexpr std::size_t kEntryBytes = 144;
    return name.starts_with("$SYS/") && !is_open_to_publishers({}, name) ? 0
                                                                         : kEntryBytes + name.size() + packed.size();
}

}  // namespace

RetainedStore::RetainedStore(EngineContext& context, MeshView& mesh)
    : context_(context),
      mesh_(mesh),
      topic_(mesh.retained_topic()),
      tail_(context, topic_, [this](const RecordView& record) { apply(record); }),
      call_(context.channel) {}

bool RetainedStore::need() {
    progress_ms_ = std::min(progress_ms_, context_.now_ms());
    return topic_.need() && tail_.is_loaded();
}

bool RetainedStore::is_down() const {
    return !tail_.is_loaded() && progress_ms_ != kNeverMs && context_.now_ms() >= progress_ms_ + kOutageMs;
}

bool RetainedStore::has_capacity_for(const RecordView& record) const {
    const std::string_view name = as_text(record.key.value_or(ByteView()));
    if (record.value.value_or(ByteView()).empty() || retained_bytes_of(name, {}) == 0) return true;
    if (bytes_ + batch_bytes_of(record) <= context_.options.max_retained_bytes) return true;
    const auto old = messages_.find(name);
    if (old != messages_.end() && pack_record(record).size() <= old->second.packed.size()) return true;
    ++context_.counters.rejected_retained;
    return false;
}

// --- Versions ---

std::optional<MqttMessage> RetainedStore::last_written(std::string_view name) const {
    const auto kept = messages_.find(name);
    const auto removed = removals_.find(name);
    const bool is_kept =
        kept != messages_.end() && (kept->second.source == nullptr || !kept->second.source->second.is_gone());
    if (!is_kept && removed == removals_.end()) return std::nullopt;
    return MqttMessage(unpack_record(is_kept ? kept->second.packed : removed->second).value_or(RecordView()));
}

std::string RetainedStore::version_for(const RecordView& record) const {
    const std::optional<MqttMessage> last = last_written(as_text(record.key.value_or(ByteView())));
    if (!last || last->version < record.timestamp_ms) return {};
    // This mesh's own messages arrive in their order, so an equal version will do.
    if (last->is_copied) return std::to_string(last->version + 1);
    return last->version == record.timestamp_ms ? std::string() : std::to_string(last->version);
}

bool RetainedStore::outranks(const MqttMessage& copy) const {
    const std::optional<MqttMessage> last = last_written(copy.topic);
    if (!last || last->version != copy.version) return last && last->version > copy.version;
    // Two meshes that wrote in the same millisecond must choose alike.
    return !last->is_copied &&
           as_text(last->record.value.value_or(ByteView())) > as_text(copy.record.value.value_or(ByteView()));
}

// A removal by the sweep has no publisher, and hides no copy.
void RetainedStore::note_removal(const RecordView& record) {
    const MqttMessage message(record);
    if (!message.retain) return;
    RecordView brief{record.timestamp_ms, std::nullopt, std::nullopt, record.headers};
    std::erase_if(brief.headers, [](const RecordHeader& each) { return each.name != kCopiedHeader; });
    const std::string version = std::to_string(message.version);
    brief.headers.push_back({kVersionHeader, as_bytes(version)});
    if (!removals_.insert_or_assign(std::string(message.topic), pack_record(brief)).second) return;
    removal_order_.emplace_back(message.topic);
    for (removal_bytes_ += kBytesPerRemoval + 2 * message.topic.size(); removal_bytes_ > kRemovalBytes;
         removal_order_.pop_front()) {
        removal_bytes_ -= kBytesPerRemoval + 2 * removal_order_.front().size();
        removals_.erase(removal_order_.front());
    }
}

// --- Following the topic ---

void RetainedStore::apply(const RecordView& stored) {
    const std::string_view name = as_text(stored.key.value_or(ByteView()));
    progress_ms_ = context_.now_ms();
    if (name.starts_with(kBurstEndPrefix)) {
        const auto found = bursts_.find(name.substr(kBurstEndPrefix.size()));
        const std::uint64_t number =
            parse_whole_number(as_text(stored.value.value_or(ByteView()))).value_or(UINT64_MAX);
        if (found != bursts_.end())
            std::erase_if(found->second, [&](const Burst& each) { return each.number <= number; });
        return context_.tasks.wake_waiting();
    }
    if (!is_topic_name(name) || retained_bytes_of(name, {}) == 0) return;
    RecordView record = stored;
    Sources::value_type* source = nullptr;
    std::erase_if(record.headers, [&](const RecordHeader& header) {
        if (header.name == kStoredInHeader && record.value && source == nullptr)
            source = source_of(as_text(header.value));
        if (header.name == kBurstHeader) on_burst(as_text(header.value), record.timestamp_ms);
        return header.name == kStoredInHeader || header.name == kBurstHeader;
    });
    if (!record.value) note_removal(record);
    put(record, tail_.position(), source, false);
}

void RetainedStore::keep_locally(const RecordView& record) { put(record, 0, nullptr, true); }

// Each node checks the limit before it writes, so concurrent writes may exceed it. Only a node with a much lower limit
// than the others gets to the point where it leaves messages out.
void RetainedStore::put(const RecordView& record, std::uint64_t offset, Sources::value_type* source, bool is_local) {
    const std::string_view name = as_text(record.key.value_or(ByteView()));
    Entry entry{record.value ? pack_record(record) : Buffer(), offset, source, is_local};
    const std::size_t bytes = retained_bytes_of(name, entry.packed);
    if (const auto old = messages_.find(name); old != messages_.end()) {
        // A message that has only gained its source has no new record.
        const Entry& before = old->second;
        if (before.source == nullptr && !before.is_local && before.packed == entry.packed)
            entry.offset = std::min(offset, before.offset);
        bytes_ -= retained_bytes_of(name, before.packed);
        own_figures_ -= bytes == 0 ? 1 : 0;
        if (before.source != nullptr) --before.source->second.messages;
        messages_.erase(old);
    }
    if (!record.value) return;
    if (bytes != 0 && bytes_ / 2 > context_.options.max_retained_bytes + kMaxTotalQueuedBytes) {
        return context_.environment.on_problem(MqttProblem::limit, 0,
                                               "the mesh has more retained messages than this node may keep in memory");
    }
    messages_.emplace(name, std::move(entry));
    bytes_ += bytes;
    own_figures_ += bytes == 0 ? 1 : 0;
    if (source != nullptr) ++source->second.messages;
    needs_sweep_ = needs_sweep_ || (!is_local && source == nullptr) || MqttMessage(record).expiry_s;
}

RetainedStore::Sources::value_type* RetainedStore::source_of(std::string_view text) {
    if (const auto known = sources_.find(text); known != sources_.end()) return &*known;
    const std::string_view topic = text.substr(0, text.find('/'));
    const auto tag = parse_whole_number(text.substr(std::min(topic.size() + 1, text.size())));
    if (!tag || !check_rule({"#", std::string(topic)}).ok() || sources_.size() >= limits::kMaxTopics) return nullptr;
    return &*sources_.emplace(text, Source{&mesh_.follow(topic), *tag}).first;
}

// --- Bursts ---

void RetainedStore::on_burst(std::string_view text, std::uint64_t timestamp_ms) {
    const std::size_t slash = text.rfind('/');
    const auto number = slash == std::string_view::npos ? std::nullopt : parse_whole_number(text.substr(slash + 1));
    const bool is_old = !tail_.is_loaded() && context_.wall_ms() > timestamp_ms + kBurstPatienceMs;
    if (!number || is_old || bursts_.size() > limits::kMaxNodes) return;
    std::deque<Burst>& bursts = bursts_[std::string(text.substr(0, slash))];
    while (!bursts.empty() && bursts.front().ends_ms <= context_.now_ms()) bursts.pop_front();
    bursts.push_back({*number, tail_.position(), context_.now_ms() + kBurstPatienceMs});
}

bool RetainedStore::has_settled_below(std::uint64_t offset) {
    for (auto& [node, bursts] : bursts_) {
        while (!bursts.empty() && bursts.front().ends_ms <= context_.now_ms()) bursts.pop_front();
        if (!bursts.empty() && bursts.front().offset < offset) return false;
    }
    return true;
}

// --- Finding ---

std::optional<MqttMessage> RetainedStore::unless_ended(const Entry& entry) const {
    if (entry.source != nullptr && entry.source->second.is_gone()) return std::nullopt;
    MqttMessage message(unpack_record(entry.packed).value_or(RecordView()));
    if (message.is_expired(context_.wall_ms())) return std::nullopt;
    return message;
}

std::optional<MqttMessage> RetainedStore::find(std::string_view name) const {
    const auto found = messages_.find(name);
    return found == messages_.end() ? std::nullopt : unless_ended(found->second);
}

const MappedTopic* RetainedStore::holder_of(std::string_view name) const {
    const auto found = messages_.find(name);
    return found == messages_.end() || found->second.source == nullptr ? nullptr : found->second.source->second.topic;
}

std::optional<MqttMessage> RetainedStore::next(std::string_view filter, std::string& from, std::size_t& steps,
                                               std::uint64_t end) const {
    const std::size_t wildcard = filter.find_first_of("+#");
    if (wildcard == std::string_view::npos) {
        const auto found = from <= filter ? messages_.find(filter) : messages_.end();
        return found == messages_.end() || (found->second.offset >= end && !found->second.is_local)
                   ? std::nullopt
                   : unless_ended(found->second);
    }
    const std::string_view prefix = filter.substr(0, wildcard == 0 ? 0 : wildcard - 1);  // "a/#" also matches "a"
    auto each = messages_.lower_bound(std::max<std::string_view>(prefix, from));
    for (; each != messages_.end() && each->first.starts_with(prefix); ++each, --steps) {
        const bool is_wanted =
            steps > 0 && (each->second.offset < end || each->second.is_local) && matches(filter, each->first);
        auto message = is_wanted ? unless_ended(each->second) : std::nullopt;
        if (!message && steps > 0) continue;
        from = each->first;
        if (message) --steps;
        return message;
    }
    steps = std::max<std::size_t>(steps, 1);  // the search is over
    return std::nullopt;
}

// --- Upkeep ---

void RetainedStore::poll() {
    tail_.poll();
    if (!tail_.is_loaded()) return;
    const bool has_deleted = has_deleted_source();
    if ((needs_sweep_ || has_deleted) && context_.is_due(next_sweep_ms_)) sweep();
}

bool RetainedStore::has_deleted_source() {
    std::erase_if(sources_, [](const auto& each) { return each.second.messages == 0; });
    bool has_any = false;
    for (auto& [text, source] : sources_) {
        const bool is_gone = source.is_gone() && tail_.in_touch_since_ms();
        source.gone_since_ms = is_gone ? std::min(source.gone_since_ms, context_.now_ms()) : kNeverMs;
        has_any = (is_gone && context_.is_due(source.gone_since_ms + kSourceGoneMs)) || has_any;
    }
    return has_any;
}

// Deletes the messages that have ended, and names the topic of those that release 0.2 has stored. The records are
// appended only where this node's copy ends, so that they cannot replace a newer message.
void RetainedStore::sweep() {
    BatchBuilder changes;
    needs_sweep_ = false;
    for (const auto& [name, entry] : messages_) {
        if (entry.is_local) continue;
        MqttMessage message(unpack_record(entry.packed).value_or(RecordView()));
        const Source* source = entry.source == nullptr ? nullptr : &entry.source->second;
        needs_sweep_ = needs_sweep_ || message.expiry_s || source == nullptr;
        const bool is_deleted = source != nullptr && source->gone_since_ms != kNeverMs &&
                                context_.now_ms() >= source->gone_since_ms + kSourceGoneMs;
        if (is_deleted || message.is_expired(context_.wall_ms())) {
            changes.add(context_.wall_ms(), as_bytes(name), std::nullopt);
        } else if (source == nullptr && mesh_.topic_of(name).exists() &&
                   entry.packed.size() < limits::kMaxBatchBytes / 2) {
            const MappedTopic& topic = mesh_.topic_of(name);
            const std::string place = stored_in(topic.name(), topic.seen_id_tag().value_or(0));
            message.record.headers.push_back({kStoredInHeader, as_bytes(place)});
            changes.add(message.record.timestamp_ms, message.record.key, message.record.value, message.record.headers);
        }
        if (changes.size_bytes() >= kTombstoneBatchBytes) break;
    }
    needs_sweep_ = needs_sweep_ || !changes.empty();
    context_.is_due(next_sweep_ms_ = context_.now_ms() + (changes.empty() ? kRetainedSweepMs : kSweepAgainMs));
    if (changes.empty()) return;
    ProduceRequest request;
    request.topic = topic_.name();
    request.partition = PartitionIndex{};
    request.at_offset = Offset{tail_.position()};
    call_.start(
        request, [](const Reply&) {}, changes.finish());
}

}  // namespace sedge::gateway::mqtt
