// The process's own resources: descriptors, the allocator, memory. Also its id: process.cc replaces getpid() for the whole program by one that
// remembers it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace sedge::node {

// Raises the limit of open descriptors to what is needed if it may, and returns how many there are then.
std::size_t reserve_descriptors(std::size_t needed);

// On how many processors this thread may run; 1 if the system does not say.
int usable_processors();

// Few arenas; large blocks come from the system and go back to it. Before any thread is made.
void tune_allocator();
// From now on large blocks, such as messages, come from the heap and stay there until trim_memory(). Called once the node serves: at its start LMDB
// asks for megabytes that it does not use, and a heap that has used them before clears them.
void keep_large_blocks();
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

struct ProcessMemory {
    std::uint64_t resident_bytes = 0;
    std::uint64_t anonymous_bytes = 0;
};
ProcessMemory process_memory();

// 64 random bits from the system.
std::uint64_t random_bits();
// The same number until the machine starts again. 0: the system does not say.
std::uint64_t machine_boot();

}  // namespace sedge::node
