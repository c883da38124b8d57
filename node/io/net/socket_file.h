// The file of a listening unix socket, for clients on the same machine.
#pragma once

#include <sys/types.h>

#include <string>

#include "node/io/net/listener.h"
#include "schema/status.h"

namespace sedge::node {

// Removes the file when it is destroyed, unless another process has replaced it.
class SocketFile {
  public:
    SocketFile() = default;
    ~SocketFile();
    SocketFile(const SocketFile&) = delete;
    SocketFile& operator=(const SocketFile&) = delete;

    // Call once. Creates the file with the permissions that the umask allows. Replaces a socket that nobody listens
    // on, as a killed process leaves it; anything else at `path` is an invalid_config with one clear line.
    Result<Listener> listen(const std::string& path, int backlog, const char* hint = " (see --ipc-listen)");

  private:
    std::string path_;  // empty until listen() has succeeded
    dev_t device_ = 0;
    ino_t inode_ = 0;
};

}  // namespace sedge::node
