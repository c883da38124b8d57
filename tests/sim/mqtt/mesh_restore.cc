#include "tests/sim/mqtt/mesh_restore.h"

#include <algorithm>
#include <map>

#include "client/cli/backup/sessions_restore.h"
#include "schema/mqtt/topic_names.h"
#include "schema/mqtt/topic_tags.h"
#include "schema/topics/mqtt_topics.h"
#include "tests/sim/mqtt/log_listing.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

using cli::backup::TopicCopy;

RecordView view_of(const LoggedRecord& record) {
    RecordView view;
    view.timestamp_ms = record.timestamp_ms;
    view.key = as_bytes(record.key);
    if (!record.is_tombstone) view.value = as_bytes(record.value);
    for (const auto& [name, value] : record.headers) view.headers.push_back({name, as_bytes(value)});
    return view;
}

void add_to(BatchBuilder& batch, const LoggedRecord& record) {
    const RecordView view = view_of(record);
    batch.add(view.timestamp_ms, view.key, view.value, view.headers);
}

class MeshRestore {
  public:
    explicit MeshRestore(MqttWorld& world) : world_(world) {}

    void back_up();
    void restore();

  private:
    TopicInfo create(std::string_view topic, std::size_t partitions, const TopicConfig& config);
    void append(std::string_view topic, std::uint32_t partition, BatchBuilder& batch);
    void restore_messages(const TopicCopy& copy);
    void restore_sessions();
    void restore_retained();

    MqttWorld& world_;
    cli::backup::Manifest manifest_;
    std::uint64_t backup_ms_ = 0;
    std::map<std::string, std::vector<LoggedRecord>, std::less<>> records_;
    std::map<std::string, std::string, std::less<>> places_;  // by topic; see kStoredInHeader
};

void MeshRestore::back_up() {
    manifest_.mesh_id = world_.site.mesh_id();
    backup_ms_ = world_.time.clock.wall_ms();
    for (const std::string_view topic : {kMqttSessionsTopic, kMqttRetainedTopic})
        records_[std::string(topic)] = world_.read_all(topic);
    for (const char* topic : kMessageTopics) {
        const gateway::Reply reply = world_.ask(DescribeTopicRequest{topic, Operation::read});
        if (reply.error() != nullptr) continue;
        const TopicInfo& info = std::get<TopicResponse>(reply.body).topic;
        TopicCopy& copy = manifest_.copies.emplace_back(TopicCopy{topic, info.id});
        if (const TopicAncestors older = ancestors_of(info); !older.empty())
            copy.restored_from = format_ancestors(older);
        for (const PartitionInfo& partition : info.partitions) {
            const gateway::Reply end =
                world_.ask(ListOffsetsRequest{topic, partition.partition, ListOffsetsRequest::At::end});
            copy.partitions.push_back({Offset{}, std::get<ListOffsetsResponse>(end.body).offset});
        }
        records_[topic] = world_.read_all(topic);
    }
    const gateway::Reply listed = world_.ask(ListMqttRulesRequest{});
    for (const MqttRule& rule : std::get<MqttRulesResponse>(listed.body).rules)
        manifest_.mqtt_rules.emplace_back(rule.filter, rule.topic);
}

void MeshRestore::restore() {
    for (const TopicCopy& copy : manifest_.copies) restore_messages(copy);
    for (const auto& [filter, topic] : manifest_.mqtt_rules)
        require(world_.ask(AddMqttRuleRequest{filter, topic}).error() == nullptr, "a rule is restored");
    restore_sessions();
    restore_retained();
}

TopicInfo MeshRestore::create(std::string_view topic, std::size_t partitions, const TopicConfig& config) {
    CreateTopicRequest request{
        topic, static_cast<std::uint32_t>(partitions), static_cast<std::uint32_t>(world_.site.size()), {}};
    for (const auto& [key, value] : config) request.config.emplace_back(key, value);
    const gateway::Reply reply = world_.ask(request);
    if (const ErrorResponse* error = reply.error()) violated("a restore fails: " + error->status.message);
    return std::get<TopicResponse>(reply.body).topic;
}

