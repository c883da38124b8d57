#include "node/core/groups/classic/consumer_protocol.h"

#include <cstdint>

#include "schema/limits.h"
#include "schema/request.h"

namespace sedge::node {
namespace {

// Reads big-endian fields. After a failure every read returns 0 or an empty name.
class ConsumerProtocolReader {
  public:
    explicit ConsumerProtocolReader(ByteView bytes) : rest_(bytes) { number(2); }  // skips the version

    std::uint32_t number(std::size_t bytes) {
        std::uint32_t value = 0;
        for (const std::byte each : take(bytes)) value = value << 8U | std::to_integer<std::uint32_t>(each);
        return value;
    }
    std::uint32_t count() {
        const std::uint32_t size = number(4);
        is_ok_ = is_ok_ && size <= elements_left_;
        if (is_ok_) elements_left_ -= size;
        return is_ok_ ? size : 0;
    }
    std::string topic() {
        const std::string_view name = as_text(take(number(2)));
        is_ok_ = is_ok_ && check_topic_name(name).ok();
        return is_ok_ ? std::string(name) : std::string();
    }
    bool is_ok() const { return is_ok_; }

  private:
    ByteView take(std::size_t bytes) {
        is_ok_ = is_ok_ && bytes <= rest_.size();
        return is_ok_ ? std::exchange(rest_, rest_.subspan(bytes)).first(bytes) : ByteView();
    }

    ByteView rest_;
    std::size_t elements_left_ = limits::kMaxListedElements;
    bool is_ok_ = true;
};

}  // namespace

std::optional<std::vector<std::string>> read_consumer_subscription(ByteView metadata) {
    ConsumerProtocolReader reader(metadata);
    std::vector<std::string> topics;
    for (std::uint32_t left = reader.count(); left > 0 && reader.is_ok(); --left) topics.push_back(reader.topic());
    return reader.is_ok() ? std::optional(std::move(topics)) : std::nullopt;
}

std::optional<std::vector<std::pair<std::string, PartitionIndex>>> read_consumer_assignment(ByteView assignment) {
    ConsumerProtocolReader reader(assignment);
    std::vector<std::pair<std::string, PartitionIndex>> partitions;
    for (std::uint32_t topics = reader.count(); topics > 0 && reader.is_ok(); --topics) {
        const std::string topic = reader.topic();
        for (std::uint32_t left = reader.count(); left > 0 && reader.is_ok(); --left)
            partitions.emplace_back(topic, PartitionIndex{reader.number(4)});
    }
    return reader.is_ok() ? std::optional(std::move(partitions)) : std::nullopt;
}

}  // namespace sedge::node
