#include "node/gateway/mqtt/store/session_table.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {

SessionTable::SessionTable(EngineContext& context, MeshView& mesh, OnRecord on_record)
    : context_(context),
      topic_(mesh.sessions_topic()),
      on_record_(std::move(on_record)),
      tail_(context, topic_, [this](const RecordView& record) { apply(record); }),
      routes_(mesh.routes()) {}

bool SessionTable::admits(std::string_view user, std::size_t unwritten) const {
    constexpr std::size_t kSpareShare = 10, kLeastSpare = 16;
    const std::size_t most = context_.options.max_sessions, all = client_sessions_ + unwritten;
    if (all < most && has_capacity()) return true;
    if (all >= most + std::max(most / kSpareShare, kLeastSpare) ||
        size_bytes() >= max_bytes() + max_bytes() / kSpareShare)
        return false;
    const auto own = users_.find(user);
    const std::size_t held = (own == users_.end() ? 0 : own->second) + 1;
    return std::ranges::any_of(users_, [held](const auto& each) { return each.second > 2 * held; });
}

std::uint64_t SessionTable::max_bytes() const {
    constexpr std::uint64_t kLeastBytes = 16U << 20;
    return std::max(std::uint64_t{context_.options.max_sessions} * kMeanSessionBytes, kLeastBytes);
}

void SessionTable::apply(const RecordView& record) {
    const auto key = decode_session_key(as_text(record.key.value_or(ByteView())));
    // No real ballot lies beyond its own record, and one that did could never be outbid.
    if (!key || key->ballot.position > tail_.position()) return;
    if (key->id.starts_with(kSeamIdPrefix)) return routes_.on_record(*key, record.value);
    const bool was_sharing = sharing_.erase(key->id) > 0;
    count(key->id, false);
    rows_.apply(*key, record.value);
    count(key->id, true);
    const SessionRow* with_state = state_row(key->id);
    const bool has_shares = with_state != nullptr && with_state->header().has_shares;
    if (has_shares) sharing_.insert(sessions().find(key->id)->first);
    if (key->is_delta) return;
    if (was_sharing || has_shares || key->id.starts_with(kSlotIdPrefix)) ++share_version_;
    on_record_(*key, !record.value);
}

void SessionTable::count(std::string_view id, bool is_added) {
    const std::span<const SessionRow> list = rows(id);
    if (list.empty() || id.starts_with(kSlotIdPrefix)) return;
    const std::string_view user = list.back().header().user;
    auto entry = users_.find(user);
    if (entry == users_.end()) entry = users_.emplace(user, 0).first;
    is_added ? ++client_sessions_ : --client_sessions_;
    if ((is_added ? ++entry->second : --entry->second) == 0) users_.erase(entry);
}

}  // namespace sedge::gateway::mqtt
