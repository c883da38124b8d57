// Makes a part of an open file durable. fdatasync() would wait for everything else that was written to the file, too.
#pragma once

#include <cstdint>

namespace sedge::node {

class RangeSync {
  public:
    // `descriptor`: of a file of this size at least, open until the last call. For writing, too: else Linux would report success and do nothing.
    RangeSync(int descriptor, std::uint64_t file_bytes);
    ~RangeSync();
    RangeSync(const RangeSync&) = delete;
    RangeSync& operator=(const RangeSync&) = delete;

    // Any thread. 0: what was written from `begin` to `end` before this call is on the disk. Else an errno value.
    int sync(std::uint64_t begin, std::uint64_t end) const;
    // Any thread. Has the system start on it, so that sync() takes less time. Only a hint: sync() reports what fails.
    void prepare(std::uint64_t begin, std::uint64_t end) const;

  private:
    const int descriptor_;
    const std::uint64_t file_bytes_;
    const bool may_prepare_;
    void* const map_;  // never read: msync() is the one call that makes a range durable, and it wants to have it mapped
};

}  // namespace sedge::node
