#include "node/gateway/mqtt/base/shared_payloads.h"

#include <cstring>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {

struct SharedPayloads::Payload {
    Payload(ByteView view, std::shared_ptr<Index> of)
        : bytes(view.begin(), view.end()),
          index(std::move(of)),
          place(index->by_size.emplace(bytes.size(), std::weak_ptr<const Payload>())) {
        index->bytes += bytes.size();
        if (bytes.size() <= kMediumMessageBytes) index->medium_bytes += bytes.size();
    }
    ~Payload() {
        index->bytes -= bytes.size();
        if (bytes.size() <= kMediumMessageBytes) index->medium_bytes -= bytes.size();
        index->by_size.erase(place);
    }
    Payload(const Payload&) = delete;
    Payload& operator=(const Payload&) = delete;

    Buffer bytes;
    std::shared_ptr<Index> index;
    decltype(Index::by_size)::iterator place;
};

SharedBytes SharedPayloads::find(ByteView bytes) const {
    for (auto [each, end] = index_->by_size.equal_range(bytes.size()); each != end; ++each) {
        const std::shared_ptr<const Payload> payload = each->second.lock();
        if (std::memcmp(payload->bytes.data(), bytes.data(), bytes.size()) == 0) return {payload, payload->bytes};
    }
    return {};
}

SharedBytes SharedPayloads::share(ByteView bytes) {
    if (SharedBytes known = find(bytes); !known.empty()) return known;
    const auto payload = std::make_shared<const Payload>(bytes, index_);
    payload->place->second = payload;
    return {payload, payload->bytes};
}

}  // namespace sedge::gateway::mqtt
