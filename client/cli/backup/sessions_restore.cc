#include "client/cli/backup/sessions_restore.h"

namespace sedge::cli::backup {

void SessionsRestore::add(const RecordView& record) {
    const auto key = mqtt::decode_session_key(as_text(record.key.value_or(ByteView())));
    if (!key) return;
    const bool is_seam = key->id.starts_with(mqtt::kSeamIdPrefix);
    if (is_seam || key->id == mqtt::kLayoutId) {
        if (layouts_.apply(*key, record.value) && is_seam) seams_.add(*key, record.value);
    } else if (key->id != mqtt::kTakeoverId) {
        rows_.apply(*key, record.value);
    }
}

std::set<std::string> SessionsRestore::queues_outranked_by(const SessionsRestore& present) const {
    std::set<std::string> names;
    for (const auto& [id, rows] : rows_.sessions()) {
        const mqtt::SessionRow* newer = present.rows_.state_row(id);
        if (newer == nullptr || newer->ballot == mqtt::SessionBallot()) continue;
        if (rows_.state(id).value_or(mqtt::StoredSession()).delivery.cursors.empty()) continue;
        names.insert(id.substr(id.find('/', id.starts_with(mqtt::kSlotIdPrefix) ? mqtt::kSlotIdPrefix.size() : 0) + 1));
    }
    return names;
}

// Each session gets the lowest ballot, so a device that has connected meanwhile keeps its present one.
void SessionsRestore::for_each_record(std::uint64_t backup_ms, const OnRecord& on_record) const {
    for (const auto& [key, value] : seams_.records(backup_ms)) on_record(key, value);
    for (const auto& [id, rows] : rows_.sessions()) {
        auto state = rows_.state(id);
        if (!state) continue;
        state->terms.user_id = kUnknownUserId;  // the restored user gets a new one
        for (mqtt::TopicOffsets& cursor : state->delivery.cursors) seams_.translate(cursor);
        const mqtt::SessionHeader header = rows_.state_row(id)->header();
        on_record(mqtt::encode_session_key({id, {}}),
                  mqtt::encode_session(header.node, header.incarnation, header.user, &*state));
    }
}

}  // namespace sedge::cli::backup
