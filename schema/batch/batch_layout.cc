#include "schema/batch/batch_layout.h"

#include <array>

namespace sedge::batch_layout {
namespace {

constexpr std::uint16_t kCommitFlag = 2, kAbortFlag = 4;

struct Flag {
    std::uint16_t bit;
    bool BatchHeader::* member;
};
constexpr std::array kFlags = {
    Flag{8, &BatchHeader::is_transactional},   Flag{16, &BatchHeader::is_empty},
    Flag{32, &BatchHeader::has_kafka_records}, Flag{64, &BatchHeader::has_append_time},
    Flag{128, &BatchHeader::keeps_epoch},
};

}  // namespace

std::uint16_t flags_of(const BatchHeader& header) {
    std::uint16_t flags = 0;
    if (header.marker != Marker::none) flags = header.marker == Marker::commit ? kCommitFlag : kAbortFlag;
    for (const Flag& flag : kFlags) {
        if (header.*flag.member) flags |= flag.bit;
    }
    return flags;
}

bool apply_flags(std::uint16_t flags, BatchHeader& header) {
    if ((flags & kCommitFlag) != 0) header.marker = Marker::commit;
    if ((flags & kAbortFlag) != 0) header.marker = Marker::abort;
    for (const Flag& flag : kFlags) header.*flag.member = (flags & flag.bit) != 0;
    if (flags_of(header) != flags) return false;
    if (header.is_transactional && header.producer_id == ProducerId{}) return false;
    if (header.marker != Marker::none) return header.is_transactional && header.is_empty && header.count == 1;
    return !header.keeps_epoch;
}

}  // namespace sedge::batch_layout
