// One connection of a Kafka client: bytes in; native requests and bytes out. Pure.
//
// As in Kafka, a request begins when those before it have ended, and responses leave in that order. Consecutive Produce
// requests are the exception: they run together, so that they share a sync. The session reads at most one request
// ahead, and begins none while the client leaves responses unread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "node/gateway/kafka/session/fetch_ahead.h"
#include "node/gateway/kafka/session/frame_buffers.h"
#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

// Call poll() after every other method, and after each response of the channel.
class KafkaSession {
  public:
    // What `state` refers to must outlive the session.
    KafkaSession(SessionState state, std::uint64_t now_ms);

    // Where the next bytes from the client go, until on_input(). Empty if the session takes none now.
    MutableBytes input_space();
    // 0 bytes is the end of the input. Requests that have arrived are still carried out, as acks=0 needs.
    void on_input(std::size_t bytes, std::uint64_t now_ms);
    // The next bytes for the client. They stay valid until on_written().
    ByteView output() const { return output_.front(); }
    void on_written(std::size_t bytes, std::uint64_t now_ms);
    // The node is stopping. Requests that have begun get their responses, except for long polls.
    void on_stopping() { takes_requests_ = false; }

    // Does what is due, and returns the time of the next call.
    std::uint64_t poll(std::uint64_t now_ms);
    // The connection should be closed.
    bool has_ended() const;

    std::size_t buffered_bytes() const;
    // Those of them that belong to a request which has not begun.
    std::size_t input_bytes() const { return input_.buffered_bytes(); }
    // True if the session holds much memory for a client that neither sends nor reads.
    bool is_hoarding(std::uint64_t now_ms) const;
    bool is_logged_in() const { return state_.may_use_node; }

  private:
    bool waits_for_client() const { return output_.buffered_bytes() != 0 || (is_reading_ && input_.is_inside_frame()); }
    void note_progress(std::size_t bytes, std::uint64_t now_ms);
    std::uint64_t run_calls(std::uint64_t now_ms);
    bool check_next_size();
    bool has_memory(MemoryUse use);
    bool may_begin();
    void begin_request(Buffer frame, std::uint64_t now_ms);
    void take_bare_token(const Buffer& token);
    std::uint64_t check_deadline(std::uint64_t now_ms);
    void refuse(KafkaRefusal reason, std::string_view detail);

    SessionState state_;
    FrameInput input_;
    FrameOutput output_;
    std::deque<std::unique_ptr<KafkaCall>> calls_;  // one call, or only Produce requests
    FetchAhead ahead_;
    const std::uint64_t login_deadline_ms_;
    std::uint64_t active_ms_;      // when the client last made progress, or had no reason to
    std::size_t moved_bytes_ = 0;  // since then
    bool takes_requests_ = true;
    bool is_reading_ = false;
    bool has_input_ended_ = false;
    bool is_checking_token_ = false;
    bool lacks_memory_ = false;  // within poll()
    bool has_timed_out_ = false;
};

}  // namespace sedge::gateway::kafka
