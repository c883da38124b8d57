#include "client/cli/ship/engine/new_files.h"

#include <algorithm>

#include "client/cli/ship/engine/copies.h"
#include "client/cli/ship/engine/descent.h"
#include "client/cli/ship/files/file_order.h"
#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

class NewFiles {
  public:
    explicit NewFiles(Survey& survey) : survey_(survey), track_(survey.track) {}

    bool run() {
        std::vector<Candidate*> fresh;
        for (Candidate& each : survey_.candidates) {
            if (each.generation != 0 || !(each.is_live() || each.is_rotated())) continue;
            if (!each.file || each.file->damage() == Damage::corrupt || (each.is_damaged() && each.file->size() == 0)) {
                add_bad_file(each);
            } else if (each.file->size() == 0) {
                continue;
            } else if (const LogFile* original = may_be_copy(each) ? find_original(survey_, each) : nullptr) {
                copies_.emplace_back(each.file.get(), original);
            } else {
                fresh.push_back(&each);
            }
        }
        if (!add_generations(fresh)) return false;
        track_.bad_files = std::move(bad_files_);
        remember_copies();
        return true;
    }

  private:
    // A pattern for app-DATE.log may match app-DATE-copy.log.
    bool may_be_copy(const Candidate& candidate) const {
        const Generation* current = track_.find(track_.current);
        return candidate.is_rotated() ||
               (current != nullptr && !are_of_one_series(current->match, candidate.listed.match));
    }

    // Without the text, only the facts tell. Some file systems number their inodes anew at each mount.
    bool is_same_file(const FileFacts& known, const Candidate& candidate) const {
        const FileFacts& facts = candidate.listed.facts;
        return known.created_ns == facts.created_ns &&
               ((known.inode == facts.inode && facts.created_ns != 0) ||
                (known.modified_ns == facts.modified_ns &&
                 (known.bytes == facts.bytes || known.inode == facts.inode)) ||
                (known.inode == facts.inode && candidate.is_live() && !survey_.was_away));
    }

    const BadFile* known_bad_file(const Candidate& candidate) const {
        const auto known = std::ranges::find_if(
            track_.bad_files, [&](const BadFile& each) { return is_same_file(each.facts, candidate); });
        return known == track_.bad_files.end() ? nullptr : &*known;
    }

    // A known generation answers for its own lines. An archive has the time of its original.
    bool is_of_known_generation(const Candidate& candidate) const {
        return std::ranges::any_of(track_.generations, [&](const Generation& each) {
            const bool is_being_packed = each.place == Generation::Place::live && candidate.is_rotated() &&
                                         candidate.listed.suffix.empty() && each.match == candidate.listed.match;
            return is_being_packed || (each.place >= Generation::Place::unlisted &&
                                       each.modified_ns == candidate.listed.facts.modified_ns);
        });
    }

    void add_bad_file(const Candidate& candidate) {
        if (const BadFile* known = known_bad_file(candidate)) return bad_files_.push_back(*known);
        bad_files_.push_back({candidate.listed.facts, is_history(candidate)});
        note_damage(candidate, candidate.file && find_descent(survey_, candidate).is_identified);
    }

    void note_damage(const Candidate& candidate, bool is_known) {
        survey_.notes.push_back({Note::Kind::bad_file, candidate.listed.path, 0, candidate.cause});
        // Meanwhile the logger may have returned to that file, or to a copy of it.
        if (survey_.was_away) is_known = false;
        if (!is_known && !survey_.is_unrotated && !is_history(candidate) && !is_of_known_generation(candidate))
            track_.may_have_gap = true;
    }

    bool is_history(const Candidate& candidate) const {
        const BadFile* known = known_bad_file(candidate);
        const bool is_packed_match = track_.is_pattern && candidate.file && candidate.listed.suffix.empty();
        return !candidate.is_live() && !is_packed_match &&
               (!track_.has_looked || (known != nullptr && known->is_history));
    }

