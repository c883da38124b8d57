// A temporary file for a library that takes only paths.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

#include "node/io/os/file.h"

namespace sedge::node {

// In memory. Without /proc that has no path, and the file is then in /tmp or the working directory.
class ScratchFile {
  public:
    ScratchFile()
        : file_(::memfd_create("sedge-scratch", MFD_CLOEXEC)),
          path_("/proc/self/fd/" + std::to_string(file_.descriptor())) {
        if (::access(path_.c_str(), F_OK) == 0) return;
        path_ = std::string(::access("/tmp", W_OK) == 0 ? "/tmp" : ".") + "/.sedge-XXXXXX";
        file_ = File(::mkostemp(path_.data(), O_CLOEXEC));
        is_linked_ = file_.is_open();
    }
    ~ScratchFile() {
        if (is_linked_) ::unlink(path_.c_str());
    }
    ScratchFile(const ScratchFile&) = delete;
    ScratchFile& operator=(const ScratchFile&) = delete;

    // Not open after a failure. The caller may move it away; path() is valid while both live.
    File& file() { return file_; }
    const std::string& path() const { return path_; }

  private:
    File file_;
    std::string path_;
    bool is_linked_ = false;
};

}  // namespace sedge::node
