// Where a record was first stored, if a link has copied it from another mesh.
#pragma once

#include <string>
#include <string_view>

#include "schema/ids.h"

namespace sedge {

struct RecordOrigin {
    std::string_view mesh_id{};
    std::string_view topic{};
    PartitionIndex partition{};
    Offset offset{};
    bool operator==(const RecordOrigin&) const = default;
};

// "MESH/TOPIC/PARTITION/OFFSET", for protocols that can carry an origin only as a header.
inline std::string to_string(const RecordOrigin& origin) {
    return std::string(origin.mesh_id) + "/" + std::string(origin.topic) + "/" +
           std::to_string(origin.partition.value) + "/" + std::to_string(origin.offset.value);
}

// That header, and the one with the meshes that the record has left since. By them a pull from Kafka tells an echo.
inline constexpr std::string_view kOriginHeader = "sedge.origin", kViaHeader = "sedge.via";

// The origins of the records of one batch.
class RecordOrigins {
  public:
    // `first`: the origin that a record at the batch's `base_offset` has, or would have.
    RecordOrigins(const RecordOrigin& first, Offset base_offset) : first_(first), base_offset_(base_offset) {}

    // Of the record at this offset of the batch.
    RecordOrigin at(Offset offset) const {
        return {first_.mesh_id, first_.topic, first_.partition, first_.offset + (offset - base_offset_)};
    }

  private:
    RecordOrigin first_;
    Offset base_offset_;
};

}  // namespace sedge
