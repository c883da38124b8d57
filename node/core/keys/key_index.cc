#include "node/core/keys/key_index.h"

#include <algorithm>
#include <utility>

#include "schema/keys/key_order.h"

namespace sedge::node {

KeyIndex::KeyIndex(Offset start, std::uint64_t offsets, KeyHash secret, std::optional<std::string_view> own_mesh_id,
                   ExpectedKeys expected)
    : last_(KeyMap::without_limit(offsets, secret)), end_(start), expected_(std::move(expected)) {
    if (own_mesh_id) winners_.emplace(KeyMap::without_limit(offsets, secret), *own_mesh_id);
}

void KeyIndex::add(std::span<const SharedBytes> frames, Offset until) {
    for_each_batch(frames, [&](const BatchHeader& header, const SharedBytes& batch) {
        if (winners_ && header.base_offset < until) winners_->on_batch(header, batch.view());
        for_each_keyed_record({&batch, 1}, end_, until, [this](const WalkedRecord& each) {
            const ByteView key = *each.record.key;
            last_.put(key, Offset{2 * each.offset.value + (each.record.value ? 1 : 0)});
            if (winners_) winners_->add(each);
            if (!stray_ && !expected_.counts.empty() && is_stray_key(key, expected_.counts, expected_.partition))
                stray_ = StrayKey{{key.begin(), key.end()}, each.origins.has_value()};
        });
        pass_to(std::min(header.end_offset(), until));
        return true;
    });
}

std::optional<LastRecord> KeyIndex::find(ByteView key) const {
    const std::optional<Offset> found = last_.find(key);
    if (!found) return std::nullopt;
    return LastRecord{Offset{found->value / 2}, found->value % 2 == 1};
}

}  // namespace sedge::node
