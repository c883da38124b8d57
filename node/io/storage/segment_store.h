// The files of a journal's directory: prepares the next segment ahead of its use, and recycles the files of dead ones.
//
// A prepared file has all its blocks reserved, an empty LMDB tree at its front, and is synced with its name: a roll only renames it.
// Beside it lies one file for an emergency: on a full disk it becomes the next segment, for votes and deletions but not for records (see
// JournalRoom::is_last); and a little reserve for the list of segments, which must be written when the disk is full too.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "node/core/base/journal_write.h"
#include "node/io/os/file.h"
#include "node/io/storage/space/disk_space.h"
#include "schema/status.h"

namespace sedge::node {

class SegmentStore {
  public:
    // `file_bytes`: the size of every segment file. `changed` is called on any thread when room() may have changed. `ballast_bytes`: the size of a
    // file that holds space for the cleaner on a disk that others may fill.
    SegmentStore(std::string directory, std::uint64_t file_bytes, std::size_t max_spares, std::function<void()> changed,
                 DiskSpace space = {}, std::uint64_t ballast_bytes = 0);
    ~SegmentStore();

    // Takes over what an earlier process left behind: its prepared file, its spares, and `dead` segments. Before start().
    void adopt(const std::vector<std::string>& dead);
    // Prepares one segment on this thread, so that the first roll need not wait. If there is no room for any, room() says so.
    // The budget does not refuse this one: a node without a segment could not even delete records.
    void prepare_now();
    void start();
    void stop();

    // Gives the prepared file its name, durably; the next one is begun in the background. Requires room().next_segment_ready.
    // nullopt, with errno, when the file system refuses.
    std::optional<Blocks> take(const std::string& name);
    // The file of a dead segment, already unlisted: becomes a spare, or goes. `in_use`: somebody still reads it, so it must not be rewritten.
    void retire(const std::string& name, bool in_use);
    // Replaces a small file, durably and as a whole, on a full disk: the bytes go into the reserve, which changes places with the old file.
    // 0 or an errno value.
    int replace_in_reserve(const std::string& name, ByteView bytes);
    std::uint64_t file_bytes() const { return file_bytes_; }
    // Never waits for the disk.
    JournalRoom room() const { return {ready_, disk_full_, is_last_, is_at_budget_}; }  // read in this order: see prepare()
    // How many bytes other files must give up before the disk stops being full. 0: the store needs only time.
    std::uint64_t missing_bytes();
    // Frees the ballast's space. It is taken again once the disk is not full.
    void drop_ballast();
    const DiskSpace& space() const { return space_; }

  private:
    void run();
    // 0 or an errno value. On a full disk the emergency's file becomes the next segment.
    int prepare(bool is_first = false);
    int prepare_from(const std::string& spare, bool is_exempt);
    bool has_emergency_segment() const;
    bool has_room_for_it() const;
    int fill(const std::string& path, bool recycled, bool is_exempt);
    int allocate(const File& file, const std::string& path, std::uint64_t bytes);
    bool make_file(const char* name, std::uint64_t least_bytes, std::uint64_t bytes);
    void shed_excess();
    bool make_emergency_files();
    std::string take_spare();
    std::string path_of(const std::string& name) const { return directory_ + "/" + name; }
    std::string spare_name(std::string_view suffix);

    const std::string directory_;
    const std::uint64_t file_bytes_;
    const std::size_t max_spares_;
    const std::function<void()> changed_;
    const DiskSpace space_;
    const std::uint64_t ballast_bytes_;

    std::atomic<bool> ready_ = false;
    std::atomic<bool> disk_full_ = false;
    std::atomic<bool> is_last_ = false;
    std::atomic<bool> is_at_budget_ = false;  // the budget, not the disk, refused last

    int last_error_ = 0;  // of prepare()

    std::mutex work_mutex_;  // held while the thread allocates; taken before mutex_
    mutable std::mutex mutex_;
    std::condition_variable wake_;
    bool prepared_ = false;
    Blocks prepared_blocks_ = Blocks::reserved;  // written by prepare() while prepared_ is false
    std::vector<std::string> spares_;
    bool has_emergency_files_ = false;
    bool has_freed_ = false;  // since the thread's last attempt began
    bool stopping_ = false;
    std::atomic<std::uint64_t> next_spare_ = 0;
    std::thread thread_;
};

}  // namespace sedge::node
