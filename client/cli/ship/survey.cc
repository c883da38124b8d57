#include "client/cli/ship/survey.h"

#include <algorithm>

#include "schema/util/to_size.h"

namespace sedge::cli::ship {
namespace {

using Where = Generation::Place;

bool is_live(const Candidate& candidate) { return candidate.listed.name == ListedFile::Name::live; }

bool is_same_archive(const Generation& generation, const LogFile& file) {
    return generation.packed_bytes != 0 && generation.inode == file.inode() &&
           generation.packed_bytes == file.packed_bytes();
}

// Lines are synced before they are shipped. Otherwise a power cut could leave the file shorter than the cursor.
bool measure(Generation& generation, LogFile& file) {
    if (is_same_archive(generation, file)) return true;
    const std::uint64_t packed_bytes = file.packed_bytes(), size = file.size();
    std::string head = file.read(0, std::min(to_size(size), kHeadBytes));
    const auto end = file.mark_at(size);
    if (!end || size == 0 || !is_intact(generation, file)) return false;
    if (*end != generation.seen) file.sync();
    generation.inode = file.inode();
    generation.packed_bytes = packed_bytes;
    generation.head = std::move(head);
    generation.seen = *end;
    file.rest();
    return true;
}

class Survey {
  public:
    Survey(std::vector<Candidate> candidates, Track& track, OpenGenerations& open, bool was_away)
        : unclaimed_(std::move(candidates)),
          track_(track),
          open_(open),
          was_open_(std::exchange(open, {})),
          was_away_(was_away),
          last_known_(track.last_generation) {
        if (!unclaimed_.empty() && is_live(unclaimed_.back())) live_inode_ = unclaimed_.back().listed.inode;
    }

    bool run() {
        auto& all = track_.generations;
        const bool had_live = std::ranges::count(all, Where::live, &Generation::place) != 0;
        // The surest evidence comes first, for all generations.
        for (const auto step :
             {&Survey::find_in_place, &Survey::find_moved, &Survey::find_shorter_copy, &Survey::give_up})
            for (Generation& each : all)
                if (each.place != Where::gone && !open_.contains(each.number)) (this->*step)(each);
        for (Generation& each : all)
            if (each.place == Where::gone) find_in_place(each);
        if (was_away_ && !had_live && open_.empty() && may_have_passed_unseen()) track_.may_have_gap = true;
        if (!add_new()) return false;
        forget_long_gone();
        // Newest first: a writer has finished the old file before it begins the new one.
        return std::all_of(all.rbegin(), all.rend(), [this](Generation& each) {
            return each.place == Where::gone || measure(each, *open_.at(each.number));
        });
    }

  private:
    template <class Fits>
    bool claim(Generation& generation, Fits fits) {
        const auto found = std::ranges::find_if(unclaimed_, fits);
        if (found == unclaimed_.end()) return false;
        // The files of further rotations have such names too, and are not listed.
        if (was_away_ && generation.place == Where::live && found->listed.name == ListedFile::Name::other)
            track_.may_have_gap = true;
        generation.place = is_live(*found) ? Where::live : Where::rotated;
        generation.is_end_unknown = false;
        open_[generation.number] = found->file;
        unclaimed_.erase(found);
        return true;
    }

    void find_in_place(Generation& generation) {
        const bool is_pinned = was_open_.contains(generation.number);  // its inode cannot have been reused
        claim(generation, [&](const Candidate& each) {
            if (each.listed.inode != generation.inode) return false;
            if (is_pinned) return is_intact(generation, *each.file);
            if (is_live(each) && &generation != &track_.generations.back()) return false;
            const bool fits = each.file->begins_like(generation.head) && is_intact(generation, *each.file);
            each.file->rest();
            return fits;
        });
    }

    // An open file is preferred to its rotated copy, since a writer may still append to it.
    void find_moved(Generation& generation) {
        const auto held = was_open_.find(generation.number);
        const bool is_held = held != was_open_.end() && measure(generation, *held->second);
        const auto has_its_text = [&](const Candidate& each) {
            const bool may_be = is_live(each)
                                    ? &generation == &track_.generations.back() && generation.place != Where::rotated
                                    : each.listed.name == ListedFile::Name::rotated && !is_held;
            return may_be && is_intact(generation, *each.file);
        };
        if (claim(generation, has_its_text) || !is_held) return;
        generation.place = Where::unlisted;
        open_.insert(*held);
    }

    // The writer went on between the copy and the truncation or deletion of the original.
    void find_shorter_copy(Generation& generation) {
        if (generation.place != Where::unlisted && (generation.place != Where::live || generation.inode != live_inode_))
            return;
        const auto is_shorter_copy = [&](const Candidate& each) {
            return each.listed.name == ListedFile::Name::rotated && each.file->begins_like(generation.head) &&
                   each.file->size() < generation.seen.offset();
        };
        if (claim(generation, is_shorter_copy)) generation.lost_end = std::exchange(generation.seen, {}).offset();
    }

