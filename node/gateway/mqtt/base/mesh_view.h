// What the MQTT engine knows of its mesh: which nodes live, and the topics that it uses. Pure.
//
// A topic is created when it is first needed, not at the start. By then the other nodes have usually joined, and an
// operator has had the chance to create it with other settings. If too few nodes live then, it gains replicas later:
// an internal topic through any engine, and a topic of the rules through the one that has created it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"
#include "schema/record_batch.h"

namespace sedge::gateway::mqtt {

// Enough of a topic's id to notice that it was deleted and created again.
std::uint64_t tag_of(const TopicId& id);

class MappedTopic {
  public:
    struct Spec {
        std::uint32_t partitions = 1;
        std::uint32_t replicas = 1;
        std::vector<std::pair<std::string, std::string>> config{};
        bool is_internal = false;
    };

    MappedTopic(EngineContext& context, std::string topic, Spec spec);

    const std::string& name() const { return name_; }
    bool is_known() const { return partitions_ > 0; }
    // Like is_known(), but looks the topic up or creates it. Waiting tasks are woken when that is done.
    bool need();
    // A request has failed. Looks the topic up again, if the error suggests that it has changed.
    void on_error(ErrorCode code);
    // True once a lookup has ended that began after the first call with this ticket, which is 0 at first and then
    // again. Waiting tasks are woken after each lookup.
    bool is_current(std::uint32_t& ticket);

    // These require is_known().
    std::uint64_t tag() const { return tag_; }
    std::uint32_t partitions() const { return partitions_; }
    std::uint32_t partition_of(const RecordView& record) const;
    std::size_t max_batch_bytes() const { return max_batch_bytes_; }
    bool is_replicated() const { return most_replicas_ > 1; }
    ListOffsetsRequest end_request(std::uint32_t partition, Isolation isolation) const;

    void on_metadata(const TopicInfo& info, std::uint32_t storing_nodes);
    void poll();

  private:
    enum class Step : std::uint8_t { none, look_up, create };

    void create(std::uint32_t replicas);
    void on_reply(const Reply& reply);

    EngineContext& context_;
    const std::string name_;
    const Spec spec_;
    RequestChannel::Call call_;
    RequestChannel::Call alter_call_;
    Retry retry_;
    Step step_ = Step::none;
    bool is_needed_ = false;
    std::uint32_t lookups_ = 0;  // that have succeeded
    std::uint64_t tag_ = 0;
    std::uint32_t partitions_ = 0;
    std::size_t max_batch_bytes_ = limits::kDefaultBatchBytes;
    std::uint64_t created_tag_ = 0;
    std::size_t most_replicas_ = 0;
    std::uint64_t next_growth_ms_ = 0;
};

class MeshView {
  public:
    explicit MeshView(EngineContext& context);

    MappedTopic& sessions_topic() { return *sessions_; }
    MappedTopic& retained_topic() { return *retained_; }
    // Of the rules; nullptr for any other name.
    MappedTopic* find(std::string_view name);
    // Where the rules put a message.
    MappedTopic& topic_of(std::string_view mqtt_topic);
    // The topics that may hold a message for this filter.
    std::vector<MappedTopic*> topics_of_filter(std::string_view filter);
    // The MQTT topic of a record whose key is none, or belongs into another topic; empty if the key is the MQTT topic.
    // Otherwise the right to write one topic would be the right to publish under any name.
    // Nothing if a rule gives that name to another topic, too.
    std::optional<std::string> name_of_foreign(const MappedTopic& topic, std::string_view key) const;

    // For how long this node has taken another one for dead or gone, counted from `not_before_ms`; 0 if it lives.
    std::uint64_t dead_for_ms(std::string_view node, std::uint64_t not_before_ms);
    bool is_alive(std::string_view node) const;
    // This node's place among the living nodes, from 0.
    std::size_t rank() const;

    void poll();

  private:
    void on_metadata(const Reply& reply);

    EngineContext& context_;
    std::map<std::string, MappedTopic, std::less<>> topics_;
    MappedTopic* sessions_;
    MappedTopic* retained_;
    MappedTopic* default_ = nullptr;
    RequestChannel::Call call_;
    std::uint64_t next_metadata_ms_ = 0;
    std::vector<std::string> living_;  // sorted
    std::map<std::string, std::uint64_t, std::less<>> dead_since_ms_;
};

}  // namespace sedge::gateway::mqtt
