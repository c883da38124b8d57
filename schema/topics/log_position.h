// Where a reader stands in a partition's log, and what it knows of the records before. Pure.
//
// A log may lose its end, or begin anew on another disk, and then gives offsets that were read to other records. Each
// fetch therefore names the position, and the leader says whether its log continues it (PROTOCOL.md, "A log that has
// changed"). Every reader of the node and of libsedge keeps its place in this class.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "schema/record_batch.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge {

class LogPosition {
  public:
    // What the response to a fetch means. After `gap` and `rewound` the position has moved.
    enum class Step : std::uint8_t {
        records,      // its batches, if it has any, continue the position; advance() past those that are taken
        again,        // it proves nothing; fetch again
        gap,          // the records at the position have expired or are lost
        rewound,      // the log no longer has all that was read
        other_topic,  // the topic was deleted, and another one has its name
        failed,
    };

    LogPosition() = default;
    explicit LogPosition(ReadPosition at, TopicId topic = {});
    // For a reader that knows only that no record below `at.next` has a higher epoch. With epoch 0 any epoch will do.
    static LogPosition at_most(ReadPosition at);

    Offset next() const { return next_; }
    // Its epoch is 0 unless it is known exactly.
    ReadPosition last() const;
    // Zeros until a response has told it.
    const TopicId& topic_id() const { return known_.topic_id; }

    // Sets the request's offset, and what the leader is to check.
    void name_in(FetchRequest& request) const;
    Step on_error(ErrorCode code, std::optional<Offset> next_offset);
    // `first`: the first of the response's batches that ends at or behind next(), if there is one.
    Step on_response(const FetchResponse& response, const BatchHeader* first);

    // The reader has taken the records up to there.
    void advance(ReadPosition to);
    // Keeps only what is still known there.
    void move_to(Offset offset);

    // The next response tells it anew.
    void forget_topic() { known_.topic_id = {}; }

    // The next fetch begins with the record before the position.
    void look_back() { looks_back_ = !known_.epochs.empty(); }
    bool is_looking_back() const { return looks_back_; }

  private:
    Step compare(const BatchHeader& first, Offset log_start);
    Step rewind(Offset offset);

    Offset next_;
    KnownLog known_;  // its last epoch, if it has any, ends at next_
    bool looks_back_ = false;
    Epoch awaited_epoch_;  // has caused the look back, and continues the position if that finds no change
};

}  // namespace sedge
