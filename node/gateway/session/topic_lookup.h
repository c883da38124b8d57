// Finds a topic's id, partitions and batch limit, and waits for a topic that does not exist yet. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/gateway/session/request_channel.h"
#include "node/gateway/session/retry.h"
#include "schema/keys/partition_counts.h"

namespace sedge::gateway {

struct TopicLayout {
    TopicId id;
    std::uint32_t partitions = 0;
    std::size_t max_batch_bytes = limits::kDefaultBatchBytes;
    bool stamps_writer = false, has_grown = false;
    PartitionHistory partition_counts{};
    std::uint32_t linger_ms = 0;
};

class TopicLookup {
  public:
    // Called after every successful lookup.
    using OnLayout = std::function<void(std::uint64_t now_ms, const TopicLayout&)>;

    // The first poll() starts the first lookup.
    TopicLookup(RequestChannel& channel, std::string topic, OnLayout on_layout);

    // Asks for another lookup, which is repeated until it succeeds. A lookup that is under way counts.
    void refresh() { is_wanted_ = true; }
    // Asks the node about the topic every two seconds, and refreshes if it has grown or gone. Unlike a
    // lookup, this involves no other node. Returns when to call it again.
    std::uint64_t watch_growth(std::uint64_t now_ms);
    bool is_refreshing() const { return is_wanted_; }
    // Returns when to call it again.
    std::uint64_t poll(std::uint64_t now_ms);

    const std::string& topic() const { return topic_; }
    // Whether the node has ever reported that the topic does not exist.
    bool was_missing() const { return was_missing_; }
    const std::optional<Stall>& stall() const { return retry_.stall(); }

  private:
    void on_reply(const Reply& reply);
    void on_metadata(const Reply& reply);

    const std::string topic_;
    const OnLayout on_layout_;
    RequestChannel::Call call_;
    RequestChannel::Call watch_call_;
    Retry retry_;
    TopicId id_;
    std::uint32_t partitions_ = 0;
    std::uint64_t next_watch_ms_ = kNeverMs;
    bool is_wanted_ = true;
    bool was_missing_ = false;
};

}  // namespace sedge::gateway
