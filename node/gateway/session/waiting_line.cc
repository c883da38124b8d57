#include "node/gateway/session/waiting_line.h"

namespace sedge::gateway {

bool WaitingLine::is_turn_of(Waiter waiter, bool has_room, std::uint64_t now_ms) {
    if (!has_room) offered_ms_.reset();
    if (offered_ms_ && now_ms >= *offered_ms_ + kOfferMs) leave(line_.front());
    if (has_room && empty()) return true;
    if (has_room && !offered_ms_) offered_ms_ = now_ms;
    if (!has(waiter)) places_.emplace(waiter, line_.insert(line_.end(), waiter));
    return has_room && line_.front() == waiter;
}

void WaitingLine::leave(Waiter waiter) {
    if (!has(waiter)) return;
    if (line_.front() == waiter) offered_ms_.reset();
    line_.erase(places_.extract(waiter).mapped());
}

}  // namespace sedge::gateway
