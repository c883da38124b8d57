#include "client/cli/ship/engine/known_files.h"

#include <algorithm>

#include "client/cli/ship/engine/copies.h"
#include "client/cli/ship/files/file_order.h"
#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

using Where = Generation::Place;

constexpr std::uint64_t kSmallFileBytes = 64U << 10;

bool is_repetitive(const Sketch& sketch) {
    std::set<std::uint64_t> different;
    for (const LinePrint& each : sketch.lines) different.insert(each.identity());
    return !different.empty() && different.size() * 2 <= sketch.lines.size();
}

class KnownFiles {
  public:
    explicit KnownFiles(Survey& survey)
        : survey_(survey), track_(survey.track), was_open_(std::exchange(survey.open, {})) {
        for (Candidate& each : survey.candidates)
            if (each.file) by_inode_[each.listed.facts.inode] = &each;
    }

    // The surest evidence comes first: a rotated file in its place, and then the longest texts.
    void run() {
        std::vector<Generation*> rest;
        for (Generation& each : track_.generations) {
            Candidate* same = same_file(each);
            const bool is_sure = same != nullptr && (was_open_.contains(each.number) || each.created_ns != 0 ||
                                                     same->listed.facts.modified_ns == each.modified_ns);
            if (is_sure && (!same->is_live() || !each.may_grow))
                claim(each, *same);
            else
                rest.push_back(&each);
        }
        for (Candidate& each : survey_.candidates)
            if (each.file && each.generation == 0 && (each.is_live() || each.is_rotated())) unclaimed_.push_back(&each);
        std::ranges::stable_sort(rest, std::greater<>(), [](const Generation* each) {
            return std::pair(!each->is_gone(), each->seen.offset());
        });
        for (Generation* each : rest) each->is_gone() ? find_returned(*each) : find_moved(*each);
        for (const Candidate* each : unclaimed_) {
            const FileFacts& facts = each->file->facts();
            if (!track_.is_pattern && each->is_live() && facts.inode == track_.empty_inode &&
                facts.modified_ns == track_.empty_modified_ns && each->file->size() == 0)
                survey_.is_unrotated = true;
        }
    }

  private:
    bool fits(const Generation& generation, const Candidate& candidate) const {
        if (candidate.generation != 0 || std::ranges::count(reserved_, &candidate) != 0) return false;
        if (is_unchanged(generation, *candidate.file)) return true;
        const bool may_be_copy =
            !candidate.is_live() && !track_.copies.empty() && candidate.file->size() > generation.seen.offset();
        const std::uint32_t original = may_be_copy ? known_original(track_, *candidate.file) : 0;
        if (original != 0 && original != generation.number) return false;
        const bool is_as_in_version_1 =
            generation.sketch == Sketch{} && generation.packed_bytes == candidate.listed.facts.bytes;
        const bool holds_it = (!candidate.is_damaged() || generation.is_cut || is_as_in_version_1) &&
                              is_intact(generation, *candidate.file) && has_its_middle(generation, candidate);
        candidate.file->rest();
        return holds_it;
    }

    // Two runs of a job may differ in one line. A large file that grows in its place is spared the reads.
    bool has_its_middle(const Generation& generation, const Candidate& candidate) const {
        LogFile& file = *candidate.file;
        const bool is_pinned = was_open_.contains(generation.number) && file.facts().inode == generation.inode;
        const bool has_grown = file.size() > generation.seen.offset() && generation.seen.offset() > kSmallFileBytes;
        if (is_pinned && (has_grown || file.facts().modified_ns == generation.modified_ns)) return true;
        if (!candidate.is_live() && known_original(track_, file) == generation.number) return true;
        return !align(file, {generation.sketch, generation.seen.offset()}, survey_.delimiter, 0, 0).diverges;
    }

    // The number of an inode that nobody has kept open may have passed to another file.
    Candidate* same_file(const Generation& generation) const {
        const auto found = by_inode_.find(generation.inode);
        if (found == by_inode_.end()) return nullptr;
        Candidate& candidate = *found->second;
        const bool is_same = was_open_.contains(generation.number) ||
                             (generation.created_ns != 0 ? candidate.listed.facts.created_ns == generation.created_ns
                                                         : !candidate.is_live() || may_be_live(generation, candidate));
        return is_same && fits(generation, candidate) ? &candidate : nullptr;
    }

    bool may_be_live(const Generation& generation, const Candidate& live) const {
        return live.listed.match == generation.match &&
               (generation.place == Where::live ||
                (generation.place != Where::rotated && generation.number == track_.current));
    }

