#include "node/io/storage/file_system_check.h"

#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

namespace sedge::node {
namespace {

std::string file_system_text(const File& file) {
    constexpr std::uint32_t kFuseMagic = 0x65735546;
    struct statfs about{};
    if (::fstatfs(file.descriptor(), &about) != 0) return {};
    switch (static_cast<std::uint32_t>(about.f_type)) {
        case JFFS2_SUPER_MAGIC: return " (JFFS2)";
        case OVERLAYFS_SUPER_MAGIC: return " (an overlay, perhaps on JFFS2)";
        case V9FS_MAGIC: return " (9p)";
        case kFuseMagic: return " (FUSE)";
        default: return {};
    }
}

}  // namespace

// It maps the file as LMDB does.
Status check_file_system(const File& file, const std::string& directory) {
    void* const map = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file.descriptor(), 0);
    if (map != MAP_FAILED) {
        ::munmap(map, 1);
        return {};
    }
    const std::string cause = std::strerror(errno);
    return {ErrorCode::invalid_config, "the file system of " + directory + file_system_text(file) +
                                           " cannot hold the journal, because it has no shared memory maps (mmap: " +
                                           cause + "); choose a directory on ext4, f2fs or UBIFS with --data"};
}

}  // namespace sedge::node
