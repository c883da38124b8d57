// When and from where an MQTT client last connected, and when and why it last left. The topic of sessions has a record
// for each of the two. They outlive the session, and only people read them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/bytes.h"

namespace sedge::mqtt {

// Of clients without a session.
inline constexpr std::size_t kMaxDepartedClients = 10'000;

struct VisitKey {
    std::string_view client_id;
    bool is_departure = false;
};
std::string encode_visit_key(VisitKey key);
std::optional<VisitKey> decode_visit_key(std::string_view text);

struct VisitEvent {
    std::uint64_t wall_ms = 0;
    std::string user{}, node{};
    std::string detail{};  // an arrival's address, or a departure's reason
    bool operator==(const VisitEvent&) const = default;
};
Buffer encode_visit_event(const VisitEvent& event);
std::optional<VisitEvent> decode_visit_event(ByteView value);

struct Visit {
    std::optional<VisitEvent> arrival{}, departure{};
};

}  // namespace sedge::mqtt
