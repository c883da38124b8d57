#include "client/cli/ship/shipper.h"

#include <algorithm>

#include "client/cli/clocks.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "schema/text/escapes.h"
#include "schema/text/json_views.h"
#include "schema/text/line_splitter.h"

namespace sedge::cli::ship {
namespace {

constexpr std::uint64_t kTrustCursorMs = 60'000;       // a topic may be restored while its files are idle
constexpr std::uint64_t kSaveGrowthEveryMs = 600'000;  // after a crash and a restore, a hub may get later lines twice

// What is worth a write to flash at once: growth alone is not.
auto layout_of(const Track& track) {
    std::vector<std::tuple<std::uint32_t, Generation::Place, std::uint64_t, bool>> layout;
    layout.reserve(track.generations.size());
    for (const Generation& each : track.generations)
        layout.emplace_back(each.number, each.place, each.inode, each.head.size() == kHeadBytes);
    return std::tuple(layout, track.empty_inode, track.empty_modified_ns);
}

}  // namespace

Shipper::Shipper(const Context& context, const ShipArguments& arguments, StateFile& state, Track& track,
                 Destination& destination)
    : context_(context),
      state_(state),
      track_(track),
      destination_(destination),
      files_(track, unescaped_delimiter(arguments.delimiter), arguments.from == "end") {
    for (const Generation& each : track.generations) known_[each.number] = Offset{each.seen.offset()};
    repeated_ = known_;  // the topic may have got an older disk since the last run
    saved_ms_ = monotonic_ms();
}

void Shipper::look() {
    const auto before = layout_of(track_);
    look_failure_ = files_.look(monotonic_ms());
    // Only a new run depends on the save, and send() reports that failure.
    if (look_failure_.ok() && (must_save_ || layout_of(track_) != before)) must_save_ = !state_.save().ok();
}

Result<Shipper::Progress> Shipper::step() {
    if (!look_failure_.ok()) return look_failure_;
    if (Status status = monotonic_ms() < trust_cursor_until_ms_ ? Status{} : read_cursor(); !status.ok()) return status;
    report(files_.settle(cursor_));
    const auto lines = files_.read(cursor_, destination_.limits_for(track_));
    if (!lines.ok()) return lines.status();
    if (lines->values.empty()) note_line_ends();
    if (lines->values.empty()) return lines->is_delayed ? Progress::delayed : Progress::caught_up;
    Status status = send(*lines);
    trust_cursor_until_ms_ = status.ok() ? monotonic_ms() + kTrustCursorMs : 0;
    if (!status.ok()) return status;
    return Progress::moved;
}

Status Shipper::read_cursor() {
    const TopicId topic_before = track_.topic_id;
    const auto layout_before = layout_of(track_);
    const auto cursor = destination_.read_cursor(track_);
    const bool is_replaced = topic_before != TopicId{} && topic_before != track_.topic_id;
    if (is_replaced || (cursor.ok() && !cursor->covers(cursor_))) {
        complain("the topic was replaced or has lost records; shipping again what it lacks of " + track_.path +
                 ", as far as that is on disk");
        for (Generation& each : track_.generations)
            if (each.place == Generation::Place::gone) each.lost_end = each.seen.offset();
        cursor_ = {};
        repeated_ = known_;
    }
    must_save_ = must_save_ || topic_before != track_.topic_id;
    if (!cursor.ok()) return cursor.status();
    if (cursor->last_epoch.value > (track_.runs.empty() ? 0 : track_.runs.back().epoch)) {
        return {ErrorCode::invalid_config, "the topic has lines of " + track_.path +
                                               " that the state file does not know of: "
                                               "it is an older copy, or another machine uses a copy of it" +
                                               kNewStateAdvice};
    }
    if (Status status = *cursor == cursor_ ? Status{} : files_.confirm(*cursor, monotonic_ms()); !status.ok())
        return status;
    must_save_ = must_save_ || layout_of(track_) != layout_before;
    cursor_ = *cursor;
    trust_cursor_until_ms_ = monotonic_ms() + kTrustCursorMs;
    return {};
}

Status Shipper::send(const Lines& lines) {
    const OriginCursor to{Offset{lines.end.value}, epoch_for(track_, lines.generation, cursor_),
                          std::max(cursor_.missed, track_.lost_bytes)};
    if (Status status = to.last_epoch == cursor_.last_epoch ? Status{} : state_.save(); !status.ok()) return status;
    const auto repeated = repeated_.find(lines.generation);
    const Offset repeated_to = repeated == repeated_.end() ? Offset{} : repeated->second;
    known_[lines.generation] = std::max(known_[lines.generation], Offset{lines.end.offset()});
    if (known_.size() > kMaxRuns) known_.erase(known_.begin());
    if (Status status = destination_.append(track_, lines, cursor_, to, repeated_to); !status.ok()) return status;
    cursor_ = to;
    if (monotonic_ms() >= saved_ms_ + kSaveGrowthEveryMs) {
        must_save_ = true;
        saved_ms_ = monotonic_ms();
    }
    records_ += lines.values.size();
    if (lines.is_piece && !std::exchange(has_noted_pieces_, true))
        complain("note: a line of " + track_.path + " exceeds the topic's max_batch_bytes, and is stored in pieces");
    return {};
}

void Shipper::note_line_ends() {
    if (cursor_ != OriginCursor{} || track_.generations.empty()) return;
    if (inner_line_end(track_.generations.back().head) == "\\r" && !std::exchange(has_noted_line_ends_, true))
        complain("note: " + track_.path + " has no complete line; if its lines end in \\r, use -D '\\r'");
}

void Shipper::report(const Loss& loss) {
    if (loss.bytes == 0 && !loss.may_be_more) return;
    has_lost_lines_ = must_save_ = true;
    if (context_.json)
        print(json_views::document(
            {{"event", "lost"}, {"file", track_.path}, {"bytes", loss.bytes}, {"may_be_more", loss.may_be_more}}));
    const std::string amount = (loss.may_be_more ? "at least " : "") + std::to_string(loss.bytes) + " bytes of lines";
    const std::string archive = unreadable_archive_of(track_.path);
    const std::string advice =
        archive.empty() ? "keep more rotated files beside it, as NAME.1 or NAME-DATE"
                        : "only gzip is read, so look for them in files such as " + archive + ", and rotate with gzip";
    complain(track_.path +
             " was truncated, removed or rotated out of sight: " + (loss.bytes == 0 ? "lines may have" : amount) +
             " left the disk before they were shipped, and are lost; " + advice);
}

void Shipper::summarize() const {
    std::uint64_t waiting = 0;
    for (const Generation& each : track_.generations)
        if (each.place != Generation::Place::gone)
            waiting += each.seen.offset() - std::min(each.seen.offset(), stored_mark(track_, each, cursor_).offset());
    const bool is_known = trust_cursor_until_ms_ != 0;
    if (context_.json) {
        print(json_views::document({{"event", "summary"},
                                    {"file", track_.path},
                                    {"records", records_},
                                    {"waiting_bytes", is_known ? json_views::Json(waiting) : json_views::Json()}}));
        return;
    }
    complain(track_.path + ": " + std::to_string(records_) + " records acknowledged" +
             (is_known && waiting > 0 ? "; " + std::to_string(waiting) + " bytes wait for a line end or the next start"
                                      : ""));
}

}  // namespace sedge::cli::ship
