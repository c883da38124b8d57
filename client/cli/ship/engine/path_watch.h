// Keeps a track up to date with the disk, and its files open through their rotations.
#pragma once

#include "client/cli/ship/engine/survey.h"

namespace sedge::cli::ship {

// Deleted files of one path that are kept open, and so keep their space, until their lines are stored.
inline constexpr std::size_t kMaxHeldFiles = 64;
inline constexpr std::uint64_t kMaxHeldBytes = 256U << 20;
// A look that finds a loss is repeated after this time, since a program may be rewriting the file.
inline constexpr std::uint64_t kSecondLookMs = 250;

struct ShipOptions {
    std::string delimiter = "\n";
    bool begins_at_end = false;
};

// Everything that the constructor gets outlives it.
class PathWatch {
  public:
    PathWatch(Track& track, const ShipOptions& options, Folders& folders, Reporter& reporter);

    // False if a look would find nothing new. Cheap.
    bool is_look_due(std::uint64_t now_ms);
    // After a failure nothing has changed. busy: look again soon.
    Status look(std::uint64_t now_ms);
    // The next look reads the generation's file, whatever its facts say.
    void distrust(Generation& generation);

    // Null if the generation is gone or closed.
    LogFile* file_of(std::uint32_t generation) const;
    // For a deleted file.
    void close(std::uint32_t generation);
    const std::string& foreign_archive() const { return listing_.foreign_archive; }

  private:
    Result<Survey> try_survey(bool was_away);
    Result<Listing> list();
    Result<Candidate> open_candidate(const ListedFile& listed);
    bool has_unseen_foreign_archive(const Survey& survey) const;
    Status drop_failed_files();
    void skip_present_lines(Survey& survey) const;
    void limit_held_files();

    Track& track_;
    const ShipOptions& options_;
    Folders& folders_;
    Reporter& reporter_;
    Listing listing_;
    // By inode:
    std::map<std::uint64_t, std::shared_ptr<LogFile>> listed_;
    std::map<std::uint64_t, std::pair<FileFacts, Status>> unreadable_;  // until the next thorough look
    OpenGenerations open_;
    std::uint64_t present_ms_ = 0;  // the track was up to date then
    std::uint64_t thorough_ms_ = 0;
    std::uint64_t doubted_ms_ = 0;
    bool is_due_ = true;
};

// Equal if the files have only grown.
bool has_same_layout(const Track& one, const Track& other);

}  // namespace sedge::cli::ship
