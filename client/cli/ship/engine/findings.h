// What `sedge ship` tells its user about a path.
#pragma once

#include <cstdint>
#include <string>

namespace sedge::cli::ship {

// The promise of each line once is broken, or may be. It shows in health and in the exit code.
struct Loss {
    std::uint64_t bytes = 0;
    bool may_be_more = false;
    bool may_repeat = false;
    std::string foreign_archive{};  // where the lines may be

    bool is_none() const { return bytes == 0 && !may_be_more && !may_repeat; }
};

// Something unusual, and what `ship` has made of it.
struct Note {
    enum class Kind : std::uint8_t {
        trimmed,          // `bytes` at its start are old
        older_copy,       // the same
        same_lines,       // some lines equal another file's, and are taken for new
        copy,             // it is not shipped
        replaced,         // by other text
        out_of_sight,     // it was rotated to a name that is not listed
        copy_truncate,    // it was copied and then truncated
        bad_file,         // it cannot be read, because of `cause`
        zeros,            // at the offset `bytes`
        uncertain_order,  // of several new files
        pieces,           // a line is too long for one record
        history,          // it has rotated files at the first look
        carriage_returns,
        topic_went_back,
    };

    Kind kind{};
    std::string file;
    std::uint64_t bytes = 0;
    std::string cause{};
};

class Reporter {
  public:
    virtual ~Reporter() = default;
    virtual void report(const std::string& path, const Loss& loss) = 0;
    virtual void note(const Note& note) = 0;
};

}  // namespace sedge::cli::ship
