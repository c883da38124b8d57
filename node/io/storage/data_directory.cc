#include "node/io/storage/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "node/io/config/config_values.h"
#include "node/io/storage/file_system_check.h"
#include "node/io/storage/manifest.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

constexpr const char* kLockName = "lock";

// Makes the directory and what is above it; 0 or an errno value.
int make_directories(const std::string& path) {
    for (std::size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
        const std::string part = path.substr(0, slash);
        if (::mkdir(part.c_str(), 0750) != 0 && errno != EEXIST) return errno;
        if (slash == std::string::npos) return 0;
    }
}

std::string parent_of(const std::string& path) {
    const auto end = path.find_last_not_of('/');
    const auto slash = path.substr(0, end == std::string::npos ? 0 : end + 1).rfind('/');
    return slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
}

// Makes the names of new directories durable, from `path` upwards: without it a power cut takes all that was stored below. Also when
// they were there already: the start that made them may have ended before this. Who may not read a directory did not make it.
int sync_names(std::string path) {
    while (true) {
        path = parent_of(path);
        const int error = sync_directory(path);
        if (error == EACCES || error == EPERM) return 0;
        if (error != 0 && error != EINVAL && error != EROFS) return error;
        if (path == "/" || path == ".") return 0;
    }
}

Status store(const std::string& path, const NodeIdentity& identity) {
    const int error = store_identity(path, identity);
    return error == 0 ? Status{} : invalid_config("cannot write the node's identity in " + path + ": " + std::strerror(error));
}

bool holds_log(const std::string& journal_path) {
    const auto names = names_in(journal_path);
    return std::any_of(names.begin(), names.end(), [](const std::string& name) { return name == kManifestName || segment_id_of(name); });
}

}  // namespace

Result<DataDirectory> DataDirectory::open(const std::string& path, const std::string& node_name) {
    int error = make_directories(path + "/journal");
    if (error == 0) error = sync_names(path + "/journal");
    if (error == 0) write_in_place(path + "/journal");
    if (error != 0)
        return invalid_config("cannot use the data directory " + path + ": " + std::strerror(error) + "; choose another with --data");
    File lock = File::open(path + "/" + kLockName, O_RDWR | O_CREAT);
    if (!lock.is_open()) return invalid_config("cannot write to the data directory " + path + ": " + std::strerror(errno));
    if (::flock(lock.descriptor(), LOCK_EX | LOCK_NB) != 0)
        return invalid_config("the data directory " + path + " is in use by another sedged; stop it, or give this one its own --data");
    if (Status status = check_file_system(lock, path); !status.ok()) return status;
    auto identity = read_identity(path, node_name);
    if (!identity.ok()) return identity.status();
    if (identity->mesh_id != kNoMesh && !holds_log(path + "/journal"))
        return invalid_config("the log of this node is missing (" + path + "/journal): is a disk not mounted? To start again without it, move " + path +
                              " away first");
    ++identity->starts;
    if (identity->mesh_id == kNoMesh) identity->node_name = node_name;  // a mesh may have refused the one that it had
    while (identity->node_id == 0) identity->node_id = random_bits();
    if (auto status = store(path, *identity); !status.ok()) return status;
    return DataDirectory(path, std::move(lock), std::move(*identity));
}

Status DataDirectory::adopt_mesh(const std::string& mesh_id, bool founded) {
    // From now on a log is expected here, even if the power goes before its first segment.
    if (!holds_log(journal_path()))
        if (const int error = replace_file(journal_path(), kManifestName, as_bytes(encode_manifest({}))))
            return invalid_config("cannot begin a log in " + journal_path() + ": " + std::strerror(error));
    NodeIdentity changed = identity_;
    changed.mesh_id = mesh_id;
    changed.founded = founded;
    if (auto status = store(path_, changed); !status.ok()) return status;
    identity_ = std::move(changed);
    return {};
}

Status DataDirectory::store_epoch(std::uint32_t epoch) {
    if (epoch <= identity_.epoch) return {};
    NodeIdentity changed = identity_;
    changed.epoch = epoch;
    if (auto status = store(path_, changed); !status.ok()) return status;
    identity_.epoch = epoch;
    return {};
}

}  // namespace sedge::node
