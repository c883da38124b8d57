// Gives room back that dead records hold beside living ones: a thread that copies what lives in mostly dead segments into a new file,
// which then takes their place. One small topic that lives long so does not keep every file of a busy one.
//
// Order that a crash at any point may rely on: the copy and its name are on the disk; then the list of segments names it instead of the
// old ones; then their files go, once nobody reads them any more. A start removes whatever the list does not name.
//
// It never touches the newest segments, which a start may have to replay (see kCheckpointsLeft), nor what is damaged or in doubt; and it
// stays out of the way: small synced pieces with rests between them.
//
// When there is nothing to clean, the same thread runs the SegmentRewriter.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "node/io/storage/cleaning_plan.h"
#include "node/io/storage/journal.h"
#include "node/io/storage/journal_catalogue.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_copy.h"
#include "node/io/storage/segment/segment_rewriter.h"
#include "node/io/storage/segment/segment_store.h"

namespace sedge::node {

class SegmentCleaner {
  public:
    // The list of segments belongs to the journal's writer. Called on the cleaner's thread; wait for a commit under way.
    struct List {
        std::function<Manifest()> read;
        // As JournalWriter::replace_segments.
        std::function<std::vector<std::shared_ptr<Segment>>(const std::vector<std::uint64_t>& ids, const SegmentRecord& record,
                                                            std::shared_ptr<Segment> copy)>
            replace;
        decltype(SegmentRewriter::Hooks::topics) topics;
        decltype(SegmentRewriter::Hooks::replace) replace_file;
        // Called whenever nothing more can be cleaned, and the replaced files are gone.
        std::function<void()> on_done;
    };

    SegmentCleaner(const JournalOptions& options, JournalCatalogue& catalogue, SegmentStore& store, List list);
    ~SegmentCleaner() { stop(); }

    void start();
    // A copy under way is given up. What somebody is still reading is left to the next start.
    void stop();
    // Any thread: records have died, a segment was sealed, or the disk became full.
    void look();
    // Any thread: whether the newest segment was begun after a purge. The cleaner then works as it does on a full disk, but at its usual pace.
    void set_after_purge(bool is_after_purge) { is_after_purge_ = is_after_purge; }
    // Any thread: look() was called, and the cleaner has not begun to act on it.
    bool has_news();

    // Any thread.
    struct Counts {
        std::atomic<std::uint64_t> cleaned_segments = 0, written_bytes = 0, freed_bytes = 0;
    };
    const Counts& counts() const { return counts_; }

  private:
    using Clock = std::chrono::steady_clock;

    void run();
    // False: nothing is worth it, or possible, for now.
    bool clean_next();
    bool clean_on_full_disk(const Manifest& manifest, const std::vector<SegmentUse>& all, std::uint64_t rolls);
    bool is_stopping();
    bool rewrite_next();
    SegmentRewriter::Hooks hooks_for_rewriter();
    std::vector<SegmentUse> uses(const Manifest& manifest) const;
    std::uint64_t room_bytes() const;
    std::optional<std::uint64_t> free_id(const Manifest& manifest, const CleaningRow& row) const;
    bool clean(const Manifest& manifest, const CleaningRow& row, std::optional<std::uint64_t> copy_id);
    SegmentCopy::Outcome copy_living(const std::vector<std::uint64_t>& ids, std::uint64_t living_bytes, SegmentCopy& copy);
    bool take_place(const std::vector<std::uint64_t>& ids, const SegmentCopy& copy);
    bool take_name(const SegmentCopy& copy);
    void count(std::size_t segments, std::uint64_t replaced_bytes, const SegmentCopy& copy);
    // Lets others have the disk. False: the journal is being closed.
    bool rest();
    void remove_replaced();
    std::string path_of(const std::string& name) const { return directory_ + "/" + name; }

    const std::string directory_;
    const std::uint64_t segment_bytes_;
    const std::uint64_t node_id_;
    JournalCatalogue& catalogue_;
    SegmentStore& store_;
    const List list_;
    Counts counts_;
    std::atomic<bool> is_after_purge_ = false;

    std::mutex mutex_;
    std::condition_variable wake_;
    bool has_news_ = false;
    bool stopping_ = false;
    std::thread thread_;

    // The thread's own.
    std::set<std::uint64_t> damaged_ids_;              // found so while copying
    std::vector<std::shared_ptr<Segment>> replaced_;   // somebody may still read them
    std::map<std::uint64_t, std::uint64_t> overhead_bytes_;  // of the copies, by id; see SegmentUse
    std::map<std::uint64_t, std::uint64_t> needed_bytes_;    // on a full disk, by the rows whose copy has failed
    Clock::time_point working_since_;
    SegmentRewriter rewriter_;
};

}  // namespace sedge::node
