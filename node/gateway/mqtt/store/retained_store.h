// The mesh's retained messages, as a copy in memory of their compacted topic. Pure.
//
// A message ends with the topic that has its record. It is hidden at once, and deleted a few seconds later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/store/log_tail.h"

namespace sedge::gateway::mqtt {

class RetainedStore {
  public:
    RetainedStore(EngineContext& context, MeshView& mesh);

    MappedTopic& topic() { return topic_; }
    LogTail& tail() { return tail_; }
    // Whether the messages are loaded. The first call creates the topic and starts loading; a task may wait() for it.
    bool need();
    // They are needed, and loading has stood still for a while.
    bool is_down() const;

    // Whether a publish may be retained. At the limit it may only replace a message that is no smaller, or delete one.
    // Counts each rejection.
    bool has_capacity_for(const RecordView& record) const;

    // The value of kVersionHeader with which a publish replaces the present message in linked meshes too; empty if its
    // timestamp does that.
    std::string version_for(const RecordView& record) const;
    // Whether the present message, or its removal, stays in spite of this copy from another mesh.
    bool outranks(const MqttMessage& copy) const;

    // Keeps a message in this node's memory alone, until the topic has a newer one. A null value removes it.
    void keep_locally(const RecordView& record);
    // Whether the records of the messages before this offset of the topic are stored, as far as another message of
    // their MQTT topic precedes them. See RetainedBursts.
    bool has_settled_below(std::uint64_t offset);

    // A result is valid until the next poll or response. Expired messages are never returned.
    std::optional<MqttMessage> find(std::string_view name) const;
    // The topic that has the message's record; nullptr if that is not known.
    const MappedTopic* holder_of(std::string_view name) const;
    // Looks for the first message that matches the filter and whose topic is not before `from`, and moves `from` there.
    // Each message that it examines costs a step. If the steps run out, it returns nothing and `from` tells where to go
    // on. It leaves out the messages from the offset `end` of the topic on.
    std::optional<MqttMessage> next(std::string_view filter, std::string& from, std::size_t& steps,
                                    std::uint64_t end) const;

    std::size_t size() const { return messages_.size() - own_figures_; }
    std::size_t size_bytes() const { return bytes_; }

    void poll();

  private:
    struct Source {
        const MappedTopic* topic = nullptr;
        std::uint64_t tag = 0;
        std::size_t messages = 0;
        std::uint64_t gone_since_ms = kNeverMs;

        bool is_gone() const { return topic->seen_id_tag().value_or(tag) != tag; }
    };
    using Sources = std::map<std::string, Source, std::less<>>;  // by the value of kStoredInHeader
    struct Entry {
        Buffer packed;
        std::uint64_t offset = 0;
        Sources::value_type* source = nullptr;  // unknown for a message of release 0.2
        bool is_local = false;
    };
    using Messages = std::map<std::string, Entry, std::less<>>;
    struct Burst {
        std::uint64_t number = 0, offset = 0, ends_ms = 0;
    };

    // Of the message of this name, even if it has expired, or of its recent removal.
    std::optional<MqttMessage> last_written(std::string_view name) const;
    void note_removal(const RecordView& record);
    void apply(const RecordView& stored);
    void put(const RecordView& record, std::uint64_t offset, Sources::value_type* source, bool is_local);
    Sources::value_type* source_of(std::string_view text);
    void on_burst(std::string_view text, std::uint64_t timestamp_ms);
    bool has_deleted_source();
    void sweep();
    std::optional<MqttMessage> unless_ended(const Entry& entry) const;

    EngineContext& context_;
    MeshView& mesh_;
    MappedTopic& topic_;
    LogTail tail_;
    RequestChannel::Call call_;
    Messages messages_;  // also the expired ones, until their tombstones arrive
    std::size_t bytes_ = 0;
    std::size_t own_figures_ = 0;                          // of messages_, those below $SYS
    std::map<std::string, Buffer, std::less<>> removals_;  // packed; the newest few
    std::deque<std::string> removal_order_;
    std::size_t removal_bytes_ = 0;
    Sources sources_;
    std::map<std::string, std::deque<Burst>, std::less<>> bursts_;  // by node
    std::uint64_t progress_ms_ = kNeverMs;
    bool needs_sweep_ = false;
    std::uint64_t next_sweep_ms_ = 0;
};

}  // namespace sedge::gateway::mqtt
