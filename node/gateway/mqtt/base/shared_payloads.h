// The large payloads that are on their way to clients. Each is in memory once, however many clients get it. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "schema/bytes.h"

namespace sedge::gateway::mqtt {

class SharedPayloads {
  public:
    // Empty if no client is getting these bytes.
    SharedBytes find(ByteView bytes) const;
    // The payload counts until the last copy of the result is gone, which may outlive this object.
    SharedBytes share(ByteView bytes);
    std::size_t size_bytes() const { return index_->bytes; }
    // Of those up to kMediumMessageBytes.
    std::size_t medium_bytes() const { return index_->medium_bytes; }

  private:
    struct Payload;
    struct Index {
        std::multimap<std::size_t, std::weak_ptr<const Payload>> by_size;
        std::size_t bytes = 0, medium_bytes = 0;
    };

    std::shared_ptr<Index> index_ = std::make_shared<Index>();
};

}  // namespace sedge::gateway::mqtt
