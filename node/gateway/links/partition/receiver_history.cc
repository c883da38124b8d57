#include "node/gateway/links/partition/receiver_history.h"

#include <algorithm>
#include <map>

#include "node/gateway/links/partition/passed_keys.h"

namespace sedge::gateway::link {
namespace {

bool is_cursor_of(const CursorHistory& each, std::uint64_t source) {
    return source_tag(each.topic_id, each.partition) == source;
}

bool is_cursor_of(const CursorHistory& each, const SourceName& source) {
    return is_cursor_of(each, source.tag()) && each.mesh_id == source.mesh_id && each.partition == source.partition &&
           marked_bits(each.topic_id) == marked_bits(source.topic_id);
}

// nullopt if it is the cursor of another topic.
std::optional<std::uint32_t> mark_of(const CursorHistory& cursor, const TopicId& source,
                                     const TopicAncestors& ancestors) {
    const auto is_of = [&cursor](const TopicId& topic) {
        return is_cursor_of(cursor, source_tag(topic, cursor.partition));
    };
    const auto ancestor = std::ranges::find_if(ancestors, is_of, &TopicAncestor::id);
    if (!is_of(source) && ancestor == ancestors.end()) return std::nullopt;
    return marked_bits(cursor.topic_id) ^ marked_bits(is_of(source) ? source : ancestor->id);
}

// Where a log with these epochs leaves what the receiver has. Its first entry, and epochs that the receiver has
// forgotten, are taken to agree.
Offset shared_end(const std::vector<EpochEnd>& log, const std::vector<EpochEnd>& known, bool is_whole) {
    for (auto each = log.rbegin(); each != log.rend(); ++each) {
        const auto later = std::ranges::upper_bound(known, each->epoch, {}, &EpochEnd::epoch);
        if (later == known.begin()) return is_whole ? Offset{} : std::min(later->end, each->end);
        if (std::prev(later)->epoch == each->epoch || std::next(each) == log.rend())
            return std::min(std::prev(later)->end, each->end);
    }
    return {};
}

}  // namespace

// A receiver that reports no cursor as partial takes each for whole, and would refuse the records below it.
void ReceiverHistory::keep_own(const LinkRoute& route, const TopicId& source, const TopicAncestors& ancestors) {
    std::erase_if(response_.cursors, [&](const CursorHistory& each) {
        if (!each.is_partial) return false;
        const bool is_of_clone = mark_of(each, source, {}).has_value() && each.mesh_id != route.source.mesh_id;
        const std::uint32_t mark = mark_of(each, source, ancestors).value_or(0);
        return (mark != 0 && (mark == kPushMark) == route.is_pull()) ||
               (is_of_clone && each.filters_tag != filters_tag_of(route.keys()));
    });
}

Offset ReceiverHistory::prefer_mark(std::string_view mesh_id, const TopicId& source, std::uint32_t mark) {
    const auto is_own = [&](const CursorHistory& each) {
        const std::optional<std::uint32_t> its = mark_of(each, source, {});
        return each.mesh_id == mesh_id && (its == mark || (its == 0U && mark == kPullMark));
    };
    if (std::ranges::none_of(response_.cursors, is_own)) return {};
    Offset furthest;
    std::erase_if(response_.cursors, [&](const CursorHistory& each) {
        const std::uint32_t its = mark_of(each, source, {}).value_or(0);
        if (its == 0 || its == mark) return false;
        furthest = std::max(furthest, each.cursor.next);
        return true;
    });
    return furthest;
}

bool ReceiverHistory::has_other_marks(const TopicId& source, std::uint32_t mark) const {
    return std::ranges::any_of(response_.cursors, [&](const CursorHistory& each) {
        const std::uint32_t its = mark_of(each, source, {}).value_or(0);
        return its != 0 && its != mark;
    });
}

bool ReceiverHistory::has_passed_records(const TopicId& source, const TopicAncestors& ancestors) const {
    return std::ranges::any_of(response_.cursors, [&](const CursorHistory& each) {
        const std::optional<std::uint32_t> mark = mark_of(each, source, ancestors);
        return mark && (each.is_partial || *mark != 0);
    });
}

std::vector<EpochEnd> ReceiverHistory::epochs_of(std::uint64_t source) const {
    std::map<Epoch, Offset> ends;
    const auto add = [&ends](Epoch epoch, Offset end) { ends[epoch] = std::max(ends[epoch], end); };
    for (const CursorHistory& each : response_.cursors) {
        if (!is_cursor_of(each, source)) continue;
        add(each.cursor.last_epoch, each.cursor.next);
        for (const auto& [epoch, end] : each.past) add(epoch, end);
    }
    std::vector<EpochEnd> epochs;
    epochs.reserve(ends.size());
    for (const auto& [epoch, end] : ends) epochs.push_back({epoch, end});
    return epochs;
}

bool ReceiverHistory::is_whole(std::uint64_t source) const {
    return std::ranges::all_of(response_.cursors,
                               [source](const auto& each) { return each.is_whole || !is_cursor_of(each, source); });
}

bool ReceiverHistory::has_cursor_of(const SourceName& source) const {
    return std::ranges::any_of(response_.cursors, [&](const auto& each) { return is_cursor_of(each, source); });
}

std::optional<CopiedRange> ReceiverHistory::first_overlap(const CopiedRange& range, bool continues) const {
    std::optional<CopiedRange> first;
    const auto consider = [&](const CopiedRange& known) {
        if (known.overlaps(range) && (!first || known.first < first->first)) first = known;
    };
    std::ranges::for_each(response_.relayed, consider);
    for (const CursorHistory& each : response_.cursors) {
        if (!is_cursor_of(each, range.source) || (each.is_partial && !continues)) continue;
        consider({range.source, each.cursor.last_epoch, {}, each.cursor.next});
        for (const auto& [epoch, end] : each.past) consider({range.source, epoch, {}, end});
    }
    return first;
}

std::optional<Offset> ReceiverHistory::inherited_end(const TopicAncestors& ancestors, PartitionIndex partition) const {
    std::optional<Offset> furthest;
    for (const TopicAncestor& ancestor : ancestors) {
        const std::uint64_t source = source_tag(ancestor.id, partition);
        const std::vector<EpochEnd> known = epochs_of(source);
        if (known.empty()) continue;
        furthest =
            std::max(furthest.value_or(Offset{}), shared_end(ancestor.epochs_of(partition), known, is_whole(source)));
    }
    return furthest;
}

const CursorHistory* ReceiverHistory::find(const SourceName& source, const TopicId& id) const {
    const auto has_id = [&](const CursorHistory& each) { return each.topic_id == id && is_cursor_of(each, source); };
    const auto found = std::ranges::find_if(response_.cursors, has_id);
    return found == response_.cursors.end() ? nullptr : &*found;
}

const CursorHistory* ReceiverHistory::cursor_at(const SourceName& source, const ReadPosition& position) const {
    const CursorHistory* best = nullptr;
    for (const CursorHistory& each : response_.cursors) {
        if (!is_cursor_of(each, source) || each.cursor.last_epoch != position.last_epoch ||
            each.cursor.next > position.next)
            continue;
        if (best == nullptr || each.cursor.next > best->cursor.next) best = &each;
    }
    return best;
}

const CursorHistory* ReceiverHistory::cursor_before(std::uint64_t source, const ReadPosition& last) const {
    const CursorHistory* best = nullptr;
    for (const CursorHistory& each : response_.cursors) {
        if (!is_cursor_of(each, source) || each.cursor.last_epoch > last.last_epoch || each.cursor.next > last.next)
            continue;
        if (best == nullptr || each.cursor.next > best->cursor.next) best = &each;
    }
    return best;
}

TopicId ReceiverHistory::id_for_fork(const SourceName& source, const ReadPosition& fork, Epoch epoch) const {
    const auto can_move = [&](const CursorHistory& each) { return each.cursor.last_epoch < epoch; };
    for (const CursorHistory& each : response_.cursors) {
        const bool has_fork = each.cursor.last_epoch == fork.last_epoch ||
                              std::ranges::count(each.past, fork.last_epoch, &EpochEnd::epoch) != 0;
        if (is_cursor_of(each, source) && has_fork && can_move(each)) return each.topic_id;
    }
    const CursorHistory* first = find(source, source.topic_id);
    if (first == nullptr || can_move(*first)) return source.topic_id;
    // Two runners that see the same fork draw the same id.
    for (std::uint32_t bits = epoch.value;; ++bits) {
        TopicId id = source.topic_id;
        for (std::size_t i = 0; i < sizeof bits; ++i)
            id.bytes[id.bytes.size() - 1 - i] ^= static_cast<std::uint8_t>(bits >> 8 * i);
        if (find(source, id) == nullptr) return id;
    }
}

}  // namespace sedge::gateway::link
