#include "client/cli/ship/followed_path.h"

#include <algorithm>

#include "schema/limits.h"
#include "schema/text/text_encoding.h"
#include "schema/util/to_size.h"

namespace sedge::cli::ship {
namespace {

constexpr int kLookAttempts = 5;
constexpr std::uint64_t kAwayMs = 60'000;

// A writer without O_APPEND leaves a hole after a truncation, and a power cut may leave one too.
std::uint64_t skip_zeros(LogFile& file, std::uint64_t offset, std::uint64_t end) {
    constexpr std::size_t kScanBytes = 16U << 10;
    while (offset < end) {
        const std::string text = file.read(offset, std::min(to_size(end - offset), kScanBytes));
        if (const auto at = text.find_first_not_of('\0'); at != std::string::npos) return offset + at;
        offset = text.empty() ? end : offset + text.size();
    }
    return end;
}

// Moves a cut back to the start of a UTF-8 character.
std::size_t character_start(std::string_view text, std::size_t at) {
    for (int steps = 0; steps < 3 && (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80; ++steps) --at;
    return at;
}

}  // namespace

Status FollowedPath::look(std::uint64_t now_ms) {
    limit_held_files();
    for (int attempt = 0; attempt < kLookAttempts; ++attempt) {
        failure_ = {};
        if (try_look(now_ms)) return {};
    }
    return failure_.ok() ? Status{ErrorCode::busy, track_.path + " is being rotated"} : failure_;
}

// Works on copies, which count only if no file was renamed or truncated meanwhile.
bool FollowedPath::try_look(std::uint64_t now_ms) {
    const auto files = list_files(track_);
    if (!files.ok()) {
        failure_ = files.status();
        return false;
    }
    std::vector<Candidate> candidates;
    decltype(listed_) listed;
    for (const ListedFile& each : *files) {
        const auto known = listed_.find(each.inode);
        const auto file = known != listed_.end() ? known->second : std::make_shared<LogFile>(each.path, failure_);
        if (!failure_.ok() || file->inode() != each.inode) return false;
        candidates.push_back({each, listed[each.inode] = file});
    }
    listed_ = std::move(listed);
    Track next = track_;
    OpenGenerations open = open_;
    const bool was_away = next.has_looked && (looked_ms_ == 0 || now_ms > looked_ms_ + kAwayMs);
    if (!survey(std::move(candidates), next, open, was_away)) return false;
    if (!std::exchange(next.has_looked, true)) skip_history(next, open);
    const auto again = list_files(track_);
    if (!failure_.ok() || !again.ok() || !std::ranges::is_permutation(*files, *again)) return false;
    note_activity(next, now_ms);
    track_ = std::move(next);
    open_ = std::move(open);
    return true;
}

void FollowedPath::skip_history(Track& track, const OpenGenerations& open) const {
    for (Generation& each : track.generations) {
        if (each.place != Generation::Place::live) {
            each.base = each.seen;
        } else if (begins_at_end_) {
            LogFile& file = *open.at(each.number);
            const std::size_t bytes = std::min(to_size(each.seen.offset()), limits::kDefaultBatchBytes);
            const std::uint64_t from = each.seen.offset() - bytes;
            const std::size_t last = file.read(from, bytes).rfind(delimiter_);
            each.base =
                file.mark_at(last == std::string::npos ? from : from + last + delimiter_.size()).value_or(each.seen);
        }
    }
}

void FollowedPath::note_activity(const Track& next, std::uint64_t now_ms) {
    const auto before = std::exchange(activity_, {});
    for (const Generation& each : next.generations) {
        const auto old = std::ranges::find(track_.generations, each.number, &Generation::number);
        Activity activity{now_ms, now_ms};
        if (old != track_.generations.end() && before.contains(each.number)) {
            if (old->seen == each.seen) activity.grown_ms = before.at(each.number).grown_ms;
            if (&each != &next.generations.back()) activity.live_ms = before.at(each.number).live_ms;
        }
        activity_[each.number] = activity;
    }
    looked_ms_ = now_ms;
}

void FollowedPath::limit_held_files() {
    std::size_t files = 0;
    std::uint64_t bytes = 0;
    // The newest is spared, since its writer may have it open.
    for (auto each = track_.generations.rbegin(); each != track_.generations.rend(); ++each) {
        if (each->place != Generation::Place::unlisted) continue;
        bytes += each->packed_bytes != 0 ? each->packed_bytes : each->seen.offset();
        if (++files > kMaxHeldFiles || (files > 1 && bytes > kMaxHeldBytes)) open_.erase(each->number);
    }
}

Status FollowedPath::confirm(const OriginCursor& cursor, std::uint64_t now_ms) {
    if (Status status = look(now_ms); !status.ok()) return status;
    auto& all = track_.generations;
    const auto current = std::ranges::find(all, generation_at(track_, cursor), &Generation::number);
    if (current == all.end() || !open_.contains(current->number)) return {};
    const Mark stored{cursor.next.value};
    const bool is_shorter_copy = current->place != Generation::Place::live && stored.offset() > current->seen.offset();
    if (is_shorter_copy || open_.at(current->number)->holds(stored) || !failure_.ok()) return failure_;
    // Its real file may have been taken for a new generation.
    current->seen = stored;
    current->packed_bytes = 0;
    current->head.resize(
        std::min(current->head.size(), current->head.find(delimiter_)));  // the rest may be the wrong file's
    std::erase_if(all, [&](const Generation& each) {
        return each.place <= Generation::Place::rotated && each.base == Mark{} &&
               std::ranges::count(track_.runs, each.number, &Run::generation) == 0;
    });
    return look(now_ms);
}

bool FollowedPath::is_finished(const Generation& generation) const {
    const Activity& activity = activity_.at(generation.number);
    return generation.place != Generation::Place::live &&
           looked_ms_ >= std::max(activity.grown_ms, activity.live_ms) + kQuietMs;
}

Result<Lines> FollowedPath::read(const OriginCursor& cursor, const ReadLimits& limits) {
    failure_ = {};
    for (const Generation& each : track_.generations) {
        const std::uint64_t stored = stored_mark(track_, each, cursor).offset();
        if (each.place == Generation::Place::gone || stored >= each.seen.offset()) continue;
        if (!open_.contains(each.number)) return Lines{.is_delayed = true};  // the next look may find a copy
        if (const char* encoding = detect_wide_encoding(each.head).name)
            return Status{ErrorCode::invalid_config,
                          track_.path + " is " + encoding + " text, which only `sedge produce` converts"};
        Lines lines = read_from(each, stored, limits);
        const bool is_valid = is_intact(each, *open_.at(each.number));
        if (!failure_.ok()) return failure_;
        if (!is_valid) return Lines{.is_delayed = true};
        if (!lines.values.empty()) return lines;
        // Newer files wait a while for the end of this one's last line.
        if (&each != &track_.generations.back() && looked_ms_ < activity_.at(each.number).live_ms + kQuietMs)
            return Lines{.is_delayed = true};
    }
    return Lines{};
}

Lines FollowedPath::read_from(const Generation& generation, std::uint64_t offset, const ReadLimits& limits) {
    LogFile& file = *open_.at(generation.number);
    const std::uint64_t end = generation.seen.offset();
    const bool skips_zeros = delimiter_.find('\0') == std::string::npos;
    if (skips_zeros) offset = skip_zeros(file, offset, end);
    const std::size_t left = to_size(end - offset), longest = limits.line_bytes + delimiter_.size();
    std::string text = file.read(offset, std::min({left, longest, limits.batch_bytes}));
    if (text.find(delimiter_) == std::string::npos) text = file.read(offset, std::min(left, longest));

    Lines lines{generation.number, offset};
    std::size_t at = 0;
    for (std::size_t stop = text.find(delimiter_); stop != std::string::npos; stop = text.find(delimiter_, at)) {
        const bool is_full = stop + (lines.values.size() + 1) * limits.bytes_per_record > limits.batch_bytes;
        // Zeros end the batch, so that the lines' lengths tell their places.
        if (at > 0 && (is_full || (skips_zeros && text[at] == '\0'))) break;
        lines.delimiter_bytes = static_cast<std::uint32_t>(delimiter_.size());
        lines.values.push_back(text.substr(at, stop - at));
        at = stop + delimiter_.size();
    }
    if (at == 0 && !text.empty() && (text.size() == longest || is_finished(generation))) {
        lines.is_piece = text.size() > limits.line_bytes;
        at = lines.is_piece ? character_start(text, limits.line_bytes) : text.size();
        lines.values.push_back(text.substr(0, at));
    }
    lines.end = file.mark_at(offset + at).value_or(Mark{});
    if (offset + at == end) file.rest();
    return lines;
}

Loss FollowedPath::settle(const OriginCursor& cursor) {
    Loss loss{.may_be_more = std::exchange(track_.may_have_gap, false)};
    for (Generation& each : track_.generations) {
        std::uint64_t kept = stored_mark(track_, each, cursor).offset();
        if (each.place == Generation::Place::unlisted && kept >= each.seen.offset() && is_finished(each))
            open_.erase(each.number);
        if (each.place != Generation::Place::gone) kept = std::max(kept, each.seen.offset());
        loss.bytes += std::max(std::exchange(each.lost_end, 0), kept) - kept;
        if (std::exchange(each.is_end_unknown, false)) loss.may_be_more = true;
    }
    track_.lost_bytes += loss.bytes + (loss.may_be_more ? 1 : 0);  // health sees only this number
    return loss;
}

}  // namespace sedge::cli::ship
