// The outcome of a backup, a verification or a restore, for people and as JSON.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "client/cli/backup/manifest.h"
#include "client/cli/context.h"

namespace sedge::cli::backup {

struct Summary {
    std::string verb;  // "backed up"
    std::string directory;
    std::vector<std::size_t> copies{};  // the indexes of those to list
    std::size_t users = 0;
    std::uint64_t copied_bytes = 0;  // by this run
};

// Thread-safe, except for print().
class Report {
  public:
    // Worth knowing, but the work is complete.
    void note(std::string text);
    // A note that is printed however many others there are, and after them.
    void advise(std::string text);
    // Something was not done; the command then fails.
    void problem(std::string text);
    void problem(const std::string& subject, const Status& status);
    bool has_problems() const;

    // Prints the copies and a summary line, or one JSON document. Notes and problems also go to standard error.
    // Returns kDone, or `failure` if there is a problem.
    int print(const Context& context, const Manifest& manifest, const Summary& summary, ExitCode failure);

  private:
    mutable std::mutex mutex_;
    std::vector<std::string> notes_, advice_, problems_;
};

// For a failure that is not a node's error. Prints "sedge: cannot WHAT: MESSAGE" and returns kRefused.
int refuse(std::string_view what, const Status& status);

// "offsets 10 to 19"
std::string offsets_text(Gap gap);

}  // namespace sedge::cli::backup
