#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <utility>

#include "tests/unit/io/refusing_disk.h"

namespace sedge::test {
namespace {

std::mutex refusing_mutex;
RefusingDisk::Refuses refuses_page;
int refused_calls = 0;

// How much of `size` can be read from `at` on; -1: not even its first byte.
std::int64_t readable(int file, std::uint64_t size, std::uint64_t at) {
    const std::lock_guard lock(refusing_mutex);
    if (!refuses_page || size == 0) return static_cast<std::int64_t>(size);
    // Of what was never written, and behind the end, the system does not ask the disk.
    const off_t written = ::lseek(file, static_cast<off_t>(at), SEEK_DATA);
    if (written < 0 || static_cast<std::uint64_t>(written) >= at + size) return static_cast<std::int64_t>(size);
    const bool past_cache = (::fcntl(file, F_GETFL) & O_DIRECT) != 0;
    std::uint64_t end = at;
    while (end < at + size && !refuses_page(end / RefusingDisk::kPageBytes, past_cache))
        end = (end / RefusingDisk::kPageBytes + 1) * RefusingDisk::kPageBytes;
    if (end > at) return static_cast<std::int64_t>(std::min(end - at, size));
    ++refused_calls;
    return -1;
}

}  // namespace

RefusingDisk::RefusingDisk(Refuses refuses) {
    const std::lock_guard lock(refusing_mutex);
    refuses_page = std::move(refuses);
    refused_calls = 0;
}

RefusingDisk::~RefusingDisk() {
    const std::lock_guard lock(refusing_mutex);
    refuses_page = nullptr;
}

int RefusingDisk::refusals() const {
    const std::lock_guard lock(refusing_mutex);
    return refused_calls;
}

}  // namespace sedge::test

// On 32-bit machines the C library's header renames pread.
#if _FILE_OFFSET_BITS == 64
#define __real_pread __real_pread64
#define __wrap_pread __wrap_pread64
#endif

// The linker's names for "instead of pread" and "pread itself".
extern "C" ssize_t __real_pread(int file, void* out, std::size_t size, off_t at);
extern "C" ssize_t __wrap_pread(int file, void* out, std::size_t size, off_t at);

ssize_t __wrap_pread(int file, void* out, std::size_t size, off_t at) {
    const std::int64_t there = sedge::test::readable(file, size, static_cast<std::uint64_t>(at));
    if (there >= 0) return __real_pread(file, out, static_cast<std::size_t>(there), at);
    errno = EIO;
    return -1;
}
