// The sessions that the records of their topic amount to.
//
// A session has one record for each ballot under which a node has claimed it. The highest ballot holds the session, and
// the highest record with a state tells its state. Compaction changes neither, since a late write of a former holder
// has another key than the present holder's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/mqtt/session_record.h"

namespace sedge::mqtt {

struct SessionRow {
    SessionBallot ballot;
    Buffer value{};  // empty if only a late delta has this ballot, which counts as a claim
    Buffer delta{};

    SessionHeader header() const;
};

class SessionRows {
  public:
    using Sessions = std::map<std::string, std::vector<SessionRow>, std::less<>>;

    // Requires the key of a client or a slot. A value that is absent or malformed removes the record.
    void apply(const SessionKey& key, std::optional<ByteView> value);
    void erase(std::string_view id);

    const Sessions& sessions() const { return sessions_; }
    // By rising ballot.
    std::span<const SessionRow> rows(std::string_view id) const;
    // The highest row that is no mere claim; nullptr if there is none.
    const SessionRow* state_row(std::string_view id) const;
    std::optional<StoredSession> state(std::string_view id) const;
    std::uint64_t size_bytes() const { return bytes_; }

  private:
    Sessions sessions_;
    std::uint64_t bytes_ = 0;
};

}  // namespace sedge::mqtt