    bool add_generations(const std::vector<Candidate*>& fresh) {
        std::vector<std::pair<Candidate*, Descent>> heirs, others;
        std::vector<ListedFile> listed;
        for (Candidate* each : fresh) {
            Descent descent = track_.has_looked && !is_history(*each) ? find_descent(survey_, *each) : Descent{};
            const bool is_all_old = !each->is_live() && descent.inherited.to == each->file->size();
            (is_all_old ? heirs : others).emplace_back(each, std::move(descent));
            if (!is_all_old) listed.push_back(each->listed);
        }
        const FileOrder order = order_files(listed, listed.empty() ? nullptr : find_anchor(survey_));
        for (const auto& [candidate, descent] : heirs)
            if (!add_generation(*candidate, descent, true)) return false;
        if (others.empty()) return true;
        if ((!order.is_certain || survey_.is_unrotated) && track_.has_looked)
            survey_.notes.push_back({Note::Kind::uncertain_order, track_.path});
        if (survey_.was_away && !survey_.is_unrotated && (has_missing_number(order) || lacks_newest_number()))
            track_.may_have_gap = true;
        return std::ranges::all_of(order.oldest_first, [&](std::size_t index) {
            auto& [candidate, descent] = others[index];
            // It may descend from a file that is new too.
            if (index != order.oldest_first.front() && track_.has_looked && !is_history(*candidate))
                descent = find_descent(survey_, *candidate);
            return add_generation(*candidate, descent, false);
        });
    }

    // NAME.2 was written after the last look, and there is no NAME.1 between it and the path's file.
    bool lacks_newest_number() const {
        const auto count = [](const Candidate& each) {
            return rotation_count(each.listed.suffix).value_or(UINT64_MAX);
        };
        const Candidate& lowest = *std::ranges::min_element(survey_.candidates, {}, count);
        const Generation* current = track_.find(track_.current);
        return count(lowest) == 2 && current != nullptr &&
               (lowest.generation == 0 || lowest.generation == current->number);
    }

    // Empty files and copies have numbers too.
    bool has_missing_number(const FileOrder& order) const {
        return std::ranges::any_of(order.skipped_counts, [this](std::uint64_t count) {
            return std::ranges::none_of(survey_.candidates, [count](const Candidate& each) {
                return rotation_count(each.listed.suffix) == count;
            });
        });
    }

    bool add_generation(Candidate& candidate, const Descent& descent, bool is_all_old) {
        Generation added{++track_.last_generation,
                         candidate.is_live() ? Generation::Place::live : Generation::Place::rotated};
        added.inherited = descent.inherited;
        added.match = candidate.listed.match;
        added.may_grow = !is_history(candidate);
        if (!measure(added, *candidate.file, survey_.delimiter)) return false;
        if (is_history(candidate)) {
            added.base = added.seen;
            survey_.notes.push_back({Note::Kind::history, track_.path});
        }
        candidate.generation = added.number;
        survey_.open[added.number] = candidate.file;

        if (candidate.is_damaged()) {
            note_damage(candidate, descent.is_identified);
            if (!is_history(candidate) && added.seen.offset() > added.inherited.to) track_.may_have_gap = true;
        }
        if (descent.note) survey_.notes.push_back(*descent.note);
        if (descent.may_skip) track_.may_have_gap = true;
        if (descent.may_repeat) track_.may_repeat = true;
        if (descent.explains_end) track_.find(descent.inherited.parent)->is_end_unknown = false;

        auto& all = track_.generations;
        auto place =
            track_.is_pattern ? all.end() : std::ranges::find(all, Generation::Place::live, &Generation::place);
        // A stored line of an heir counts for all before it in the parent, so the parent is read first.
        const auto parent = std::ranges::find(all, added.inherited.parent, &Generation::number);
        if (parent != all.end() && (is_all_old || parent >= place)) place = parent + 1;
        all.insert(place, std::move(added));
        return true;
    }

    void remember_copies() {
        track_.copies.clear();
        for (auto [copy, original] : copies_) {
            for (auto next = copies_.begin(); next != copies_.end();) {  // the original may be a copy itself
                next = std::ranges::find(copies_, original, &Copy::first);
                if (next != copies_.end()) original = next->second;
            }
            for (const auto& [number, file] : survey_.open)
                if (file.get() == original)
                    track_.copies.push_back({number, copy->mark_at(copy->size()).value_or(Mark{})});
        }
    }

    using Copy = std::pair<LogFile*, const LogFile*>;  // and its original

    Survey& survey_;
    Track& track_;
    std::vector<Copy> copies_;
    std::vector<BadFile> bad_files_;
};

}  // namespace

bool add_new_files(Survey& survey) { return NewFiles(survey).run(); }

}  // namespace sedge::cli::ship
