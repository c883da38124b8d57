#include "node/io/net/socket_file.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace sedge::node {
namespace {

int open_unix_socket() { return ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); }

// Returns why the path cannot be used; empty if it is free now.
std::string remove_stale_socket(const sockaddr_un& address) {
    const char* const path = static_cast<const char*>(address.sun_path);
    struct stat existing{};
    if (::lstat(path, &existing) != 0) return {};
    if (!S_ISSOCK(existing.st_mode)) return "the path exists and is not a socket; remove it or choose another path";
    const int probe = open_unix_socket();
    if (probe < 0) return std::strerror(errno);
    const int error = ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
    ::close(probe);
    if (error == 0 || error == EAGAIN || error == EPROTOTYPE) {
        return "another process listens there; stop it or choose another path";
    }
    if (error != ECONNREFUSED) return std::strerror(error);
    return ::unlink(path) == 0 ? "" : std::string("cannot remove the old socket: ") + std::strerror(errno);
}

}  // namespace

Result<Listener> SocketFile::listen(const std::string& path, int backlog, const char* hint) {
    const auto failure = [&](const std::string& why) {
        return Status{ErrorCode::invalid_config, "cannot listen on ipc://" + path + ": " + why + hint};
    };
    sockaddr_un address{AF_UNIX, {}};
    if (path.size() >= sizeof address.sun_path) return failure("the path is too long");
    path.copy(static_cast<char*>(address.sun_path), path.size());
    if (const std::string why = remove_stale_socket(address); !why.empty()) return failure(why);

    Listener listener(open_unix_socket(), {});
    struct stat created{};
    if (listener.fd() < 0 || ::bind(listener.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::listen(listener.fd(), backlog) != 0 || ::lstat(path.c_str(), &created) != 0) {
        return failure(errno == ENOENT ? "its directory does not exist" : std::strerror(errno));
    }
    path_ = path;
    device_ = created.st_dev;
    inode_ = created.st_ino;
    return listener;
}

SocketFile::~SocketFile() {
    struct stat current{};
    if (path_.empty() || ::lstat(path_.c_str(), &current) != 0) return;
    if (current.st_dev == device_ && current.st_ino == inode_) ::unlink(path_.c_str());
}

}  // namespace sedge::node
