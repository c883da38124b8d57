#include "client/cli/ship/files/file_order.h"

#include <algorithm>

#include "client/cli/ship/files/names.h"

namespace sedge::cli::ship {
namespace {

using Files = std::vector<const ListedFile*>;

bool is_counted(const ListedFile* file) { return file->match.empty() && rotation_count(file->suffix); }
std::uint64_t count_of(const ListedFile* file) { return rotation_count(file->suffix).value_or(0); }
std::uint64_t time_of(const ListedFile* file) { return file->facts.modified_ns; }
const std::string& date_of(const ListedFile* file) { return file->match.empty() ? file->suffix : file->match; }

bool is_named_before(const ListedFile* one, const ListedFile* other) {
    if (date_of(one) != date_of(other)) return sorts_before(date_of(one), date_of(other));
    if (one->name != other->name) return one->name < other->name;
    return count_of(one) != count_of(other) ? count_of(one) > count_of(other)
                                            : sorts_before(one->suffix, other->suffix);
}

// logrotate counts down towards the newest file. Other loggers count up, and some then start over.
void order_by_count(Files& files, const ListedFile* anchor, FileOrder& order) {
    std::ranges::sort(files, {}, count_of);
    const bool is_anchored = anchor != nullptr && is_counted(anchor);
    const bool do_times_rise = std::ranges::adjacent_find(files, std::greater_equal<>(), time_of) == files.end();
    if (is_anchored ? count_of(files.back()) > count_of(anchor) : do_times_rise) {
        const auto next = is_anchored ? std::ranges::upper_bound(files, count_of(anchor), {}, count_of) : files.begin();
        order.is_certain = next == files.begin() && (is_anchored || files.size() == 1);
        std::rotate(files.begin(), next, files.end());
    } else {
        std::ranges::reverse(files);
        order.is_certain = is_anchored;
    }
    std::set<std::uint64_t> counts;
    for (const ListedFile* each : files) counts.insert(count_of(each));
    if (is_anchored) counts.insert(count_of(anchor));
    for (std::uint64_t count = *counts.begin(); count < *counts.rbegin(); ++count)
        if (!counts.contains(count)) order.skipped_counts.push_back(count);
}

// A file that seems older than the anchor was written after the clock had gone back.
void order_by_date(Files& files, const ListedFile* anchor, FileOrder& order) {
    std::ranges::sort(files, is_named_before);
    const auto is_unsortable = [](const ListedFile* one, const ListedFile* other) {
        return is_counted(one) || is_counted(other) || !sort_by_time(date_of(one), date_of(other));
    };
    const bool do_names_tell = std::ranges::adjacent_find(files, is_unsortable) == files.end() &&
                               (anchor == nullptr || !is_unsortable(anchor, files.front()));
    if (!do_names_tell) std::ranges::stable_sort(files, {}, time_of);
    const auto next = std::ranges::find_if_not(files, [&](const ListedFile* each) {
        return anchor != nullptr && (do_names_tell ? is_named_before(each, anchor) : time_of(each) < time_of(anchor));
    });
    order.is_certain = files.size() == 1;  // the names come from a clock too
    std::rotate(files.begin(), next, files.end());
}

}  // namespace

FileOrder order_files(const std::vector<ListedFile>& files, const ListedFile* anchor) {
    Files sorted, last;
    for (const ListedFile& each : files) {
        const bool has_serial = each.name == ListedFile::Name::rotated || !each.match.empty();
        (has_serial ? sorted : last).push_back(&each);
    }
    FileOrder order;
    if (!sorted.empty())
        (std::ranges::all_of(sorted, is_counted) ? order_by_count : order_by_date)(sorted, anchor, order);
    std::ranges::stable_sort(last, {}, &ListedFile::name);
    sorted.insert(sorted.end(), last.begin(), last.end());
    for (const ListedFile* each : sorted) order.oldest_first.push_back(static_cast<std::size_t>(each - files.data()));
    return order;
}

}  // namespace sedge::cli::ship
