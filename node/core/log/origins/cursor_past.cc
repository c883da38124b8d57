#include "node/core/log/origins/cursor_past.h"

#include <algorithm>

#include "node/core/base/peer_codec_parts.h"
#include "schema/codec/field_codec.h"

namespace sedge::node {

void CursorPast::add_epoch(EpochEnd epoch) {
    epochs_.push_back(epoch);
    keep(limits::kMaxPastEpochs, limits::kMaxRelayedRanges);
}

// A link passes on an epoch's records in order, so the offsets between two of its batches held nothing to copy.
void CursorPast::add_relayed(const CopiedRange& range) {
    // A range that goes back continues none of the others, and they still hold.
    const auto is_continued = [&](const CopiedRange& each) {
        return each.source == range.source && each.epoch == range.epoch && each.first <= range.first;
    };
    CopiedRange joined = range;
    if (const auto known = std::find_if(relayed_.rbegin(), relayed_.rend(), is_continued); known != relayed_.rend()) {
        joined = {range.source, range.epoch, known->first, std::max(known->end, range.end)};
        relayed_.erase(std::prev(known.base()));
    }
    relayed_.push_back(joined);
    keep(limits::kMaxPastEpochs, limits::kMaxRelayedRanges);
}

void CursorPast::shrink() { keep(2, 2); }

void CursorPast::keep(std::size_t epochs, std::size_t ranges) {
    const auto keep_last = [](auto& list, std::size_t count) {
        list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(std::min(list.size(), count)));
    };
    is_whole_ = is_whole_ && epochs_.size() <= epochs;
    keep_last(epochs_, epochs);
    keep_last(relayed_, ranges);
}

Buffer CursorPast::encode() const {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    write_uints(writer, {born_.value, is_whole_ ? 1U : 0U, epochs_.size()});
    for (const auto& [epoch, end] : epochs_) write_uints(writer, {epoch.value, end.value});
    for (const auto& [source, epoch, first, end] : relayed_)
        write_uints(writer, {source, epoch.value, first.value, end.value});
    return bytes;
}

std::optional<CursorPast> CursorPast::decode(ByteView bytes) {
    MsgpackReader reader(bytes);
    const auto read = [&reader](auto&... values) { return (codec::read_value(reader, values) && ...); };
    CursorPast past;
    std::uint32_t is_whole = 0, epochs = 0;
    if (!read(past.born_, is_whole, epochs) || epochs > limits::kMaxPastEpochs) return std::nullopt;
    past.is_whole_ = is_whole != 0;
    past.epochs_.resize(epochs);
    for (auto& [epoch, end] : past.epochs_) {
        if (!read(epoch, end)) return std::nullopt;
    }
    while (!reader.at_end()) {
        auto& [source, epoch, first, end] = past.relayed_.emplace_back();
        if (!read(source, epoch, first, end) || past.relayed_.size() > limits::kMaxRelayedRanges) return std::nullopt;
    }
    return past;
}

}  // namespace sedge::node
