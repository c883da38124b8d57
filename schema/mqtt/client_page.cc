#include "schema/mqtt/client_page.h"

#include <algorithm>
#include <utility>

#include "schema/batch/batch_cursor.h"

namespace sedge::mqtt {

void ClientPage::add(const RecordView& record) {
    const std::string_view name = as_text(record.key.value_or(ByteView()));
    const auto visit_key = decode_visit_key(name);
    const auto key = decode_session_key(name);
    if (key && key->id.starts_with(kSeamIdPrefix) && record.value) {
        if (auto seam = decode_seam(*record.value)) seams_.push_back(std::move(*seam));
    }
    if (key && key->id.starts_with(kSlotIdPrefix)) slots_.apply(*key, record.value);
    if (!visit_key && (!key || !key->id.starts_with(kClientIdPrefix))) return;
    const std::string id(visit_key ? visit_key->client_id : key->id.substr(kClientIdPrefix.size()));
    if (id < first_ || (beyond_ && id >= *beyond_)) return;
    Visit& visit = visits_[id];
    if (visit_key) {
        (visit_key->is_departure ? visit.departure : visit.arrival) =
            decode_visit_event(record.value.value_or(ByteView()));
    } else {
        rows_.apply(*key, record.value);
    }
    if (!visit.arrival && !visit.departure && rows_.rows(std::string(kClientIdPrefix) + id).empty()) visits_.erase(id);
    while (visits_.size() > max_clients_ || (visits_.size() > 1 && rows_.size_bytes() > max_bytes_)) {
        beyond_ = visits_.rbegin()->first;
        visits_.erase(*beyond_);
        rows_.erase(std::string(kClientIdPrefix) + *beyond_);
    }
}

Result<bool> ClientPage::read(const ResponseBody& response, const std::vector<SharedBytes>& batches) {
    if (const auto* error = std::get_if<ErrorResponse>(&response)) {
        if (error->status.code == ErrorCode::unknown_topic) return true;
        if (!error->next_offset || *error->next_offset <= position_) return error->status;
        position_ = *error->next_offset;
        return false;
    }
    BatchCursor cursor(batches);
    while (cursor.next()) {
        (void)for_each_record(cursor.bytes(), [this](Offset offset, const RecordView& record) {
            if (offset >= position_) add(record);
            return true;
        });
        position_ = std::max(position_, cursor.header().end_offset());
    }
    if (!cursor.status().ok()) return cursor.status();
    const auto& fetched = std::get<FetchResponse>(response);
    return position_ >= fetched.stable_end.value_or(fetched.high_watermark);
}

std::vector<StoredClient> ClientPage::clients() const {
    std::vector<StoredClient> found;
    for (const auto& [id, visit] : visits_) {
        std::optional<StoredClient> client = find_client(rows_, id);
        const std::optional<VisitEvent>& event = visit.arrival ? visit.arrival : visit.departure;
        if (!client && event) client = StoredClient{id, event->node, {{event->user}}};
        if (!client) continue;
        // Another user may have had the id.
        const std::string& user = client->session.terms.user;
        if (visit.arrival && visit.arrival->user == user) client->visit.arrival = visit.arrival;
        if (visit.departure && visit.departure->user == user) client->visit.departure = visit.departure;
        add_new_topics(*client, seams_);
        found.push_back(std::move(*client));
    }
    return found;
}

}  // namespace sedge::mqtt
