#include "schema/mqtt/session_rows.h"

#include <algorithm>

namespace sedge::mqtt {

SessionHeader SessionRow::header() const {
    SessionHeader header = decode_session_header(value.empty() ? delta : value).value_or(SessionHeader());
    if (value.empty()) header.kind = SessionHeader::Kind::claim;
    return header;
}

void SessionRows::apply(const SessionKey& key, std::optional<ByteView> value) {
    const auto session = sessions_.try_emplace(std::string(key.id)).first;
    std::vector<SessionRow>& list = session->second;
    auto row = std::ranges::lower_bound(list, key.ballot, {}, &SessionRow::ballot);
    if (row == list.end() || row->ballot != key.ballot) row = list.insert(row, {key.ballot});
    Buffer& part = key.is_delta ? row->delta : row->value;
    if (!part.empty()) bytes_ -= key.id.size() + part.size();
    part = value && decode_session_header(*value) ? Buffer(value->begin(), value->end()) : Buffer();
    if (!part.empty()) bytes_ += key.id.size() + part.size();
    if (row->value.empty() && row->delta.empty()) list.erase(row);
    if (list.empty()) sessions_.erase(session);
}

void SessionRows::erase(std::string_view id) {
    const std::string own(id);
    while (!rows(own).empty()) {
        const SessionBallot ballot = rows(own).back().ballot;
        apply({own, ballot, true}, std::nullopt);
        apply({own, ballot}, std::nullopt);
    }
}

std::span<const SessionRow> SessionRows::rows(std::string_view id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? std::span<const SessionRow>() : found->second;
}

const SessionRow* SessionRows::state_row(std::string_view id) const {
    const SessionRow* highest = nullptr;
    for (const SessionRow& row : rows(id)) {
        if (row.header().kind != SessionHeader::Kind::claim) highest = &row;
    }
    return highest;
}

std::optional<StoredSession> SessionRows::state(std::string_view id) const {
    const SessionRow* row = state_row(id);
    return row == nullptr ? std::nullopt : decode_session_state(row->value, row->delta);
}

}  // namespace sedge::mqtt
