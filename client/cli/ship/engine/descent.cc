#include "client/cli/ship/engine/descent.h"

#include <algorithm>

#include "client/cli/ship/engine/copies.h"
#include "client/cli/ship/engine/positions.h"
#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

constexpr std::size_t kLinesOfNoAccident = 2;

struct Relative {
    const Generation* generation = nullptr;
    Overlap overlap{};
    bool is_replaced = false;  // it has gone without a rotated file, so its text may well be here

    bool reaches_end() const { return overlap.shift + overlap.to == generation->seen.offset(); }
    bool is_trimmed() const {
        return overlap.shift != 0 || (overlap.lines != 0 && !generation->sketch.lines.empty() &&
                                      overlap.from > generation->sketch.lines.front().start());
    }
};

class DescentSearch {
  public:
    DescentSearch(const Survey& survey, const Candidate& candidate)
        : survey_(survey), candidate_(candidate), file_(*candidate.file) {}

    Descent run() {
        if (const std::uint32_t known = is_successor() ? 0 : known_original(survey_.track, file_); known != 0)
            return of_partial_copy(*survey_.track.find(known), true);
        const std::string head = file_.head();
        const std::string first_line = head.substr(0, head.find(survey_.delimiter));
        for (const Generation& each : survey_.track.generations)
            if (each.match == candidate_.listed.match)
                compare_with(each, first_line);
            else if (each.head == head)
                has_known_lines_ = true;
        std::ranges::stable_sort(relatives_, {}, [](const Relative& each) { return each.overlap.to; });
        Descent descent;
        for (auto each = relatives_.rbegin(); each != relatives_.rend() && descent.inherited.parent == 0; ++each)
            descent = judge(*each);
        if (descent.inherited.parent == 0 && is_successor() && survey_.vanished.contains(survey_.track.current) &&
            !survey_.track.is_pattern)
            descent.note = {Note::Kind::replaced, file_.path()};
        if (descent.inherited.parent == 0 && is_edited_) descent.may_repeat = true;
        if (descent.inherited.parent == 0 && has_known_lines_) descent.note = {Note::Kind::same_lines, file_.path()};
        if (!relatives_.empty() && relatives_.back().overlap.to > descent.inherited.to &&
            (relatives_.back().overlap.lines > 1 || !is_usual_start()))
            descent.note = {Note::Kind::same_lines, file_.path(), relatives_.back().overlap.to};
        return descent;
    }

  private:
    // The log may go on in it, so it is no mere copy.
    bool is_successor() const {
        const Generation* current = survey_.track.find(survey_.track.current);
        return candidate_.is_live() &&
               (current == nullptr || are_of_one_series(current->match, candidate_.listed.match));
    }

    void compare_with(const Generation& generation, const std::string& first_line) {
        const bool is_current = generation.number == survey_.track.current;
        const bool has_copy = std::ranges::count(survey_.track.copies, generation.number, &KnownCopy::generation) != 0;
        const bool is_replaced = survey_.vanished.contains(generation.number) ||
                                 (is_current && generation.place >= Generation::Place::unlisted && !has_copy);
        const bool may_be_trimmed = is_current || is_replaced || &generation == &survey_.track.generations.back();
        if (!may_be_trimmed && !generation.head.starts_with(first_line)) return;
        const bool is_read = may_be_trimmed && !generation.is_gone();
        const EarlierText text{generation.sketch, generation.seen.offset(),
                               is_read ? survey_.open.at(generation.number).get() : nullptr};
        Relative relative{&generation, common_start(file_, text, survey_.delimiter), is_replaced};
        if (may_be_trimmed && !relative.reaches_end() && relative.overlap.to < file_.size()) {
            const Search search = find_trimmed(file_, text, survey_.delimiter);
            if (search.overlap.lines != 0) {
                relative.overlap = search.overlap;
            } else if (search.known_lines >= kLinesOfNoAccident) {
                (is_replaced && generation.may_grow ? is_edited_ : has_known_lines_) = true;
            }
        }
        // A damaged archive may end within its first line.
        if (relative.overlap.lines != 0 || (candidate_.is_damaged() && file_.begins_like(generation.head)))
            relatives_.push_back(relative);
    }

