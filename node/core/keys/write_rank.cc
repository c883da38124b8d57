#include "node/core/keys/write_rank.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "node/core/access/member_owner.h"
#include "schema/batch/crc32c.h"

namespace sedge::node {
namespace {

std::uint32_t content_checksum(const RecordView& record) {
    const std::uint32_t of_key = crc32c(record.key.value_or(ByteView()));
    return record.value ? crc32c(*record.value, of_key) : ~of_key;
}

}  // namespace

std::uint64_t mesh_tag(std::string_view mesh_id) { return owner_hash(mesh_id); }

std::string version_header_for(const WriteRank& rank, const RecordView& record) {
    return std::to_string(rank.version) + "/" + std::to_string(rank.mesh) + "/" + std::to_string(rank.offset) + "/" +
           std::to_string(content_checksum(record));
}

std::optional<WriteRank> stated_rank(const RecordView& record) {
    const auto header = std::ranges::find(record.headers, kVersionHeader, &RecordHeader::name);
    if (header == record.headers.end()) return std::nullopt;
    const std::string_view text = as_text(header->value);
    std::string_view rest = text;
    std::array<std::uint64_t, 3> numbers{};
    for (std::uint64_t& each : numbers) {
        const std::size_t slash = rest.find('/');
        if (slash == std::string_view::npos) return std::nullopt;
        (void)std::from_chars(rest.data(), rest.data() + slash, each);
        rest.remove_prefix(slash + 1);
    }
    const WriteRank rank{numbers[0], numbers[1], numbers[2]};
    if (rank.version > WriteRank::kMaxVersion || version_header_for(rank, record) != text) return std::nullopt;
    return rank;
}

}  // namespace sedge::node
