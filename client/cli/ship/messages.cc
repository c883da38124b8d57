#include "client/cli/ship/messages.h"

#include "client/cli/clocks.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli::ship {
namespace {

constexpr std::uint64_t kNoteAgainMs = 3'600'000;

std::string words_of(const Note& note) {
    const std::string file = "note: " + note.file, bytes = std::to_string(note.bytes);
    switch (note.kind) {
        case Note::Kind::trimmed:
            return file + " begins with " + bytes +
                   " bytes from within the previous file, as if that had lost its first lines; they are not shipped "
                   "again";
        case Note::Kind::replaced: return file + " was replaced by other text, which is shipped from its start";
        case Note::Kind::out_of_sight:
            return file +
                   " was rotated to a place where no files are looked for, so two rotations between two looks lose a "
                   "file; keep rotated files beside it, as NAME.1 or NAME-DATE";
        case Note::Kind::older_copy:
            return file + " begins with " + bytes +
                   " bytes of an earlier file, as an older copy does; they are not shipped again";
        case Note::Kind::same_lines:
            return file + " has lines that an earlier file has too; they are shipped as new lines";
        case Note::Kind::copy: return file + " is a copy of another file's start, and is not shipped";
        case Note::Kind::copy_truncate:
            return file + " was copied and truncated, which destroys lines written in between; rotate it by renaming";
        case Note::Kind::bad_file:
            return (note.cause.empty() ? file + " is damaged" : "note: " + note.cause) + "; the other files go on";
        case Note::Kind::zeros:
            return file + " has zeros at byte " + bytes +
                   ", as after a power cut; the lines beside them may be incomplete";
        case Note::Kind::uncertain_order:
            return file +
                   " has several files with new lines, whose order rests on a clock; they may be shipped out of order";
        case Note::Kind::pieces:
            return "note: a line of " + note.file + " exceeds the topic's max_batch_bytes, and is stored in pieces";
        case Note::Kind::carriage_returns: return file + " has no complete line; if its lines end in \\r, use -D '\\r'";
        case Note::Kind::history:
            return file +
                   " has rotated files from before this state file, which are skipped; `sedge produce` can send them";
        case Note::Kind::topic_went_back: break;
    }
    return "the topic was replaced or has lost records; shipping again what it lacks of " + note.file +
           ", as far as that is on disk";
}

}  // namespace

void Messages::note(const Note& note) {
    const std::uint64_t now_ms = monotonic_ms();
    std::erase_if(noted_ms_, [now_ms](const auto& each) { return now_ms >= each.second + kNoteAgainMs; });
    if (const auto [noted, is_new] = noted_ms_.emplace(words_of(note), now_ms); is_new) complain(noted->first);
}

void Messages::report(const std::string& path, const Loss& loss) {
    has_reported_ = true;
    if (is_json_) {
        print(json_views::document({{"event", "lost"},
                                    {"file", path},
                                    {"bytes", loss.bytes},
                                    {"may_be_more", loss.may_be_more},
                                    {"may_repeat", loss.may_repeat}}));
    }
    if (loss.may_repeat)
        complain(path +
                 " was rewritten, and not all of its old lines can be told from new ones: some may be stored twice");
    if (loss.bytes == 0 && !loss.may_be_more) return;
    const std::string amount =
        formatted("{}{} of lines", loss.may_be_more ? "at least " : "", counted(loss.bytes, "byte"));
    const std::string advice =
        loss.foreign_archive.empty()
            ? "keep more rotated files readable beside it, as NAME.1 or NAME-DATE"
            : "only gzip is read, so look for them in files such as " + loss.foreign_archive + ", and rotate with gzip";
    complain(path + " was truncated, removed, damaged or rotated out of sight: " +
             (loss.bytes == 0 ? "lines may have" : amount) + " left the disk before they were shipped, and are lost; " +
             advice +
             (loss.may_be_more && !loss.may_repeat ? ". If it was rewritten, old lines may be stored twice" : ""));
}

void Messages::summarize(const Shipper& shipper) const {
    const std::optional<std::uint64_t> waiting = shipper.waiting_bytes();
    if (is_json_) {
        print(json_views::document({{"event", "summary"},
                                    {"file", shipper.path()},
                                    {"records", shipper.records()},
                                    {"waiting_bytes", waiting ? json_views::Json(*waiting) : json_views::Json()}}));
        return;
    }
    complain(formatted(
        "{}: {} acknowledged{}", shipper.path(), counted(shipper.records(), "record"),
        waiting > 0U ? formatted("; {} for a line end or the next start", counted(*waiting, "byte waits", "bytes wait"))
                     : ""));
}

}  // namespace sedge::cli::ship
