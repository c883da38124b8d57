// The text of a gzip file, and how far it can be believed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "client/cli/ship/files/mark.h"

struct z_stream_s;

namespace sedge::cli::ship {

enum class Damage : std::uint8_t {
    none,
    cut,      // the end is missing or zeroed; the text before it is right
    corrupt,  // any part of the text may be wrong
};

// For one state of the file.
class GzipText {
  public:
    using ReadPacked = std::function<std::string(std::uint64_t offset, std::size_t bytes)>;

    // Unpacks all, since only the checksum at the end vouches for the text.
    GzipText(ReadPacked read_packed, std::uint64_t packed_bytes, bool are_zeros_text);

    Damage damage() const { return damage_; }
    // Without the zeros at its end.
    std::uint64_t size() const { return size_; }
    // Going back by more than kLookBackBytes starts over, except for the first and the last bytes of the text.
    std::string read(std::uint64_t offset, std::size_t bytes);
    // Frees the memory for unpacking.
    void rest();

  private:
    static constexpr std::size_t kLookBackBytes = 128U << 10;
    struct StreamCloser {
        void operator()(z_stream_s* stream) const;
    };

    void measure();
    bool has_trailer() const;
    std::uint64_t start_of_zeros() const;
    std::string unpack(std::uint64_t offset, std::size_t bytes);
    bool unpack_more();

    const ReadPacked read_packed_;
    const bool are_zeros_text_;
    std::uint64_t packed_end_;
    Damage damage_ = Damage::none;
    std::uint64_t size_ = 0, unpacked_bytes_ = 0;
    std::string head_, tail_;

    std::unique_ptr<z_stream_s, StreamCloser> stream_;
    Damage if_it_ends_here_ = Damage::cut;
    std::uint64_t packed_at_ = 0;
    std::string window_;  // the text last unpacked
    std::uint64_t window_at_ = 0;
};

}  // namespace sedge::cli::ship