    void find_moved(Generation& generation) {
        const auto held = was_open_.find(generation.number);
        const bool is_held = held != was_open_.end() && !by_inode_.contains(generation.inode) &&
                             measure(generation, *held->second, survey_.delimiter);
        Candidate* same = same_file(generation);
        if (same != nullptr && !same->is_live() && is_commonplace(generation)) same = nullptr;
        Candidate* rotated = rotated_file_of(generation);
        // Files that begin alike: the rotated one is the original if it has gone on differently.
        if (same != nullptr && (rotated == nullptr || rotated->file->is_start_of(*same->file)))
            return claim(generation, *same);
        // An open file is preferred to its copies, since a writer may still append to it.
        const bool is_written = is_held && held->second->has_writer().value_or(rotated != nullptr);
        if (!is_written && (rotated == nullptr || is_snapshot(generation, *rotated))) {
            for (Candidate* each : unclaimed_) {
                if (each->is_live() && may_be_live(generation, *each) && fits(generation, *each) &&
                    (rotated == nullptr || generation.place == Where::live))
                    return claim_replacement(generation, *each, is_held);
            }
        }
        if (!is_written && rotated != nullptr) return claim_copy(generation, *rotated);
        reserved_.push_back(rotated);
        if (rotated == nullptr && (generation.place != Where::unlisted || !is_held))
            survey_.vanished.insert(generation.number);
        if (!is_held) return give_up(generation);
        if (generation.place == Where::live && generation.may_grow && held->second->has_name()) note_out_of_sight();
        generation.place = Where::unlisted;
        survey_.open.insert(*held);
    }

    // The oldest one that holds its text; a snapshot only if there is no other.
    Candidate* rotated_file_of(const Generation& generation) {
        std::vector<Candidate*> found;
        std::vector<ListedFile> listed;
        Candidate* snapshot = nullptr;
        for (Candidate* each : unclaimed_) {
            const bool is_renamed = each->listed.match != generation.match;
            if (!(each->is_rotated() || is_renamed) || !fits(generation, *each)) continue;
            if (is_renamed && !may_be_renamed(generation, *each)) continue;
            if ((generation.place == Where::rotated || !generation.may_grow) && each->listed.suffix == ".old" &&
                !each->file->is_packed() && each->listed.facts.modified_ns != generation.modified_ns)
                continue;  // a snapshot, which becomes its heir
            if (!generation.may_grow && is_commonplace(generation) && !is_in_sequence(generation, *each)) continue;
            if (!generation.may_grow && each->listed.facts.modified_ns == generation.modified_ns) return each;
            if (is_snapshot(generation, *each)) {
                snapshot = each;
            } else {
                found.push_back(each);
                listed.push_back(each->listed);
            }
        }
        if (found.size() <= 1) return found.empty() ? snapshot : found.front();
        const FileOrder order = order_files(listed, generation.may_grow ? find_anchor(survey_) : nullptr);
        if (!order.is_certain && generation.may_grow)
            survey_.notes.push_back({Note::Kind::uncertain_order, track_.path});
        return found[order.oldest_first.front()];
    }

    // To another name of its pattern, and into another inode. The next day's file may have the same text too.
    bool may_be_renamed(const Generation& generation, const Candidate& candidate) const {
        if (same_file(generation) != nullptr || (candidate.is_live() && !is_overwritten(generation))) return false;
        return candidate.listed.facts.modified_ns == generation.modified_ns ||
               (generation.sketch.lines.size() > 1 && !is_commonplace(generation));
    }

    bool is_snapshot(const Generation& generation, const Candidate& candidate) const {
        const bool is_backup = is_backup_suffix(candidate.listed.suffix);
        return (is_backup || known_original(track_, *candidate.file) == generation.number) &&
               std::ranges::any_of(unclaimed_, [&](const Candidate* each) {
                   return each != &candidate && fits(generation, *each) && candidate.file->is_start_of(*each->file) &&
                          (is_backup || each->is_live() || each->file->size() > candidate.file->size());
               });
    }

    // Several files hold its text, as when it is only a heading.
    bool is_commonplace(const Generation& generation) const {
        return std::ranges::count_if(survey_.candidates, [&](const Candidate& each) {
                   const Generation* other = track_.find(each.generation);
                   if (other != nullptr) return other->head.starts_with(generation.head) && holds(*other, generation);
                   return each.file && fits(generation, each);
               }) > 1;
    }

    bool holds(const Generation& other, const Generation& generation) const {
        LogFile& file = *survey_.open.at(other.number);
        const bool holds_it = other.seen.offset() >= generation.seen.offset() && file.holds(generation.seen);
        file.rest();
        return holds_it;
    }

    // A finished file keeps its length. Only compression may give it another time, and then not another place in the
    // order.
    bool is_in_sequence(const Generation& generation, const Candidate& candidate) const {
        if (candidate.file->size() != generation.seen.offset()) return false;
        if (candidate.listed.facts.modified_ns == generation.modified_ns) return true;
        const auto is_newer = [&](const Candidate& each) {
            return each.generation > generation.number && each.is_rotated();
        };
        const auto is_passed = [&](const Candidate& each) {
            return is_newer(each) && order_files({each.listed, candidate.listed}, nullptr).oldest_first.front() == 0;
        };
        return generation.packed_bytes == 0 && candidate.file->is_packed() &&
               std::ranges::none_of(survey_.candidates, is_passed) &&
               (!survey_.was_away || std::ranges::any_of(survey_.candidates, is_newer));
    }

