#include "client/consume/key_changes.h"

#include <utility>

#include "client/consume/key_listing.h"
#include "schema/topics/topic_settings.h"

namespace sedge {
namespace {

// A watch remembers between this many and twice as many of the keys that have changed last.
constexpr std::size_t kWatchedKeys = 1'000'000;
constexpr std::uint32_t kGrowthQuestionMs = 2'000;

}  // namespace

KeyChanges::Impl::Impl(const ConnectOptions& connect, ConsumerOptions options, const TopicInfo& topic,
                       const LastValueTable& present)
    : connection_(connect), consumer_(connect, std::move(options)), topic_(topic.name), topic_id_(topic.id) {
    for (const auto& [key, record] : present.records()) remember(key, sighting_of(record));
}

Status KeyChanges::Impl::start(const std::vector<Assignment>& positions, std::uint32_t timeout_ms) {
    if (Status status = consumer_.assign(positions, timeout_ms); !status.ok()) return status;
    consumer_.follow_topic(topic_);
    return {};
}

KeyUpdates KeyChanges::Impl::poll(std::uint32_t timeout_ms) {
    const Records records = consumer_.poll(timeout_ms);
    KeyUpdates updates{{}, records.problems()};
    std::optional<PartitionHistory> counts;
    for (const ConsumerRecord& each : records) {
        if (!each.key) continue;
        KeyRecord record = key_record_of(each.partition, each.offset, each, each.origin());
        const std::string key(as_text(record.key));
        const auto is_elsewhere = [&](const KeySighting* last) {
            return last != nullptr && last->partition != record.partition;
        };
        if (!counts && is_elsewhere(find(key))) counts = ask_for_counts();
        const KeySighting* last = find(key);
        if (counts && is_elsewhere(last) &&
            !is_later_sighting(record.key, *counts, own_mesh_, sighting_of(record), *last))
            continue;
        remember(key, sighting_of(record));
        updates.records.push_back(std::move(record));
    }
    return updates;
}

PartitionHistory KeyChanges::Impl::ask_for_counts() {
    const Reply reply = connection_.call_until(DescribeTopicRequest{topic_, Operation::read}, kGrowthQuestionMs);
    const auto* described = std::get_if<TopicResponse>(&reply.body);
    if (!reply.status.ok() || described == nullptr) return {1};  // the timestamps decide
    if (std::exchange(topic_id_, described->topic.id) != described->topic.id) {
        recent_.clear();
        older_.clear();
    }
    PartitionHistory counts = partition_counts_of(described->topic);
    if (const auto own_mesh = ask_for_mesh_tag(connection_, counts, kGrowthQuestionMs); own_mesh.ok())
        own_mesh_ = *own_mesh;
    return counts;
}

const KeySighting* KeyChanges::Impl::find(const std::string& key) const {
    for (const Sightings* each : {&recent_, &older_}) {
        if (const auto found = each->find(key); found != each->end()) return &found->second;
    }
    return nullptr;
}

void KeyChanges::Impl::remember(const std::string& key, const KeySighting& sighting) {
    if (recent_.size() == kWatchedKeys) older_ = std::exchange(recent_, {});
    recent_[key] = sighting;
}

KeyChanges::KeyChanges(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
KeyChanges::~KeyChanges() = default;

KeyUpdates KeyChanges::poll(std::uint32_t timeout_ms) { return impl_->poll(timeout_ms); }
Consumer::Trouble KeyChanges::trouble() const { return impl_->consumer().trouble(); }

}  // namespace sedge
