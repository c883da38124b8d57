#include "client/cli/ship/engine/survey.h"

#include <algorithm>
#include <cassert>

#include "client/cli/ship/engine/copies.h"
#include "client/cli/ship/engine/known_files.h"
#include "client/cli/ship/engine/new_files.h"
#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

// The file that was empty at the last look is still there, and cannot have been copied and truncated.
bool has_kept_empty_file(const Survey& survey) {
    const Track& track = survey.track;
    const bool has_rotated = std::ranges::any_of(survey.candidates, &Candidate::is_rotated);
    return std::ranges::any_of(survey.candidates, [&](const Candidate& each) {
        const FileFacts& facts = each.listed.facts;
        const bool is_same = facts.inode == track.empty_inode &&
                             (track.empty_created_ns != 0 ? facts.created_ns == track.empty_created_ns
                                                          : !has_rotated && !track.is_pattern);
        if (!is_same || !each.file || each.file->is_packed()) return false;
        return (each.is_rotated() || (each.is_live() && (!has_rotated || track.is_pattern))) &&
               (each.file->size() != 0 || facts.modified_ns == track.empty_modified_ns);
    });
}

bool is_of_known_generation(const Survey& survey, const Candidate& candidate, std::uint32_t last_known) {
    if (const Generation* generation = survey.track.find(candidate.generation))
        return generation->number <= last_known || survey.vanished.contains(generation->inherited.parent);
    const std::uint32_t original =
        candidate.file && candidate.is_rotated() ? known_original(survey.track, *candidate.file) : 0;
    return original != 0 && original <= last_known;
}

// A file with a wrong date may outlive its successors, so only a new file's neighbour by name counts.
bool has_lost_a_neighbour(const Survey& survey, std::uint32_t last_known) {
    const auto& all = survey.track.generations;
    return std::ranges::any_of(all, [&](const Generation& added) {
        if (added.number <= last_known) return false;
        const Generation* neighbour = nullptr;
        for (const Generation& each : all) {
            if (each.number <= last_known && !sorts_before(added.match, each.match) &&
                (neighbour == nullptr || !sorts_before(each.match, neighbour->match)))
                neighbour = &each;
        }
        return neighbour != nullptr && survey.vanished.contains(neighbour->number) &&
               std::ranges::none_of(survey.candidates,
                                    [&](const Candidate& each) { return each.listed.match == neighbour->match; });
    });
}

bool may_have_rotated_twice(const Survey& survey, std::uint32_t last_known) {
    const Track& track = survey.track;
    const auto is_new_and_rotated = [&](const Candidate& each) {
        return each.is_rotated() && each.generation > last_known && track.find(each.generation)->inherited.parent == 0;
    };
    const auto may_be_the_empty_file = [&](const Candidate& each) {
        return each.listed.facts.inode == track.empty_inode || !each.file || each.file->is_packed();
    };
    return survey.was_away || !survey.vanished.empty() ||
           (last_known != 0 && std::ranges::any_of(survey.candidates, is_new_and_rotated)) ||
           (track.empty_inode != 0 && std::ranges::none_of(survey.candidates, may_be_the_empty_file));
}

// Rotation deletes the oldest file first. So no file has come and gone unseen while a known one is left.
bool may_have_passed_unseen(const Survey& survey, std::uint32_t last_known) {
    const Track& track = survey.track;
    if (track.is_pattern && survey.was_away && !survey.vanished.empty() && has_lost_a_neighbour(survey, last_known))
        return true;
    if (survey.is_unrotated || !may_have_rotated_twice(survey, last_known) || has_kept_empty_file(survey)) return false;
    std::size_t new_files = 0;
    bool has_known_backup = false;
    for (const Candidate& each : survey.candidates) {
        if (is_of_known_generation(survey, each, last_known)) {
            if (each.listed.suffix != ".old") return false;
            has_known_backup = true;
        } else if (each.is_rotated() || (each.is_live() && track.is_pattern)) {
            ++new_files;
        }
    }
    if (track.is_pattern) return last_known != 0 && new_files > (survey.was_away ? 0 : 1);
    return new_files > 0 || (survey.was_away && track.empty_inode != 0 && !has_known_backup);
}

