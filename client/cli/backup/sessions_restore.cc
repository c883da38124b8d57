#include "client/cli/backup/sessions_restore.h"

#include "schema/mqtt/visit_record.h"

namespace sedge::cli::backup {
namespace {

std::string client_or_share_of(const std::string& id) {
    return id.substr(id.find('/', id.starts_with(mqtt::kSlotIdPrefix) ? mqtt::kSlotIdPrefix.size() : 0) + 1);
}

}  // namespace

void SessionsRestore::add(const RecordView& record) {
    const std::string_view text = as_text(record.key.value_or(ByteView()));
    if (const auto visit = mqtt::decode_visit_key(text))
        visitors_.insert(std::string(mqtt::kClientIdPrefix).append(visit->client_id));
    const auto key = mqtt::decode_session_key(text);
    if (!key) return;
    const bool is_seam = key->id.starts_with(mqtt::kSeamIdPrefix);
    if (is_seam || key->id == mqtt::kLayoutId) {
        if (layouts_.apply(*key, record.value) && is_seam) seams_.add(*key, record.value);
    } else if (key->id != mqtt::kTakeoverId) {
        rows_.apply(*key, record.value);
    }
}

std::set<std::string> SessionsRestore::clients_with(SessionUsers::Verdict verdict, const SessionUsers& users) const {
    std::set<std::string> names;
    for (const auto& [id, rows] : rows_.sessions()) {
        const auto state = rows_.state(id);
        if (state && users.judge(state->terms) == verdict) names.insert(client_or_share_of(id));
    }
    return names;
}

void SessionsRestore::drop_orphans(const SessionUsers& users) {
    for (auto next = rows_.sessions().begin(); next != rows_.sessions().end();) {
        const std::string id = (next++)->first;
        const auto state = rows_.state(id);
        if (state && users.judge(state->terms) == SessionUsers::Verdict::other) rows_.erase(id);
    }
}

void SessionsRestore::drop_wills(const SessionsRestore& present, bool is_own_mesh) {
    for (const auto& [id, rows] : rows_.sessions()) {
        if (is_own_mesh || present.visitors_.contains(id)) without_will_.insert(id);
    }
}

std::vector<std::string> SessionsRestore::displace_orphans(SessionsRestore& present, const UserIds& users) const {
    std::vector<std::string> keys;
    for (const auto& [id, rows] : rows_.sessions()) {
        const auto own = rows_.state(id);
        const auto other = present.rows_.state(id);
        // A late list of users may lack the user of any other session.
        if (!own || !other || own->terms.user_id != other->terms.user_id) continue;
        if (!lacks_user_of(users, other->terms)) continue;
        for (const mqtt::SessionRow& row : present.rows_.rows(id)) {
            if (!row.value.empty()) keys.push_back(mqtt::encode_session_key({id, row.ballot}));
            if (!row.delta.empty()) keys.push_back(mqtt::encode_session_key({id, row.ballot, true}));
        }
        present.rows_.erase(id);
    }
    return keys;
}

std::set<std::string> SessionsRestore::queues_outranked_by(const SessionsRestore& present) const {
    std::set<std::string> names;
    for (const auto& [id, rows] : rows_.sessions()) {
        const mqtt::SessionRow* newer = present.rows_.state_row(id);
        if (newer == nullptr || newer->ballot == mqtt::SessionBallot()) continue;
        if (rows_.state(id).value_or(mqtt::StoredSession()).delivery.cursors.empty()) continue;
        names.insert(client_or_share_of(id));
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
        if (without_will_.contains(id)) {
            if (id.starts_with(mqtt::kClientIdPrefix) && state->terms.expiry_s == 0) continue;  // nothing is left of it
            state->terms.will.clear();
        }
        seams_.translate(state->delivery);
        const mqtt::SessionHeader header = rows_.state_row(id)->header();
        on_record(mqtt::encode_session_key({id, {}}),
                  mqtt::encode_session(header.node, header.incarnation, header.user, &*state));
    }
}

}  // namespace sedge::cli::backup