    Descent judge(const Relative& relative) const {
        const Overlap& overlap = relative.overlap;
        const Generation& parent = *relative.generation;
        const bool is_within = overlap.shift + file_.size() <= parent.seen.offset();
        if (!candidate_.is_live() && !relative.is_trimmed() && !overlap.diverges && is_within) {
            const bool is_copy = survey_.is_unrotated ||
                                 (relative.is_replaced && parent.may_grow && !survey_.was_away) ||
                                 (relative.is_replaced && candidate_.is_damaged());
            if (is_copy && (overlap.is_exact || survey_.is_unrotated || candidate_.is_damaged())) {
                Descent descent = of_partial_copy(parent, !survey_.was_away);
                descent.is_identified = overlap.lines >= kLinesOfNoAccident && !is_usual_start();
                return descent;
            }
        }
        if (!is_proof(relative)) return {};
        // The text has gone on in another heir, with which this file may share more.
        const bool has_sibling = relative.reaches_end() && overlap.to < file_.size() && !relative.is_replaced &&
                                 has_heir_of_its_end(survey_.track, parent);
        const std::uint64_t to =
            has_sibling && !parent.sketch.lines.empty()
                ? std::max(overlap.shift + overlap.from, parent.sketch.lines.back().end) - overlap.shift
                : overlap.to;
        return {{parent.number, overlap.shift, overlap.from, to},
                overlap.is_telling() && relative.is_replaced,
                relative.reaches_end() && !candidate_.is_damaged(),
                !overlap.is_exact || is_edited_ || has_sibling,
                !relative.is_trimmed() && overlap.diverges,
                Note{relative.is_trimmed() ? Note::Kind::trimmed : Note::Kind::older_copy, file_.path(), overlap.to}};
    }

    bool is_proof(const Relative& relative) const {
        const Overlap& overlap = relative.overlap;
        if (relative.is_trimmed())
            return overlap.is_telling() || (relative.is_replaced && overlap.lines >= kLinesOfNoAccident);
        if (candidate_.is_damaged() && relative.is_replaced && relative.reaches_end()) return true;
        // After an ordinary rotation, a file that begins like an earlier one has a banner.
        const Generation* current = survey_.track.find(survey_.track.current);
        const bool may_have_returned = survey_.vanished.contains(survey_.track.current) || survey_.is_unrotated ||
                                       survey_.track.is_pattern || (current != nullptr && current->is_gone()) ||
                                       relative.is_replaced;
        // So has a third file that goes on differently in the same place.
        const bool is_third =
            overlap.diverges && std::ranges::any_of(relatives_, [&](const Relative& each) {
                return each.generation->inherited.to == overlap.to && each.generation->seen.offset() > overlap.to;
            });
        return may_have_returned && overlap.is_telling() && !is_usual_start() && !is_third;
    }

    // The writer has gone on between the copy and the truncation of the original, or an archive has lost its end.
    Descent of_partial_copy(const Generation& parent, bool is_certain) const {
        Descent descent{{parent.number, 0, 0, file_.size()}, is_certain};
        descent.explains_end = is_certain && parent.inode == 0 && parent.is_end_unknown && !candidate_.is_damaged() &&
                               !is_backup_suffix(candidate_.listed.suffix);
        if (descent.explains_end) descent.note = {Note::Kind::copy_truncate, survey_.track.path};
        return descent;
    }

    // Two unrelated generations begin with what the file has in common with any.
    bool is_usual_start() const {
        const Relative& best = relatives_.back();
        return !best.is_trimmed() && std::ranges::count_if(relatives_, [&](const Relative& each) {
                                         return each.generation->inherited.parent == 0 && !each.is_trimmed() &&
                                                reach_of(each) >= best.overlap.to;
                                     }) > 1;
    }

    // The common start ends there at the latest.
    static std::uint64_t reach_of(const Relative& relative) {
        const auto& lines = relative.generation->sketch.lines;
        const auto next = std::ranges::upper_bound(lines, relative.overlap.to, {}, &LinePrint::end);
        return relative.overlap.is_exact || next == lines.end() ? relative.overlap.to : next->start();
    }

    const Survey& survey_;
    const Candidate& candidate_;
    LogFile& file_;
    std::vector<Relative> relatives_;  // the longest overlap last
    bool is_edited_ = false;           // it has lines of the file that it replaces, but not as one stretch
    bool has_known_lines_ = false;     // the same of another file
};

}  // namespace

Descent find_descent(const Survey& survey, const Candidate& candidate) {
    return DescentSearch(survey, candidate).run();
}

}  // namespace sedge::cli::ship