// A copy or an archive that was still being written has more of its parent's text now.
void inherit_more(Survey& survey, Generation& heir, LogFile& file) {
    Inheritance& shared = heir.inherited;
    const Generation* parent = survey.track.find(shared.parent);
    if (parent == nullptr || shared.shift + shared.to >= parent->seen.offset()) return;
    const Overlap overlap =
        align(file, {parent->sketch, parent->seen.offset()}, survey.delimiter, shared.shift, shared.from);
    if (overlap.to <= shared.to) return;
    shared.to = overlap.to;
    if (!overlap.is_exact) survey.track.may_repeat = true;
}

// For a file that was too short to be compared when it was new.
bool begins_like_another(const Track& track, const Generation& generation) {
    const auto& own = generation.sketch.lines;
    return own.size() > 1 && generation.inherited.parent == 0 &&
           std::ranges::any_of(track.generations, [&](const Generation& each) {
               return &each != &generation && each.sketch.lines.size() > 1 && each.sketch.lines[1] == own[1];
           });
}

void note_empty_file(Survey& survey) {
    const auto empty = std::ranges::find_if(survey.candidates, [](const Candidate& each) {
        return each.is_live() && each.file && each.generation == 0 && each.file->size() == 0;
    });
    const FileFacts facts = empty == survey.candidates.end() ? FileFacts{} : empty->file->facts();
    survey.track.empty_inode = facts.inode;
    survey.track.empty_modified_ns = facts.modified_ns;
    survey.track.empty_created_ns = facts.created_ns;
}

// A pattern has many live files. Its log goes on in the one that has grown, which after a step of the clock is not the
// last one.
void find_current(Survey& survey, const std::map<std::uint32_t, std::uint64_t>& earlier_ends) {
    Track& track = survey.track;
    const std::uint32_t before = track.current;
    std::uint32_t live = 0;
    std::size_t grown = 0;
    bool has_returned = false;
    for (const Generation& each : track.generations) {
        const auto earlier = earlier_ends.find(each.number);
        const bool is_new = earlier == earlier_ends.end(), is_live = each.place == Generation::Place::live;
        const bool has_grown = each.seen.offset() > (is_new ? each.inherited.to : earlier->second);
        const bool succeeds = is_new && is_live && each.inherited.parent == track.current;
        if (succeeds || (is_live && (has_grown || !track.is_pattern))) live = each.number;
        if (has_grown && is_new) track.current = each.number;
        if (live != 0) track.current = live;
        if (has_grown) ++grown;
        if (has_grown && !is_new && each.number != before) has_returned = true;
    }
    if (has_returned && grown > 1 && survey.was_away) survey.notes.push_back({Note::Kind::uncertain_order, track.path});
}

void find_writers(Survey& survey) {
    const Generation* current = survey.track.find(survey.track.current);
    for (Generation& each : survey.track.generations) {
        const bool is_current = each.number == survey.track.current;
        // Where the system does not say, the writer of a replaced file has moved on once its heir has new lines.
        const bool is_last_written = is_current || (current != nullptr && current->inherited.parent == each.number &&
                                                    current->inherited.to == current->seen.offset());
        if (each.is_gone())
            each.may_grow = false;
        else if (is_current && each.place == Generation::Place::live)
            each.may_grow = true;
        else if (each.may_grow)
            each.may_grow = survey.open.at(each.number)->has_writer().value_or(is_last_written);
        if (!is_current && !each.may_grow) thin(each.sketch, kCoarseSketchLines);
    }
}

}  // namespace

bool is_intact(const Generation& generation, LogFile& file) {
    return file.damage() != Damage::corrupt && file.begins_like(generation.head) && file.holds(generation.seen);
}

