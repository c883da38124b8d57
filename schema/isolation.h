// Which records of transactions a reader sees.
#pragma once

#include <cstdint>

namespace sedge {

enum class Isolation : std::uint8_t {
    committed,    // up to the last stable offset, without the records of aborted transactions
    uncommitted,  // all records up to the high watermark
};

}  // namespace sedge
