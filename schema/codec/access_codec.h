// The msgpack form of the values of access.h, in requests, in responses and in the mesh's registers. Each is a map;
// a reader skips unknown fields and takes nil for an absent one. Readers check types only, and return false otherwise.
#pragma once

#include <vector>

#include "schema/access.h"
#include "schema/msgpack.h"

namespace sedge {

void write_quota(MsgpackWriter& writer, const QuotaChange& quota);
void write_quota(MsgpackWriter& writer, const Quota& quota);
void write_password(MsgpackWriter& writer, const std::vector<ScramVerifier>& verifiers);
void write_user_info(MsgpackWriter& writer, const UserInfo& user);

bool read_quota(MsgpackReader& reader, QuotaChange& out);
bool read_quota(MsgpackReader& reader, Quota& out);
bool read_password(MsgpackReader& reader, std::vector<ScramVerifier>& out);
bool read_user_info(MsgpackReader& reader, UserInfo& out);

}  // namespace sedge