bool is_unchanged(const Generation& generation, const LogFile& file) {
    const std::uint64_t bytes = file.is_packed() ? generation.packed_bytes : generation.seen.offset();
    return !generation.may_grow && !generation.is_distrusted &&
           generation.sketch.last.end == generation.seen.offset() &&
           file.facts() == FileFacts{generation.inode, bytes, generation.modified_ns, generation.created_ns};
}

// Lines are synced before they are shipped. Otherwise a power cut could leave the file shorter than the cursor.
bool measure(Generation& generation, LogFile& file, std::string_view delimiter) {
    if (is_unchanged(generation, file)) return true;
    Generation next = generation;
    next.head = file.head();
    const auto end = file.mark_at(file.size());
    if (!end || file.size() == 0 || !is_intact(generation, file)) return false;
    next.seen = *end;
    next.may_grow = generation.may_grow || (generation.seen != Mark{} && next.seen != generation.seen);
    extend(next.sketch, file, delimiter, next.may_grow ? kFineSketchLines : kCoarseSketchLines);
    // A truncation may have left a hole in place of the text.
    if (!is_intact(next, file) || file.skip_zeros(file.size() - 1, file.size()) == file.size()) return false;
    if (next.seen != generation.seen) file.sync();
    next.inode = file.facts().inode;
    next.packed_bytes = file.is_packed() ? file.facts().bytes : 0;
    next.created_ns = file.facts().created_ns;
    next.modified_ns = file.facts().modified_ns;
    next.is_distrusted = false;
    next.is_cut = file.damage() == Damage::cut;
    generation = std::move(next);
    file.rest();
    return true;
}

const ListedFile* find_anchor(const Survey& survey) {
    const Track& track = survey.track;
    const ListedFile* anchor = nullptr;
    std::pair<bool, const Generation*> newest{};
    for (const Candidate& each : survey.candidates) {
        const bool has_serial = (each.is_rotated() || !each.listed.match.empty()) && each.listed.suffix != ".old";
        if (!has_serial || !each.file) continue;
        // An archive stands for its deleted original, which is still read.
        const Generation* generation =
            track.find(each.generation != 0 ? each.generation : known_original(track, *each.file));
        if (generation == nullptr || (each.generation == 0 && generation->place != Generation::Place::unlisted))
            continue;
        const std::pair age(generation->number == track.current, generation);
        if (anchor != nullptr && age <= newest) continue;
        anchor = &each.listed;
        newest = age;
    }
    return anchor;
}

bool run_survey(Survey& survey) {
    Track& track = survey.track;
    std::map<std::uint32_t, std::uint64_t> earlier_ends;
    for (const Generation& each : track.generations) earlier_ends[each.number] = each.seen.offset();
    const std::uint32_t last_known = track.last_generation;

    find_known_files(survey);
    for (Generation& each : track.generations) {
        if (each.is_gone()) continue;
        LogFile& file = *survey.open.at(each.number);
        if (each.zeros_at != 0 && !is_unchanged(each, file) && file.read(each.zeros_at, 1) != std::string(1, '\0')) {
            each.zeros_at = 0;
            track.may_have_gap = true;  // lines have arrived in a place that was skipped
        }
        const bool had_own_lines = !each.sketch.lines.empty() && each.sketch.lines.back().end > each.inherited.to;
        const bool was_short = each.sketch.lines.size() <= 1;
        if (!measure(each, file, survey.delimiter)) return false;
        if (was_short && begins_like_another(track, each))
            survey.notes.push_back({Note::Kind::same_lines, file.path()});
        if (!had_own_lines && each.seen.offset() > earlier_ends.at(each.number)) inherit_more(survey, each, file);
    }
    if (!add_new_files(survey)) return false;
    if (may_have_passed_unseen(survey, last_known)) track.may_have_gap = true;
    note_empty_file(survey);
    find_current(survey, earlier_ends);
    find_writers(survey);
    track.most_files = std::max(track.most_files, static_cast<std::uint32_t>(survey.open.size()));
    assert(is_consistent(track));
    assert(std::ssize(survey.open) == std::ranges::count(track.generations, false, &Generation::is_gone));
    return true;
}

}  // namespace sedge::cli::ship
