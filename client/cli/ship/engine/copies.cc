#include "client/cli/ship/engine/copies.h"

#include <algorithm>

#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

// A file that begins with all of the candidate's text.
struct Holder {
    LogFile* file = nullptr;
    const Generation* generation = nullptr;  // null if it is new too
    bool is_live = false;
    std::string match;

    bool is_original() const { return generation != nullptr ? generation->inherited.parent == 0 : is_live; }
    bool is_unlisted() const { return generation != nullptr && generation->place == Generation::Place::unlisted; }
};

// Newest first.
std::vector<Holder> holders_of(const Survey& survey, const Candidate& candidate) {
    LogFile& file = *candidate.file;
    const std::string head = file.head();
    std::vector<Holder> holders;
    for (const Generation& each : survey.track.generations) {
        if (each.is_gone() || (!each.may_grow && (!each.head.starts_with(head) || each.seen.offset() < file.size())))
            continue;
        LogFile& other = *survey.open.at(each.number);
        if (file.is_start_of(other))
            holders.push_back({&other, &each, each.place == Generation::Place::live, each.match});
    }
    const auto rank = [](const Candidate& each) {
        return std::tuple(each.is_live(), each.file->size(), !each.is_damaged(), !is_backup_suffix(each.listed.suffix),
                          each.listed.path);
    };
    for (const Candidate& each : survey.candidates) {
        // The rotated files of the first look are skipped anyway.
        const bool counts = each.is_live() || (each.is_rotated() && survey.track.has_looked);
        if (counts && each.file && each.generation == 0 && each.file->damage() != Damage::corrupt &&
            rank(each) > rank(candidate) && file.is_start_of(*each.file))
            holders.push_back({each.file.get(), nullptr, each.is_live(), each.listed.match});
    }
    // The files of two days may have the same text.
    std::erase_if(holders, [&](const Holder& each) {
        const bool is_its_archive =
            each.is_unlisted() && candidate.is_rotated() && each.file->facts().modified_ns == file.facts().modified_ns;
        return each.match != candidate.listed.match && are_of_one_series(each.match, candidate.listed.match) &&
               !is_its_archive;
    });
    std::ranges::reverse(holders);
    return holders;
}

bool is_telling(LogFile& file, std::string_view delimiter) {
    Sketch own;
    extend(own, file, delimiter, kCoarseSketchLines);
    return common_start(file, {own, file.size()}, delimiter).is_telling();
}

}  // namespace

std::uint32_t known_original(const Track& track, LogFile& file) {
    const auto known = std::ranges::find(track.copies, file.mark_at(file.size()).value_or(Mark{}), &KnownCopy::end);
    const Generation* original = known == track.copies.end() ? nullptr : track.find(known->generation);
    return original != nullptr && file.begins_like(original->head) ? original->number : 0;
}

const LogFile* find_original(Survey& survey, const Candidate& candidate) {
    LogFile& file = *candidate.file;
    if (const std::uint32_t known = known_original(survey.track, file); known != 0)
        return survey.open.contains(known) ? survey.open.at(known).get() : nullptr;
    const std::vector<Holder> holders = holders_of(survey, candidate);
    if (holders.empty()) return nullptr;
    for (const Holder& each : holders)
        if (each.is_unlisted() && (holders.size() == 1 || each.file->size() == file.size())) return each.file;
    const Holder& holder = holders.front();
    const bool is_backup = holder.is_live && holder.generation != nullptr && is_backup_suffix(candidate.listed.suffix);
    if (is_backup || survey.is_unrotated || survey.track.is_pattern || !survey.track.has_looked) {
        if (!file.has_writer().value_or(false)) survey.notes.push_back({Note::Kind::copy, file.path()});
        return holder.file;
    }
    // A copy that is being made, or one of a file that was empty a moment ago.
    if (holder.is_live && (file.has_writer().value_or(false) ||
                           (!survey.was_away && holder.file->facts().inode == survey.track.empty_inode)))
        return holder.file;
    // The text alone must decide. A job may print the same report every day.
    const bool may_be_sequel = std::ranges::count_if(holders, &Holder::is_original) > 1 ||
                               (file.size() == holder.file->size() && !holder.is_live &&
                                !is_backup_suffix(candidate.listed.suffix) && !candidate.is_damaged());
    const bool is_copy = !may_be_sequel && is_telling(file, survey.delimiter);
    if (is_copy && candidate.is_damaged() && !holder.is_live)
        survey.track.may_have_gap = true;  // its end may have differed
    survey.notes.push_back({is_copy ? Note::Kind::copy : Note::Kind::same_lines, file.path(), file.size()});
    return is_copy ? holder.file : nullptr;
}

}  // namespace sedge::cli::ship
