// Carries a gateway's native requests to its own node, and each response back to its caller. Pure.
//
// The channel is in-process, so it loses nothing and needs no timeouts: the node responds to every request, with
// `timed_out` if the node that it forwarded the request to stays silent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "schema/request.h"
#include "schema/request_stamp.h"
#include "schema/response.h"

namespace sedge::gateway {

// The frames of a request, as the native protocol defines them.
struct EncodedRequest {
    Buffer header;
    Buffer body;  // empty: the request has one frame
    RequestStamp stamp{};
};

struct Reply {
    std::uint64_t now_ms = 0;
    ResponseBody body;
    std::vector<SharedBytes> frames;  // of a fetch

    // nullptr if the request succeeded.
    const ErrorResponse* error() const { return std::get_if<ErrorResponse>(&body); }
    Status status() const { return error() == nullptr ? Status{} : error()->status; }
};

class RequestChannel {
  public:
    // May start and cancel calls, including the one that it belongs to.
    using Handler = std::function<void(const Reply&)>;

    // Holds at most one pending request. Destroying it cancels the request, so a handler may capture the call's owner.
    class Call {
      public:
        explicit Call(RequestChannel& channel) : channel_(channel) {}
        ~Call() { cancel(); }
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;

        // Cancels the pending request, if there is one.
        void start(const RequestBody& request, Handler handler, Buffer body = {}, const RequestStamp& stamp = {});
        // The handler will not run. The node may still carry out the request.
        void cancel();
        bool is_pending() const { return correlation_id_ != 0; }

      private:
        friend class RequestChannel;
        RequestChannel& channel_;
        std::uint64_t correlation_id_ = 0;
    };

    bool has_request() const { return !outbox_.empty(); }
    // The oldest request that has not been taken. Requires has_request().
    EncodedRequest take_request();
    // Runs the request's handler, unless it was cancelled.
    void on_response(std::uint64_t now_ms, ByteView header, std::vector<SharedBytes> frames);

  private:
    struct Pending {
        Call* call;
        std::size_t request_index;
        Handler handler;
    };

    std::deque<EncodedRequest> outbox_;
    std::map<std::uint64_t, Pending> pending_;
    std::uint64_t last_correlation_id_ = 0;
};

}  // namespace sedge::gateway
