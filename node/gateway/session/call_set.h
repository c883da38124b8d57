// Any number of pending requests on a channel. Destroying the set cancels them. Pure.
#pragma once

#include <cstddef>
#include <list>
#include <utility>

#include "node/gateway/session/request_channel.h"

namespace sedge::gateway {

class CallSet {
  public:
    explicit CallSet(RequestChannel& channel) : channel_(channel) {}

    void start(const RequestBody& request, RequestChannel::Handler handler, Buffer body = {},
               const RequestStamp& stamp = {}) {
        const auto call = calls_.emplace(calls_.end(), channel_);
        auto finish = [this, call, inner = std::move(handler)](const Reply& reply) {
            calls_.erase(call);
            inner(reply);
        };
        call->start(request, std::move(finish), std::move(body), stamp);
    }
    void cancel_all() { calls_.clear(); }
    std::size_t size() const { return calls_.size(); }

  private:
    RequestChannel& channel_;
    std::list<RequestChannel::Call> calls_;
};

}  // namespace sedge::gateway
