// What the machine itself allows: the same sockets and the same disk without a broker in between. Every figure of a benchmark is
// held against one of these, measured in the same run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/bench/bench_measure.h"
#include "client/cli/context.h"
#include "schema/status.h"

namespace sedge::cli {

// A mesh with keys is held against sockets that encrypt too.
enum class Wire : std::uint8_t { plain, curve };
inline Wire wire_of(const Context& context) { return context.keys ? Wire::curve : Wire::plain; }
inline std::string with_wire(const std::string& work, Wire wire) { return wire == Wire::curve ? work + ", with CURVE" : work; }

// A DEALER sends messages of `bytes` to a ROUTER in another thread, which sends each one back, with `depth` of them under way.
// Loopback TCP, a zmq context for each side, as two processes would have.
Result<Figures> measure_echo(Wire wire, std::uint64_t count, std::uint64_t depth, std::size_t bytes);

// A file in `directory` whose blocks were written before, so that a sync has no blocks to allocate. Gone when closed.
class WrittenFile {
  public:
    // `piece_bytes`: as it will be written later. The page cache keeps it in pieces of that size, and a small write into a large one takes longer.
    static Result<WrittenFile> create(const std::string& directory, std::uint64_t bytes, std::size_t piece_bytes);
    WrittenFile(WrittenFile&& other) noexcept;
    WrittenFile& operator=(WrittenFile&&) = delete;
    ~WrittenFile();

    // Writes pieces of `piece_bytes`, each followed by fdatasync, from the front of the file and round again, until `total_bytes` are
    // on the disk. The percentiles are those of one piece.
    Result<Figures> write_synced(std::uint64_t total_bytes, std::size_t piece_bytes) const;

    // One of those pieces: the `i`-th.
    Status write_synced_piece(const std::vector<char>& piece, std::uint64_t i) const;
    // False unless `piece` could be filled from that place.
    bool read(std::span<std::byte> piece, std::uint64_t at) const;

  private:
    WrittenFile(int file, std::uint64_t bytes) : file_(file), bytes_(bytes) {}
    int file_;
    std::uint64_t bytes_;
};

// A ROUTER sends frames of `frame_bytes` to a DEALER as fast as it takes them, without copying them in. With a `log` of `total_bytes`, each frame is
// read from it, and checksummed at both ends.
Result<Figures> measure_stream(Wire wire, std::uint64_t total_bytes, std::size_t frame_bytes, const WrittenFile* log = nullptr);

// One echo of `bytes` at a time, each answered once 4 KB are on the disk: what a request costs at least that must survive a power cut. It takes
// longer than a sync and a round trip measured apart, as processors fall asleep while the disk works and have to wake up again.
Result<Figures> measure_synced_echo(Wire wire, const WrittenFile& file, std::uint64_t count, std::size_t bytes);

// The limits by name, as `sedge bench limits` and the other verbs use them, each with the sizes of its row in scripts/bench.
inline constexpr std::size_t kSmallRecordBytes = 100;
inline constexpr std::uint64_t kManyInFlight = 1'000;
inline constexpr std::size_t kStreamFrameBytes = 64u << 10;
inline constexpr std::size_t kDiskPieceBytes = 1u << 20;
inline constexpr std::size_t kSyncBytes = 4u << 10;
inline constexpr std::uint64_t kWrittenFileBytes = 256u << 20;

}  // namespace sedge::cli
