#include "node/gateway/far_systems/base/local_cursors.h"

#include <deque>

namespace sedge::gateway::link {
namespace {

constexpr std::size_t kBooksPerCommit = 128;

}  // namespace

bool LocalCursors::need() {
    is_needed_ = true;
    return is_read_;
}

void LocalCursors::poll(Moment& moment) {
    if (call_.is_pending() || !is_needed_ || (is_read_ && unstored_.empty()) || !moment.has_reached(trouble_.due_ms()))
        return;
    if (is_read_) return commit();
    call_.start(DescribeGroupRequest{group_}, [this](const Reply& reply) { on_group(reply); });
}

void LocalCursors::on_group(const Reply& reply) {
    const auto* group = std::get_if<DescribeGroupResponse>(&reply.body);
    if (group == nullptr && reply.status().code != ErrorCode::unknown_group) return on_failure(reply);
    trouble_.on_success();
    error_ = {};
    is_read_ = true;
    if (group == nullptr) return;
    for (const CommittedOffset& each : group->offsets) {
        const auto book = CursorBook::parse(each.metadata);
        if (book && !book->cursors().empty())
            books_.insert_or_assign(source_tag(book->cursors().back().topic_id, each.partition), *book);
    }
}

void LocalCursors::on_failure(const Reply& reply) {
    error_ = reply.status();
    error_.message = "the group '" + group_ + "' cannot keep the link's position: " + error_.message;
    trouble_.on_error(reply.now_ms, Side::local, error_);
}

CursorBook LocalCursors::find(std::uint64_t source, const PlaceMarks& place) const {
    const auto found = books_.find(source);
    CursorBook book = found != books_.end() && found->second.is_valid_at(place) ? found->second : CursorBook();
    book.move_to(place);
    return book;
}

std::uint64_t LocalCursors::store(const std::string& topic, const CursorBook& book) {
    const CursorHistory& last = book.cursors().back();
    const std::uint64_t source = source_tag(last.topic_id, last.partition);
    if (std::exchange(books_[source], book) == book) return changes_;
    unstored_[{topic, last.partition}] = source;
    return ++changes_;
}

void LocalCursors::commit() {
    std::map<Slot, std::uint64_t> sent;
    while (!unstored_.empty() && sent.size() < (commits_singly_ ? 1 : kBooksPerCommit))
        sent.insert(unstored_.extract(unstored_.begin()));
    CommitOffsetsRequest request{group_, {}, 0, {}, true};
    std::deque<std::string> texts;
    for (const auto& [slot, source] : sent) {
        const CursorBook& book = books_.at(source);
        const OriginCursor& cursor = book.cursors().back().cursor;
        request.offsets.push_back(
            {slot.first, slot.second, cursor.next, cursor.last_epoch, texts.emplace_back(book.text())});
    }
    call_.start(request, [this, sent, covered = unstored_.empty() ? changes_ : tried_](const Reply& reply) {
        const ErrorCode code = reply.status().code;
        const bool is_gone = code == ErrorCode::unknown_topic || code == ErrorCode::unknown_partition;
        if (code != ErrorCode::ok && (!is_gone || sent.size() > 1)) {
            unstored_.insert(sent.begin(), sent.end());
            commits_singly_ = commits_singly_ || is_gone;
            return is_gone ? void() : on_failure(reply);
        }
        trouble_.on_success();
        error_ = {};
        tried_ = covered;
        commits_singly_ = commits_singly_ && !unstored_.empty();
    });
}

}  // namespace sedge::gateway::link
