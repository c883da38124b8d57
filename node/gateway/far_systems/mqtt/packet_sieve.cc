#include "node/gateway/far_systems/mqtt/packet_sieve.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {
namespace {

constexpr std::size_t kLongestFixedHeader = 5, kLongestPublishStart = 2 + UINT16_MAX + 2;
constexpr std::byte kTypeBits{0xF0}, kPublishType{0x30}, kQosBits{0x06}, kMoreDigits{0x80};

std::size_t two_bytes_at(const Buffer& bytes, std::size_t at) {
    if (at + 2 > bytes.size()) return 0;
    return std::to_integer<std::size_t>(bytes[at]) << 8U | std::to_integer<std::size_t>(bytes[at + 1]);
}

}  // namespace

void PacketSieve::feed(ByteView input, const OnBytes& on_bytes, const OnDropped& on_dropped) {
    while (!input.empty()) {
        const ByteView part = input.first(std::clamp<std::size_t>(body_left_, 1, input.size()));
        input = input.subspan(part.size());
        if (body_left_ == 0) {
            header_.push_back(part.front());
            const bool is_last_digit = header_.size() > 1 && (part.front() & kMoreDigits) == std::byte{};
            if (is_last_digit || header_.size() == kLongestFixedHeader) on_header(on_bytes);
            continue;
        }
        body_left_ -= part.size();
        if (!is_dropping_) {
            on_bytes(part);
            continue;
        }
        const ByteView kept = part.first(std::min(part.size(), kLongestPublishStart - start_.size()));
        start_.insert(start_.end(), kept.begin(), kept.end());
        if (body_left_ != 0) continue;
        on_dropped({.qos = static_cast<mqtt::QoS>((header_.front() & kQosBits) >> 1U), .id = dropped_id()});
        header_.clear();
        start_ = {};
    }
}

void PacketSieve::on_header(const OnBytes& on_bytes) {
    for (std::size_t at = header_.size() - 1; at != 0; --at)
        body_left_ = body_left_ << 7U | std::to_integer<std::size_t>(header_[at] & ~kMoreDigits);
    // What comes first must be a CONNACK, and the decoder says what else it is.
    is_dropping_ = !std::exchange(is_first_, false) && (header_.front() & kTypeBits) == kPublishType &&
                   header_.size() + body_left_ > max_packet_bytes_;
    if (is_dropping_) return;
    on_bytes(header_);
    header_.clear();
}

mqtt::PacketId PacketSieve::dropped_id() const {
    if ((header_.front() & kQosBits) == std::byte{}) return 0;
    return static_cast<mqtt::PacketId>(two_bytes_at(start_, 2 + two_bytes_at(start_, 0)));
}

}  // namespace sedge::gateway::link
