// Where `sedge consume` has its records from: partitions that the user chose, or those that a consumer group gives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/cli/context.h"
#include "client/cli/place.h"
#include "client/consumer.h"
#include "client/group_consumer.h"
#include "schema/ids.h"
#include "schema/status.h"

namespace sedge::cli {

// Partitions that have not been read up to these offsets.
using Ends = Offsets;

class RecordSource {
  public:
    enum class Hope : std::uint8_t {
        none,         // it will not pass
        for_a_while,  // as long as --timeout says
        lasting,      // others are at work
    };
    struct Trouble {
        Status status;
        std::uint64_t for_ms = 0;
        Hope hope = Hope::for_a_while;
    };

    virtual ~RecordSource() = default;

    virtual Status begin(const std::vector<Place>& places) = 0;
    // As Consumer::poll(). All that it returned before has to be printed by now.
    virtual Records poll(std::uint32_t timeout_ms) = 0;
    // Called instead of poll() while the output is blocked.
    virtual void keep_alive() {}
    // May output be held back, since poll() has more at once?
    virtual bool has_more() const = 0;
    // Removes the partitions that have been read up to their ends, by this reader or by others of its group. May ask the mesh, for up to 3 s.
    virtual void remove_reached(Ends& ends) = 0;
    // True if records before these ends may still come to this reader.
    virtual bool expects_records(const Ends& ends) const = 0;
    // After remove_reached(): the remaining ends are all for other members to reach.
    virtual bool waits_for_others() const { return false; }
    // What keeps records of these partitions from coming; of all if there are none in `ends`.
    virtual Trouble trouble(const Ends& ends) const = 0;
    // The reader of standard output has finished the records before these offsets.
    virtual void on_read(const Offsets&) {}
    // The partition's log is gone or was replaced, so the offsets read in it mean nothing any more.
    virtual void on_log_replaced(const Place&) {}
    // The last call.
    virtual Status commit_read() { return {}; }
};

// Partitions that are added to the `followed` topics are read too, from their first records.
std::unique_ptr<RecordSource> read_assigned(const Context& context, StartAt start, ConsumerOptions options, std::vector<std::string> followed);

struct MemberOptions {
    std::string group;
    std::vector<std::string> topics;
    StartAt start;
    bool may_move_ends = false;  // the ends are those of the topics, not offsets that the user chose
    // Called by poll() and keep_alive() before partitions go to other members. While they are `still_own`, what it passes to on_read() is committed.
    std::function<void(const std::set<Place>& places, bool still_own)> on_taken;
    // Called before each commit, which takes place only if it returns true.
    std::function<bool()> sync_output;
    ConsumerOptions consumer;
    GroupOptions membership;  // what the options for members have set
};
// Joins the group with the first poll(): nobody is disturbed if all has been read.
std::unique_ptr<RecordSource> read_as_member(const Context& context, MemberOptions options);

}  // namespace sedge::cli
