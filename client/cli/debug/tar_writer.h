// Writes a gzip-compressed tar archive (POSIX ustar) of regular files. The gzip stream is zlib's.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/status.h"

struct gzFile_s;

namespace sedge::cli::debug {

class TarWriter {
  public:
    TarWriter() = default;
    // Removes an archive that was not finished.
    ~TarWriter();
    TarWriter(const TarWriter&) = delete;
    TarWriter& operator=(const TarWriter&) = delete;

    // Creates the file, which only its owner can read. It must not exist.
    Status create(const std::string& path);
    // `folder` has at most 155 bytes, `name` at most 100. A failure is reported by finish().
    void add(std::string_view folder, std::string_view name, std::string_view text);
    Status finish();

  private:
    void write(std::string_view bytes);
    Status failure(int error) const;

    std::string path_;
    gzFile_s* file_ = nullptr;
    Status status_;
};

}  // namespace sedge::cli::debug
