// The order in which all linked meshes put the writes of one key (docs/design/keys.md).
//
// An ordinary record ranks by its timestamp, then by the mesh and the offset of its origin. A repeat, which a leader
// stores to make the winner the last record again, states its rank in a header.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/record_batch.h"

namespace sedge {

inline constexpr std::string_view kRankHeader = "sedge.version";

struct WriteRank {
    // A timestamp counts up to half of this, which leaves room to outrank it.
    static constexpr std::uint64_t kMaxVersion = std::uint64_t{1} << 63U;

    std::uint64_t version = 0;
    std::uint64_t mesh = 0;  // a mesh_tag()
    std::uint64_t offset = 0;
    auto operator<=>(const WriteRank&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 errs
};

std::uint64_t mesh_tag(std::string_view mesh_id);
// Of the key and the value. It orders two writes of one rank, which a mesh can make before and after an older disk.
std::uint32_t content_checksum(const RecordView& record);

// The value of kRankHeader for a repeat of this record.
std::string version_header_for(const WriteRank& rank, const RecordView& record);
// nullopt unless the record is a repeat. The header holds a checksum of the key and the value, so a program that copies
// all headers into its next write makes an ordinary record.
std::optional<WriteRank> stated_rank(const RecordView& record);

// The record again, in a batch of its own, with its rank in a header. Empty if that is too large for the topic.
Buffer repeat_of(const RecordView& record, const WriteRank& rank, std::uint64_t max_batch_bytes);

}  // namespace sedge
