#include "client/cli/backup/mqtt_restore.h"

#include <algorithm>
#include <set>

#include "client/cli/backup/record_files.h"
#include "client/cli/backup/sessions_restore.h"
#include "schema/mqtt/packed_record.h"
#include "schema/mqtt/retained_record.h"
#include "schema/mqtt/topic_names.h"
#include "schema/mqtt/topic_tags.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::cli::backup {
namespace {

constexpr std::size_t kMqttMergeBatchBytes = 256U << 10U;
constexpr int kMaxMqttMergeRaces = 200;

bool has_expiry(const Buffer& packed) {
    const RecordView record = mqtt::unpack_record(packed).value_or(RecordView());
    return std::ranges::count(record.headers, mqtt::kExpiryHeader, &RecordHeader::name) > 0;
}

// A node deletes the messages of a deleted topic only some seconds later, so a backup may still have them.
bool has_ended_with_topic(const Buffer& packed, const Manifest& manifest, const TopicCopy& retained) {
    const auto holder = mqtt::stored_in_of(mqtt::unpack_record(packed).value_or(RecordView()));
    if (!holder) return false;
    const auto last =
        std::ranges::find(manifest.copies.rbegin(), manifest.copies.rend(), holder->topic, &TopicCopy::name);
    if (last == manifest.copies.rend()) return manifest.has_all_topics;
    if (mqtt::tag_of(last->id) == holder->tag) return last->state == CopyState::deleted;
    return retained.finished_ms != 0 && last->finished_ms == retained.finished_ms;
}

std::string mqtt_topic_of(const RecordView& record) { return std::string(as_text(record.key.value_or(ByteView()))); }

}  // namespace

bool is_mqtt_state(const TopicCopy& copy) { return copy.name == kMqttSessionsTopic || copy.name == kMqttRetainedTopic; }

Status MqttRestore::restore_rules() {
    if (manifest_.mqtt_rules.empty()) return {};
    const auto present = mesh_.mqtt_rules();
    if (!present.ok()) return present.status();
    for (const auto& [filter, topic] : manifest_.mqtt_rules) {
        if (std::ranges::count(*present, filter, &MqttRule::filter) > 0) continue;
        if (Status status = mesh_.call({}, AddMqttRuleRequest{filter, topic}).status; !status.ok()) return status;
    }
    return {};
}

Status MqttRestore::restore_state(std::size_t copy, std::uint32_t replicas,
                                  const std::vector<UserInfo>& restored_users) {
    const PartitionAddress to{manifest_.copies[copy].name, {}};
    if (Status status = create_if_missing(to, replicas); !status.ok()) return status;
    if (to.topic == kMqttSessionsTopic) return restore_sessions(copy, to, restored_users);
    Messages messages;
    const Status status = read_retained(copy, false, messages);
    std::erase_if(messages, [&](const auto& each) {
        return has_ended_with_topic(each.second, manifest_, manifest_.copies[copy]);
    });
    return status.ok() ? restore_retained(std::move(messages), to) : status;
}

Status MqttRestore::restore_retained_of(const std::vector<std::size_t>& copies, std::uint32_t replicas) {
    const PartitionAddress to{std::string(kMqttRetainedTopic), {}};
    Messages messages;
    for (std::size_t copy = 0; copy < manifest_.copies.size(); ++copy) {
        if (manifest_.copies[copy].name != to.topic) continue;
        messages.clear();
        if (Status status = read_retained(copy, true, messages); !status.ok()) return status;
    }
    std::erase_if(messages, [&](const auto& each) {
        const auto holder = mqtt::stored_in_of(mqtt::unpack_record(each.second).value_or(RecordView()));
        return !holder || std::ranges::none_of(copies, [&](std::size_t copy) {
            return mqtt::tag_of(manifest_.copies[copy].id) == holder->tag;
        });
    });
    const Status status = messages.empty() ? Status{} : create_if_missing(to, replicas);
    return status.ok() ? restore_retained(std::move(messages), to) : status;
}

// A node may have died since the plan. These topics gain their missing replicas by themselves.
Status MqttRestore::create_if_missing(const PartitionAddress& to, std::uint32_t replicas) {
    if (admin_.describe_topic(to.topic).ok()) return {};
    for (;; --replicas) {
        const auto made =
            admin_.create_topic({to.topic, 1, replicas, {kMqttTopicSettings.begin(), kMqttTopicSettings.end()}});
        if (made.ok() || made.status().code == ErrorCode::topic_exists) return {};
        if (made.status().code != ErrorCode::invalid_config || replicas <= 1) return made.status();
    }
}

Status MqttRestore::read(std::size_t copy, const std::function<void(const RecordView&)>& on_record) const {
    const PartitionCopy& partition = manifest_.copies[copy].partitions.front();
    RecordReader reader(directory_, {copy, {}}, partition, partition.start);
    for (;;) {
        const auto batch = reader.next();
        if (!batch.ok()) return batch.status();
        if (batch->empty()) return {};
        Status status = for_each_record(*batch, [&](Offset /*offset*/, const RecordView& record) {
            on_record(record);
            return true;
        });
        if (!status.ok()) return status;
    }
}

Status MqttRestore::append(const PartitionAddress& to, BatchBuilder& batch, std::optional<Offset> at) {
    if (batch.empty()) return {};
    ProduceRequest request;
    request.topic = to.topic;
    request.partition = to.partition;
    request.at_offset = at;
    return mesh_.call(to, request, SharedBytes::take(batch.finish())).status;
}

