// Cuts a file's text into the records of one batch.
#pragma once

#include <vector>

#include "client/cli/ship/files/log_file.h"

namespace sedge::cli::ship {

struct ReadLimits {
    std::size_t line_bytes = 0;         // a longer line is read in pieces
    std::size_t batch_bytes = 0;        // exceeded only by a single line
    std::size_t bytes_per_record = 0;   // besides its line
    std::size_t text_bytes = SIZE_MAX;  // exceeded only by a single line
};

struct Lines {
    // How the last value ends. Only a batch of one value ends without a delimiter.
    enum class Ending : std::uint8_t {
        delimiter,
        piece,     // the line goes on in the next record
        zeros,     // the rest of the line has not reached the disk
        file_end,  // the rest may still be written
    };

    std::uint32_t generation = 0;
    std::uint64_t offset = 0;  // of the first value
    Mark end{};
    std::vector<std::string> values{};
    Ending ending = Ending::delimiter;
    std::uint32_t delimiter_bytes = 0;  // behind each value
    // Where they first stood. A hub knows them by that, from whichever heir they are read.
    std::uint32_t first_generation = 0;
    std::uint64_t shift = 0;
};

// Skips zeros at `offset`. The values are contiguous, so that their lengths tell their places.
Lines read_lines(LogFile& file, std::uint64_t offset, std::uint64_t end, std::string_view delimiter,
                 const ReadLimits& limits);

}  // namespace sedge::cli::ship
