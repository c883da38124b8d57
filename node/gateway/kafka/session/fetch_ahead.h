// Serves a consumer's next Fetch before it arrives. Pure.
//
// A consumer has one fetch open at a broker, so it would wait while the node reads and converts. A Fetch that leaves
// records behind predicts the bytes of the next one. Once a prediction has come true in time, the following one is
// served at once, and its response is used if the request matches in every byte but its correlation id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

class FetchAhead {
  public:
    // `call` has its response.
    void follow(KafkaCall& call, std::uint64_t now_ms);
    // The call that serves this request already, or null. Any request ends the prediction.
    std::unique_ptr<KafkaCall> take(ByteView frame, std::uint64_t now_ms);
    // Returns the time of the next call.
    std::uint64_t poll(std::uint64_t now_ms);
    std::size_t buffered_bytes() const { return predicted_.size() + (call_ ? call_->buffered_bytes() : 0); }

  private:
    void forget();

    Buffer predicted_;
    std::unique_ptr<KafkaCall> call_;
    std::uint64_t expires_ms_ = 0;
    bool has_come_true_ = false;
};

}  // namespace sedge::gateway::kafka
