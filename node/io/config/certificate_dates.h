// Judges certificates' dates on a machine whose clock may have fallen back, as to 1970 after a power cut.
//
// The floor is a time that has certainly passed. A clock below it is wrong, and says nothing about a certificate. One
// that expires after the floor is then accepted, also if it was issued later. So is one that is valid by the clock,
// because the floor may come from a clock that once ran ahead.
#pragma once

#include <cstdint>

struct ssl_ctx_st;

namespace sedge::node {

// The floor belongs to the process, as the wall clock does. Any thread.
void set_latest_trusted_time(std::uint64_t wall_ms);

// The time by which that context's peers expire: the floor if the clock lies before its own certificate's start.
std::uint64_t time_for_expiry_ms(const ssl_ctx_st& context, std::uint64_t wall_ms);

// Has the context verify its peers' certificates so. The start of the context's own certificate is a floor too.
void verify_peers_by_floor(ssl_ctx_st& context);

}  // namespace sedge::node
