#include "node/core/keys/key_index.h"

#include <algorithm>

namespace sedge::node {

KeyIndex::KeyIndex(Offset start, std::uint64_t offsets, KeyHash secret, std::optional<std::string_view> own_mesh_id)
    : last_(KeyMap::without_limit(offsets, secret)), end_(start) {
    if (own_mesh_id) winners_.emplace(KeyMap::without_limit(offsets, secret), *own_mesh_id);
}

void KeyIndex::add(std::span<const SharedBytes> frames, Offset until) {
    for_each_batch(frames, [&](const BatchHeader& header, const SharedBytes& batch) {
        if (winners_ && header.base_offset < until) winners_->on_batch(header, batch.view());
        for_each_keyed_record({&batch, 1}, end_, until, [this](const WalkedRecord& each) {
            last_.put(*each.record.key, Offset{2 * each.offset.value + (each.record.value ? 1 : 0)});
            if (winners_) winners_->add(each);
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
