// Joins the frames of messages that libzmq has delivered mixed. When a connection closes while a message of another one
// is half read, libzmq's fair queue may go on with the next message of a third. The rest of the first comes later, as
// if it were a message of its own.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/io/zmq/gate/receive_budget.h"
#include "node/io/zmq/zmq_message.h"
#include "schema/limits.h"

namespace sedge::node {

class InterruptedMessages {
  public:
    bool empty() const { return beginnings_.empty(); }
    void forget(ConnectionNumber connection) { beginnings_.erase(connection); }

    // Makes `message` the one that its last frame ends, corrects `size`, and keeps the other frames for later.
    // `source_of` names a frame's connection, or nullopt if that has closed. Returns the connection of the last frame.
    template <class SourceOf>
    std::optional<ConnectionNumber> join(ZmqInbound& message, MessageSize& size, SourceOf source_of) {
        std::optional<ConnectionNumber> source;
        for (std::size_t i = 0; i < message.frames(); ++i) {
            source = source_of(message.frame(i));
            if (source) beginnings_[*source].push_back(std::move(message.frame(i)));
        }
        size = {size.bytes - message.total_bytes(), size.frames - message.frames()};
        message.clear();
        if (!source) return std::nullopt;
        for (zmq::message_t& frame : beginnings_[*source]) {
            size = {size.bytes + frame.size(), size.frames + 1};
            if (message.frames() == limits::kMaxFramesPerMessage) continue;
            message.next_slot() = std::move(frame);
            message.accept();
        }
        forget(*source);
        return source;
    }

  private:
    std::map<ConnectionNumber, std::vector<zmq::message_t>> beginnings_;
};

}  // namespace sedge::node