    void give_up(Generation& generation) {
        generation.is_end_unknown = &generation == &track_.generations.back();
        generation.lost_end = std::max(generation.lost_end, generation.seen.offset());
        generation.place = Where::gone;
        if (generation.inode == live_inode_) generation.inode = 0;  // overwritten, so it cannot come back
    }

    // For a path that was empty or missing, when no older file is left to show that the rotated ones are complete.
    bool may_have_passed_unseen() const {
        const auto oldest = std::ranges::find_if(
            unclaimed_, [](const Candidate& each) { return each.listed.name != ListedFile::Name::other; });
        if (oldest == unclaimed_.end()) return track_.empty_inode != 0;
        if (track_.empty_inode == 0) return !is_live(*oldest);
        LogFile& file = *oldest->file;
        return file.inode() != track_.empty_inode || file.packed_bytes() != 0 ||
               file.created_ns() > track_.empty_modified_ns ||
               (file.size() == 0 && file.modified_ns() != track_.empty_modified_ns);
    }

    bool is_start_of(const Generation& generation, LogFile& file) {
        const auto end = file.begins_like(generation.head) ? file.mark_at(file.size()) : std::nullopt;
        return end && open_.at(generation.number)->holds(*end);
    }

    // A copy that was taken while a file, since rotated, was still growing.
    bool is_snapshot(LogFile& file) {
        return std::ranges::any_of(track_.generations, [&](const Generation& each) {
            if (each.place != Where::rotated || each.number > last_known_) return false;
            LogFile& original = *open_.at(each.number);
            return file.modified_ns() < original.modified_ns() && is_start_of(each, file);
        });
    }

    // A copy whose original is still read. It takes over when the original is truncated or closed.
    bool is_early_copy(LogFile& file) {
        return std::ranges::any_of(track_.generations, [&](const Generation& each) {
            const bool may_be_original = each.place == Where::rotated
                                             ? file.packed_bytes() != 0 && each.packed_bytes == 0
                                             : each.place != Where::gone;
            const bool is_older = each.place == Where::live && file.modified_ns() < open_.at(each.number)->created_ns();
            return may_be_original && !is_older && is_start_of(each, file);
        });
    }

    bool add_new() {
        // The live file is added first, because another new file may be its copy.
        if (!unclaimed_.empty() && is_live(unclaimed_.back()))
            std::rotate(unclaimed_.begin(), unclaimed_.end() - 1, unclaimed_.end());
        auto& all = track_.generations;
        track_.empty_inode = track_.empty_modified_ns = 0;
        for (const Candidate& each : unclaimed_) {
            if (is_live(each) && each.file->size() == 0) {
                track_.empty_inode = each.listed.inode;
                track_.empty_modified_ns = each.file->modified_ns();
            }
            if (each.listed.name == ListedFile::Name::other || each.file->size() == 0) continue;
            if (!is_live(each) && is_early_copy(*each.file)) continue;
            Generation added{++track_.last_generation, is_live(each) ? Where::live : Where::rotated};
            if (!measure(added, *each.file)) return false;
            open_[added.number] = each.file;
            const bool is_skipped = !is_live(each) && is_snapshot(*each.file);
            if (is_skipped) added.base = added.seen;
            all.insert(is_skipped ? all.begin() : std::ranges::find(all, Where::live, &Generation::place),
                       std::move(added));
        }
        return true;
    }

    // While the mesh is away, nobody knows how much of a gone generation is stored. Its successor inherits the doubt.
    void forget_long_gone() {
        auto& all = track_.generations;
        while (static_cast<std::size_t>(std::ranges::count(all, Where::gone, &Generation::place)) >
               kMaxGoneGenerations) {
            const auto oldest = std::ranges::find(all, Where::gone, &Generation::place);
            const bool is_unreported = oldest->lost_end != 0;
            all.erase(oldest);
            if (is_unreported) std::ranges::find(all, Where::gone, &Generation::place)->is_end_unknown = true;
        }
    }

    std::vector<Candidate> unclaimed_;
    Track& track_;
    OpenGenerations& open_;
    const OpenGenerations was_open_;
    const bool was_away_;
    const std::uint32_t last_known_;  // later generations are new in this look
    std::uint64_t live_inode_ = 0;
};

}  // namespace

bool is_intact(const Generation& generation, LogFile& file) {
    return is_same_archive(generation, file) || (file.begins_like(generation.head) && file.holds(generation.seen));
}

bool survey(std::vector<Candidate> candidates, Track& track, OpenGenerations& open, bool was_away) {
    return Survey(std::move(candidates), track, open, was_away).run();
}

}  // namespace sedge::cli::ship
