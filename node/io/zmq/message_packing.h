// Compresses the small messages of one connection against those before them. Pure.
//
//   packed = 0xc1, u8 number, u32 CRC-32C of plain, LZ4 block of plain
//   plain  = for each frame: u16 size, bytes
//
// No msgpack value begins with 0xc1. The dictionary is the end of the plain bytes since the last number 0, so a lost
// message takes the following ones with it. A connection loses none, and the sender restarts after each break.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "schema/bytes.h"

namespace sedge::node {

enum class Packing : std::uint8_t {
    // Between nodes under CURVE. A packed size would tell an eavesdropper who may write whether others have written the
    // same.
    headers,
    all_frames,
};

class MessagePacker {
  public:
    // Leaves the first `kept_bytes` of the header as they are. Does nothing to a large message, or on a busy
    // connection.
    void pack(std::uint64_t now_ms, Packing packing, Buffer& header, std::vector<SharedBytes>& body,
              std::size_t kept_bytes = 0);
    void restart() { number_ = 0; }

  private:
    Buffer history_;
    std::uint8_t number_ = 0;
    std::uint64_t second_ = 0, messages_ = 0;
};

bool is_packed(ByteView header);

class MessageUnpacker {
  public:
    // Valid until the next call. Empty if the bytes are damaged, or a message before them is missing.
    std::vector<ByteView> unpack(ByteView packed);

  private:
    Buffer history_;
    std::uint8_t number_ = 0;
};

}  // namespace sedge::node
