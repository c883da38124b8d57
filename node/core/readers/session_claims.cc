#include "node/core/readers/session_claims.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

// While a message waits, each survey reads so many records again.
constexpr std::uint64_t kClaimWindowOffsets = 4'096;

}  // namespace

SessionClaims::SessionClaims(std::shared_ptr<const SurveyedClients> page, SlowestReaders& readers,
                             PartitionIndex partition)
    : page_(std::move(page)), readers_(readers) {
    window_.partition = partition;
    window_.leader.emplace();
    window_.high_watermark = readers.unclaimed(partition).from;
}

bool SessionClaims::begin_window() {
    const Offset end = readers_.unclaimed(window_.partition).to;
    Offset oldest = end;
    for (const mqtt::StoredClient& client : page_->clients)
        oldest = std::min(oldest, readers_.cursor_of(client.session, window_.partition).value_or(end));
    window_.start = std::max(window_.high_watermark, oldest);
    if (window_.start >= end) return false;
    window_.high_watermark = std::min(end, window_.start + kClaimWindowOffsets);
    backlogs_.assign(page_->clients.size(), {});
    count_.emplace(readers_.info(), window_, page_->rules, 0);
    for (std::size_t i = 0; i < backlogs_.size(); ++i) {
        const mqtt::StoredClient& client = page_->clients[i];
        backlogs_[i].id = client.id;
        if (const auto* cursor = mqtt::find_offsets(client.session.delivery.cursors, readers_.topic()))
            count_->add_client(client, *cursor, {}, backlogs_[i]);
    }
    return true;
}

// A client whose records could not be read may wait for them.
void SessionClaims::end_window() {
    count_->finish();
    for (std::size_t i = 0; i < backlogs_.size(); ++i) {
        if (backlogs_[i].backlog != 0 || backlogs_[i].is_backlog_cut)
            readers_.add_claim(page_->clients[i], window_.partition, window_.start);
    }
    count_.reset();
    last_read_.reset();
}

std::optional<FetchRequest> SessionClaims::next_read() {
    while (count_ || begin_window()) {
        std::optional<FetchRequest> request = count_->next_read();
        if (request && std::exchange(last_read_, request->offset) != request->offset) return request;
        end_window();
        if (readers_.unclaimed(window_.partition).to < window_.high_watermark) break;
    }
    return std::nullopt;
}

void SessionClaims::on_read(const ResponseBody& response, const std::vector<SharedBytes>& batches) {
    const auto* error = std::get_if<ErrorResponse>(&response);
    if (error == nullptr) return count_->on_read(batches);
    if (error->next_offset && error->next_offset > last_read_) count_->skip_to(*error->next_offset);
}

}  // namespace sedge::node
