// One subscriber's cursors in the feeds. It offers each record to its target once, in the order of the partition. Pure.
//
// A cursor is live or behind. A live cursor moves with its feed without being touched, and hears only of the records
// that match its filters. It falls behind at the first record that the target does not take, and catch_up() goes on
// from there.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/feed/feeds.h"

namespace sedge::gateway::mqtt {

struct RecordPlace {
    TopicFeed* feed = nullptr;
    std::uint64_t tag = 0;
    std::uint32_t partition = 0;
    std::uint64_t offset = 0;
    bool operator==(const RecordPlace&) const = default;

    // Whether it lies below its partition's offset in the list.
    bool is_before(const std::vector<TopicOffsets>& list) const;
};

class FeedTarget {
  public:
    // Returns false if it cannot take the message now; it must then call catch_up() when it can. The message need not
    // match any filter. `is_backlog`: it was stored before the reader was attached.
    virtual bool offer(const MqttMessage& message, const RecordPlace& place, bool is_backlog) = 0;

  protected:
    ~FeedTarget() = default;
};

class FeedReader {
  public:
    // `task` is woken when a cursor falls behind, and when a chunk for catch_up() has been loaded.
    FeedReader(MqttFeeds& feeds, FeedTarget& target, EngineTask& task) : feeds_(feeds), target_(target), task_(task) {}
    ~FeedReader();
    FeedReader(const FeedReader&) = delete;
    FeedReader& operator=(const FeedReader&) = delete;

    // `filter` must stay valid until it is removed, or the reader is destroyed.
    void add_filter(std::string_view filter);
    // Also detaches the feeds that no other filter needs.
    void remove_filter(std::string_view filter);

    // Does nothing if the feed is attached. The cursors start at `from`; at the ends if that is nullptr.
    void attach(TopicFeed& feed, const FeedEnds& ends, const TopicOffsets* from);
    // Makes all cursors stay where they are until the next catch_up().
    void freeze();
    // Offers records until the target refuses one, or each cursor is live or waits for a chunk.
    void catch_up();
    bool is_behind() const { return is_behind_; }

    // Of the next records to offer.
    std::vector<TopicOffsets> positions();
    // The sum of those offsets.
    std::uint64_t progress();
    bool has_passed(const TopicOffsets& offsets);

    void on_live(TopicFeed& feed, std::uint32_t partition, const ChunkRecord& record);

  private:
    struct Cursor {
        std::uint64_t next = 0;
        std::uint64_t backlog_end = 0;
        bool is_live = true;
        bool ends_by_time = false;  // the partition did not tell its end, so backlog_end is a time

        bool is_backlog(const ChunkRecord& record) const {
            return (ends_by_time ? record.append_time_ms : record.offset) < backlog_end;
        }
    };
    struct Attachment {
        TopicFeed* feed = nullptr;
        std::uint64_t tag = 0;
        std::uint32_t generation = 0;
        std::vector<Cursor> cursors;
    };

    Attachment* find(std::string_view topic);
    static void fit(Attachment& attachment);
    static std::uint64_t position_of(const Attachment& attachment, std::uint32_t partition);
    bool catch_up(Attachment& attachment, std::uint32_t partition);

    MqttFeeds& feeds_;
    FeedTarget& target_;
    EngineTask& task_;
    std::vector<std::string_view> filters_;
    std::vector<Attachment> attachments_;
    bool is_behind_ = false;
};

}  // namespace sedge::gateway::mqtt