Status MqttRestore::restore_sessions(std::size_t copy, const PartitionAddress& to,
                                     const std::vector<UserInfo>& restored_users) {
    SessionsRestore sessions(manifest_);
    Status status = read(copy, [&](const RecordView& record) { sessions.add(record); });
    SessionsRestore present(manifest_);
    Offset position;
    if (status.ok()) status = mesh_.read_to_end(to, position, [&](const RecordView& record) { present.add(record); });
    if (!status.ok()) return status;
    const auto topic = admin_.describe_topic(to.topic);
    const bool is_own_mesh = topic.ok() && topic->id == manifest_.copies[copy].id;
    const auto users = users_of_sessions(restored_users, is_own_mesh);
    if (!users.ok()) return users.status();
    orphans_ = sessions.clients_with(SessionUsers::Verdict::other, *users);
    matched_by_name_ = sessions.clients_with(SessionUsers::Verdict::only_name_known, *users);
    sessions.drop_orphans(*users);
    sessions.drop_wills(present, is_own_mesh);

    const std::uint64_t backup_ms = manifest_.copies[copy].finished_ms;
    BatchBuilder batch;
    const auto write = [&](const std::string& key, std::optional<ByteView> value) {
        if (status.ok() && batch.size_bytes() + value.value_or(ByteView()).size() > kMqttMergeBatchBytes)
            status = append(to, batch, std::nullopt);
        if (status.ok()) batch.add(backup_ms, as_bytes(key), value);
    };
    if (const std::optional<UserIds>& ids = users->of_mesh) {
        for (const std::string& key : sessions.displace_orphans(present, *ids)) write(key, std::nullopt);
    }
    kept_sessions_ = sessions.queues_outranked_by(present);
    sessions.for_each_record(backup_ms,
                             [&](const std::string& key, const Buffer& value) { write(key, ByteView(value)); });
    return status.ok() ? append(to, batch, std::nullopt) : status;
}

Result<SessionUsers> MqttRestore::users_of_sessions(const std::vector<UserInfo>& restored, bool is_own_mesh) {
    SessionUsers users{.of_backup = manifest_.latest_user_ids};
    UserIds saved = manifest_.user_ids.value_or(UserIds());
    for (const UserInfo& user : restored) users.restored.insert(*saved.emplace(user.name, kUnnumberedUser).first);
    if (!is_own_mesh) return users;
    auto present = mesh_.user_ids();
    if (!present.ok()) return present.status();
    users.of_mesh = std::move(present).value();
    return users;
}

// A message ends with the topic that it names, and the restore has given that another id.
void MqttRestore::name_new_topic(RecordView& record) {
    const auto header = std::ranges::find(record.headers, mqtt::kStoredInHeader, &RecordHeader::name);
    if (header == record.headers.end()) return;
    const std::string& place = place_in(as_text(header->value).substr(0, as_text(header->value).find('/')));
    header->value = as_bytes(place);
    if (place.empty()) record.headers.erase(header);
}

const std::string& MqttRestore::place_in(std::string_view topic) {
    const auto [place, is_new] = places_.try_emplace(std::string(topic));
    if (is_new) {
        if (const auto found = admin_.describe_topic(place->first); found.ok())
            place->second = mqtt::stored_in(topic, mqtt::tag_of(found->id));
    }
    return place->second;
}

// A message that has only ended with its topic comes back with that. One that somebody has cleared does not.
bool MqttRestore::is_newer(const RecordView& present) {
    if (!present.value) return !present.headers.empty();
    const std::optional<mqtt::StoredIn> holder = mqtt::stored_in_of(present);
    return holder && place_in(holder->topic) == mqtt::stored_in(holder->topic, holder->tag);
}

// A tombstone without headers says that the message has expired, or has ended with its topic.
Status MqttRestore::read_retained(std::size_t copy, bool with_ended, Messages& messages) const {
    return read(copy, [&](const RecordView& record) {
        const std::string name = mqtt_topic_of(record);
        const auto last = messages.find(name);
        if (with_ended && !record.value && record.headers.empty() && last != messages.end() &&
            !has_expiry(last->second))
            return;
        messages.erase(name);
        if (record.value && mqtt::is_topic_name(name)) messages.emplace(name, mqtt::pack_record(record));
    });
}

// Each batch is appended only where the topic was read to, so it replaces no newer message.
Status MqttRestore::restore_retained(Messages messages, const PartitionAddress& to) {
    Status status;
    Offset position;
    for (int races = 0; status.ok() && !messages.empty();) {
        std::set<std::string> unnamed;  // release 0.2 has named no topic, so a node writes such a message again
        status = mesh_.read_to_end(to, position, [&](const RecordView& present) {
            const std::string name = mqtt_topic_of(present);
            unnamed.erase(name);
            if (present.value && !mqtt::stored_in_of(present)) {
                unnamed.insert(name);
            } else if (is_newer(present)) {
                messages.erase(name);
            }
        });
        for (const std::string& name : unnamed) messages.erase(name);
        BatchBuilder batch;
        for (const auto& [name, packed] : messages) {
            if (!batch.empty() && batch.size_bytes() + packed.size() > kMqttMergeBatchBytes) break;
            RecordView record = mqtt::unpack_record(packed).value_or(RecordView());
            name_new_topic(record);
            batch.add(record.timestamp_ms, as_bytes(name), record.value, record.headers);
        }
        if (status.ok()) status = append(to, batch, position);
        if (status.code == ErrorCode::offset_out_of_range && ++races < kMaxMqttMergeRaces) status = {};
    }
    return status;
}

}  // namespace sedge::cli::backup