    // Its directory was away, and the file system numbers its inodes anew.
    void find_returned(Generation& generation) {
        for (Candidate* each : unclaimed_) {
            const bool has_its_name = track_.is_pattern && each->listed.match == generation.match;
            const bool has_its_time = each->listed.facts.modified_ns == generation.modified_ns &&
                                      each->file->size() == generation.seen.offset();
            if (generation.inode != 0 && (has_its_name || has_its_time) && fits(generation, *each))
                return claim(generation, *each);
        }
    }

    // An editor has saved the file, or a new log has repeated all of the old one.
    void claim_replacement(Generation& generation, Candidate& live, bool is_held) {
        if (is_held || (generation.created_ns != 0 && live.listed.facts.created_ns != generation.created_ns)) {
            survey_.notes.push_back({Note::Kind::older_copy, live.listed.path, generation.seen.offset()});
            if (is_repetitive(generation.sketch)) track_.may_have_gap = true;
        }
        claim(generation, live);
    }

    // The real file may have been rotated away, and this be a later one that begins alike.
    void claim_copy(Generation& generation, Candidate& copy) {
        const auto is_older = [&](const Candidate& each) {
            return each.generation != 0 && each.generation < generation.number && each.listed.suffix != ".old";
        };
        const bool is_doubtful = survey_.was_away && generation.may_grow &&
                                 copy.listed.facts.modified_ns != generation.modified_ns &&
                                 std::ranges::none_of(survey_.candidates, is_older);
        const bool may_be_later = is_doubtful && !is_snapshot(generation, copy) && begins_other_texts(generation, copy);
        claim(generation, copy);
        if (may_be_later) generation.is_end_unknown = true;
    }

    bool begins_other_texts(const Generation& generation, const Candidate& copy) const {
        const auto is_other_file = [&](const Candidate* each) {
            return each != &copy && fits(generation, *each) &&
                   (each->is_live() || !each->file->is_start_of(*copy.file));
        };
        const auto is_other_generation = [&](const Generation& each) {
            return &each != &generation && generation.head.size() < kHeadBytes &&
                   each.head.starts_with(generation.head);
        };
        return std::ranges::any_of(unclaimed_, is_other_file) ||
               std::ranges::any_of(track_.generations, is_other_generation);
    }

    void claim(Generation& generation, Candidate& candidate) {
        if (generation.place == Where::live) {
            if (candidate.listed.name == ListedFile::Name::other && candidate.listed.path != track_.path + ".bak")
                note_out_of_sight();
            // One line may be the heading of every file.
            const bool is_same =
                generation.sketch.lines.size() > 1 || !survey_.was_away ||
                candidate.listed.facts.modified_ns == generation.modified_ns ||
                (generation.created_ns != 0 && candidate.listed.facts.created_ns == generation.created_ns);
            if (candidate.is_live() && is_same && !track_.is_pattern) survey_.is_unrotated = true;
            if (!candidate.is_live() && is_overwritten(generation))
                survey_.notes.push_back({Note::Kind::copy_truncate, track_.path});
        }
        if (generation.is_gone()) generation.is_end_unknown = false;
        generation.place = candidate.is_live() ? Where::live : Where::rotated;
        if (candidate.is_live() || candidate.is_rotated()) generation.match = candidate.listed.match;
        candidate.generation = generation.number;
        survey_.open[generation.number] = candidate.file;
    }

    // The files of further rotations go to such places too.
    void note_out_of_sight() {
        survey_.notes.push_back({Note::Kind::out_of_sight, track_.path});
        if (survey_.was_away) track_.may_have_gap = true;
    }

    bool is_overwritten(const Generation& generation) const {
        const auto found = by_inode_.find(generation.inode);
        return found != by_inode_.end() && found->second->is_live() &&
               found->second->listed.facts.created_ns == generation.created_ns;
    }

    void give_up(Generation& generation) {
        if (generation.may_grow || (survey_.was_away && generation.number == track_.current))
            generation.is_end_unknown = true;
        generation.place = Where::gone;
        if (is_overwritten(generation)) generation.inode = 0;  // so it cannot come back
    }

    Survey& survey_;
    Track& track_;
    const OpenGenerations was_open_;
    std::map<std::uint64_t, Candidate*> by_inode_;
    std::vector<Candidate*> unclaimed_;       // after the files in their places
    std::vector<const Candidate*> reserved_;  // copies of deleted files that are still read
};

}  // namespace

void find_known_files(Survey& survey) { KnownFiles(survey).run(); }

}  // namespace sedge::cli::ship
