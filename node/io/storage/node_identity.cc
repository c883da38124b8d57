#include "node/io/storage/node_identity.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <iomanip>
#include <optional>
#include <random>
#include <sstream>
#include <utility>

#include "node/io/config/config_values.h"
#include "node/io/os/file.h"
#include "schema/batch/crc32c.h"

namespace sedge::node {
namespace {

constexpr const char* kIdentityName = "identity";
constexpr const char* kIdentityCopyName = "identity.copy";
constexpr int kStartsDigits = 20;
constexpr std::uint64_t kMaxIdentityBytes = 64u << 10;
constexpr int kEpochDigits = 10;
constexpr std::string_view kIdentityMagic = "sedge-node";
constexpr int kIdentityWithId = 2;     // as written by 0.1 and 0.2
constexpr int kIdentityWithEpoch = 3;
constexpr int kNewestIdentity = 5;  // has the same fields, and shuts earlier releases out

std::string identity_crc_line(std::string_view text) {
    char crc[32];
    std::snprintf(crc, sizeof crc, "crc %08" PRIx32 "\n", crc32c(as_bytes(text)));
    return crc;
}

std::string encode(const NodeIdentity& identity, int version) {
    std::ostringstream out;
    // Always as long, so that it can be written over where it is.
    out << kIdentityMagic << ' ' << version << "\nmesh " << identity.mesh_id << "\nname " << identity.node_name;
    if (version >= kIdentityWithId) out << "\nfounded " << (identity.founded ? 1 : 0) << "\nnode " << std::hex << std::setw(16) << std::setfill('0') << identity.node_id << std::dec;
    out << "\nstarts " << std::setw(kStartsDigits)
        << std::setfill('0') << identity.starts << "\n";
    if (version >= kIdentityWithEpoch) out << "epoch " << std::setw(kEpochDigits) << identity.epoch << "\n";
    const std::string text = out.str();
    return text + identity_crc_line(text);
}

// Returns 0 if the text is damaged.
int identity_version_of(std::string_view text) {
    const std::size_t crc_at = text.rfind("crc ");
    if (crc_at == std::string_view::npos || text.substr(crc_at) != identity_crc_line(text.substr(0, crc_at))) return 0;
    std::istringstream lines{std::string(text)};
    std::string magic;
    int version = 0;
    return lines >> magic >> version && magic == kIdentityMagic ? version : 0;
}

bool decode(std::string_view text, NodeIdentity& identity) {
    const int version = identity_version_of(text);
    std::istringstream lines{std::string(text)};
    std::string first, mesh, name, starts;
    if (!std::getline(lines, first) || version < 1 || version > kNewestIdentity) return false;
    if (!(lines >> mesh >> identity.mesh_id) || mesh != "mesh" || identity.mesh_id.size() != 32) return false;
    if (!(lines >> name >> std::ws) || name != "name" || !std::getline(lines, identity.node_name)) return false;
    // Before there were ids every node was a mesh of its own.
    identity.founded = true;
    std::string founded;
    if (version >= kIdentityWithId && (!(lines >> founded >> identity.founded) || founded != "founded")) return false;
    if (version >= kIdentityWithId && (!(lines >> name >> std::hex >> identity.node_id >> std::dec) || name != "node")) return false;
    if (!(lines >> starts >> identity.starts) || starts != "starts") return false;
    if (version >= kIdentityWithEpoch && (!(lines >> name >> identity.epoch) || name != "epoch")) return false;
    return encode(identity, version) == text;
}

// Empty if the file cannot be read.
std::string identity_text_of(const File& file) {
    Buffer bytes(static_cast<std::size_t>(std::min<std::uint64_t>(file.size_bytes(), kMaxIdentityBytes)));
    return file.read_at(0, bytes) == static_cast<std::int64_t>(bytes.size()) ? std::string(as_text(bytes)) : std::string();
}

bool is_sound_identity(const std::string& file_path) {
    const File file = File::open(file_path, O_RDONLY);
    return file.is_open() && identity_version_of(identity_text_of(file)) != 0;
}

}  // namespace

Result<NodeIdentity> read_identity(const std::string& path, const std::string& node_name) {
    std::optional<NodeIdentity> found;
    std::uint32_t epoch = 0;
    std::string damaged;
    for (const char* name : {kIdentityCopyName, kIdentityName}) {
        const std::string file_path = path + "/" + name;
        const File file = File::open(file_path, O_RDONLY);
        if (!file.is_open() && errno == ENOENT) continue;
        if (!file.is_open()) return invalid_config("cannot read " + file_path + ": " + std::strerror(errno));
        const std::string text = identity_text_of(file);
        if (identity_version_of(text) > kNewestIdentity)
            return invalid_config("a newer release of Sedge has used the data directory " + path + "; install that release again");
        NodeIdentity identity;
        if (!decode(text, identity)) {
            damaged = file_path;
            continue;
        }
        epoch = std::max(epoch, identity.epoch);
        if (!found || identity.starts >= found->starts) found = std::move(identity);
    }
    if (found) {
        found->epoch = epoch;
        return *found;
    }
    if (!damaged.empty()) return invalid_config(damaged + " is damaged or of another version; restore it from a backup");
    // A journal without its identity is somebody's data with a file missing, not an empty directory.
    const auto names = names_in(path + "/journal");
    if (std::any_of(names.begin(), names.end(), [](const std::string& name) { return name == "manifest" || name.ends_with(".seg"); }))
        return invalid_config(path + "/" + kIdentityName + " is missing, but a log is there; put the file back or move the directory away");
    return NodeIdentity{kNoMesh, false, 0, node_name, 0};
}

int store_identity(const std::string& path, const NodeIdentity& identity) {
    const std::string text = encode(identity, kNewestIdentity);
    // A write in place can tear, so the only sound file is written last.
    const char* first = kIdentityCopyName;
    const char* second = kIdentityName;
    if (is_sound_identity(path + "/" + first) && !is_sound_identity(path + "/" + second)) std::swap(first, second);
    for (const char* name : {first, second}) {
        int error = replace_file(path, name, as_bytes(text));
        if (means_full(error)) {
            // The file of an older version is shorter, and grows within its first block.
            const File file = File::open(path + "/" + name, O_WRONLY);
            if (file.is_open() && file.size_bytes() <= text.size()) error = file.write_at(0, as_bytes(text));
            if (error == 0) error = file.sync();
        }
        if (error != 0) return error;
    }
    return 0;
}

std::string new_mesh_id() {
    std::random_device device;
    char text[33];
    std::snprintf(text, sizeof text, "%08x%08x%08x%08x", device(), device(), device(), device());
    return text;
}

}  // namespace sedge::node
