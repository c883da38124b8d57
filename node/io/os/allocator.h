// Where the C library's allocator takes large blocks from, and when it gives memory back.
// These are settings of the whole process (mallopt), so nothing here has an effect unless the program has called tune_allocator().
#pragma once

#include <cstdint>

namespace sedge::node {

// Few arenas; large blocks come from the system and go back to it. Before any thread is made.
void tune_allocator();
// From now on large blocks, such as messages, come from the heap and stay there until trim_memory(). Called once the node serves: at its start LMDB
// asks for megabytes that it does not use, and a heap that has used them before clears them.
// The largest of them, and what the heap keeps free, are a small part of `max_memory`.
void keep_large_blocks(std::uint64_t max_memory);
// While there is one of these, on any thread, the heap does not grow for large blocks: they come from the system and go back to it.
class LargeBlocksMapped {
  public:
    LargeBlocksMapped();
    ~LargeBlocksMapped();
    LargeBlocksMapped(const LargeBlocksMapped&) = delete;
    LargeBlocksMapped& operator=(const LargeBlocksMapped&) = delete;
};
// Gives free memory back to the system.
void trim_memory();

}  // namespace sedge::node
