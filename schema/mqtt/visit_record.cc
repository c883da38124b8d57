#include "schema/mqtt/visit_record.h"

#include "schema/mqtt/session_archive.h"

namespace sedge::mqtt {
namespace {

constexpr std::string_view kArrivalPrefix = "in/", kDeparturePrefix = "out/";
constexpr std::size_t kMaxVisitBytes = 1'024;

void visit_fields(auto& archive, auto& event) {
    archive.number(event.wall_ms);
    archive.text(event.user);
    archive.text(event.node);
    archive.text(event.detail);
}

}  // namespace

std::string encode_visit_key(VisitKey key) {
    return std::string(key.is_departure ? kDeparturePrefix : kArrivalPrefix).append(key.client_id);
}

std::optional<VisitKey> decode_visit_key(std::string_view text) {
    if (text.size() > kMaxVisitBytes) return std::nullopt;
    if (text.starts_with(kArrivalPrefix)) return VisitKey{text.substr(kArrivalPrefix.size())};
    if (text.starts_with(kDeparturePrefix)) return VisitKey{text.substr(kDeparturePrefix.size()), true};
    return std::nullopt;
}

Buffer encode_visit_event(const VisitEvent& event) {
    Buffer value;
    SessionOut out(value);
    visit_fields(out, event);
    return value;
}

std::optional<VisitEvent> decode_visit_event(ByteView value) {
    SessionIn in(value);
    VisitEvent event;
    visit_fields(in, event);
    return in.ok() && value.size() <= kMaxVisitBytes ? std::optional(std::move(event)) : std::nullopt;
}

}  // namespace sedge::mqtt