void MeshRestore::append(std::string_view topic, std::uint32_t partition, BatchBuilder& batch) {
    if (batch.empty()) return;
    ProduceRequest request;
    request.topic = topic;
    request.partition = PartitionIndex{partition};
    if (topic != kMqttSessionsTopic) request.at_offset = Offset{};  // a node may have stored a seam already
    const gateway::Reply reply = world_.ask(request, batch.finish());
    if (const ErrorResponse* error = reply.error()) violated("a restore fails: " + error->status.message);
}

// The offsets of markers and of aborted records become holes.
void MeshRestore::restore_messages(const TopicCopy& copy) {
    TopicAncestors ancestors{{manifest_.mesh_id, copy.id, backup_ms_}};
    for (const auto& partition : copy.partitions) {
        ancestors.front().ends.push_back({Epoch{}, partition.end});
        ancestors.front().pasts.emplace_back();
    }
    const TopicAncestors older = parse_ancestors(copy.restored_from).value_or(TopicAncestors());
    ancestors.insert(ancestors.end(), older.begin(), older.end());
    const TopicInfo made = create(copy.name, copy.partitions.size(), {});
    world_.pass(world_.time.random.magnitude(1, 1'500));  // a node may look at the topic meanwhile
    const std::string restored_from = format_ancestors_to_fit(ancestors);
    require(world_.ask(AlterTopicRequest{copy.name, {{kRestoredFrom, restored_from}}}).error() == nullptr,
            "a restored topic is told its ancestors");
    places_[copy.name] = mqtt::stored_in(copy.name, mqtt::tag_of(made.id));
    for (std::uint32_t partition = 0; partition < copy.partitions.size(); ++partition) {
        BatchBuilder batch;
        std::uint64_t next = 0;
        const auto skip_to = [&](std::uint64_t offset) {
            if (offset > next) batch.skip(static_cast<std::uint32_t>(offset - next));
            next = offset + 1;
        };
        for (const LoggedRecord& record : records_[copy.name]) {
            if (record.partition != partition) continue;
            skip_to(record.offset);
            add_to(batch, record);
        }
        skip_to(copy.partitions[partition].end.value);
        append(copy.name, partition, batch);
    }
}

void MeshRestore::restore_sessions() {
    cli::backup::SessionsRestore sessions(manifest_);
    for (const LoggedRecord& record : records_[std::string(kMqttSessionsTopic)]) sessions.add(view_of(record));
    BatchBuilder batch;
    sessions.for_each_record(backup_ms_, [&](const std::string& key, const Buffer& value) {
        batch.add(backup_ms_, as_bytes(key), ByteView(value));
    });
    create(kMqttSessionsTopic, 1, {kMqttTopicSettings.begin(), kMqttTopicSettings.end()});
    append(kMqttSessionsTopic, 0, batch);
}

void MeshRestore::restore_retained() {
    BatchBuilder batch;
    for (LoggedRecord& record : records_[std::string(kMqttRetainedTopic)]) {
        if (!mqtt::is_topic_name(record.key)) continue;
        for (auto& [name, value] : record.headers) {
            if (name == mqtt::kStoredInHeader) value = places_[value.substr(0, value.find('/'))];
        }
        add_to(batch, record);
    }
    create(kMqttRetainedTopic, 1, {kMqttTopicSettings.begin(), kMqttTopicSettings.end()});
    append(kMqttRetainedTopic, 0, batch);
}

}  // namespace

void restore_onto_new_mesh(MqttWorld& world) {
    MeshRestore restore(world);
    restore.back_up();
    world.replace_mesh();
    restore.restore();
    world.time.note("the mesh is restored");
    world.time.mark("restores");
}

}  // namespace sedge::sim
