// Reading topics together: the members of a consumer group share the partitions, and go on where the group has stopped.
//
//     sedge::GroupConsumer consumer({.nodes = {"edge-1:7701"}}, "alarms", {"readings"});
//     for (;;) {
//         const auto records = consumer.poll(1'000);
//         for (const auto& record : records) use(record.key, record.value);
//         for (const auto& problem : records.problems()) complain(problem.status.message);
//     }
//
// Each partition is read by one member at a time. When a member ends, or is silent for the time of its session, others go on from what is
// committed, so every record is delivered at least once. With each poll() the records of the ones before count as dealt with: they are committed
// every now and then, and before a partition goes to another member. With `commit_every_ms` 0 only commit() does that: call it before poll(), which
// may hand partitions over.
//
// For exactly-once processing set `transactional`, and pass the consumer to Producer::begin_transaction().
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/connect_options.h"
#include "client/consumer.h"
#include "schema/ids.h"
#include "schema/limits.h"
#include "schema/response.h"
#include "schema/status.h"
#include "schema/transactions.h"

namespace sedge {

// The next record to read of a partition.
struct GroupPosition {
    std::string topic;
    PartitionIndex partition;
    Offset next;
    std::string metadata{};  // the application's own text, up to 4 KB: commit() stores it with the offset, committed() returns it
};

// A member's positions for a transaction to commit, with the member's proof of ownership.
struct GroupCommit {
    std::string group;
    std::string member{};
    std::string instance{};
    std::uint64_t epoch = 0;
    std::vector<CommittedOffset> offsets{};  // only those that differ from the committed ones

    // Points into this object.
    TransactionOffsets view() const;
};

// What a member does when retention or a purge has removed records that the group has not read. Records::problems() reports the gap in each case.
enum class IfExpired : std::uint8_t {
    start,  // continues with the oldest record that is left
    end,    // continues with the records that arrive from now on
    stop,   // stops reading the partition, and leaves its offset where it is
};

struct GroupOptions {
    StartAt fresh = StartAt::beginning();                // where the group has committed nothing; this place is committed at once
    std::uint32_t session_ms = limits::kDefaultSessionMs;  // silent for so long, a member loses its partitions; 1 s to 1 h
    std::uint32_t commit_every_ms = 5'000;               // 0: only commit() does
    // An application that does not call poll() for so long hangs: its partitions go to others, and the next poll() joins anew. 0: it keeps them.
    std::uint32_t max_poll_interval_ms = 300'000;
    // Called by poll() when partitions go to others, to put away what the application keeps of them. While they are `still_own` it may commit();
    // otherwise others may be reading them already, from what is committed. It must not call poll(). Not called when the consumer ends.
    std::function<void(const std::vector<GroupPosition>& partitions, bool still_own)> on_taken{};
    ConsumerOptions consumer{};
    // Makes this a static member. It does not leave the group when it ends: a process that starts with the same name within `session_ms` gets its
    // partitions, and no other member is disturbed. If the earlier process still runs, it gets the error `fenced`.
    std::string instance{};
    IfExpired if_expired = IfExpired::start;
    // Only transactions commit offsets, and commit() fails. From the first record that poll() returns until the transaction ends, the member hands
    // no partition over.
    bool transactional = false;
};

// One thread at a time may use it. It keeps in touch with the group by itself while the application deals with records, for up to
// `max_poll_interval_ms`.
class GroupConsumer {
  public:
    // `topics`: names, or patterns in which '*' stands for any text; topics that are created later are read too.
    // Returns at once. A wrong group name, or more than 64 topics, shows in trouble().
    GroupConsumer(ConnectOptions connect, std::string group, std::vector<std::string> topics, GroupOptions options = {});
    // Unless the member is static, leaves the group, so that others take over at once; waits up to 4 s for the mesh. What the last poll() returned is not committed.
    ~GroupConsumer();
    GroupConsumer(const GroupConsumer&) = delete;
    GroupConsumer& operator=(const GroupConsumer&) = delete;

    // As Consumer::poll(). Also takes over partitions from other members, and hands them over: then it may take up to 4 s longer.
    // Where a partition's log was cut off or began anew, the group goes on with the first record that it has not seen, and problems() tells of it.
    // A partition that they call "stopped" stays this member's. If its records are damaged or not authorized, they are tried again every 10 s; otherwise nobody reads
    // it: end the members, and choose another place with Admin::seek_group().
    // A problem without a topic concerns the member itself: not_authorized, or invalid_config for its key files. A further poll() tries to join again.
    // After `fenced` it does not: end the consumer.
    Records poll(std::uint32_t timeout_ms);

    // All that poll() has returned is dealt with, the last time included. unknown_member or not_assigned: somebody else has taken over, and will be
    // given these records again. After any other failure it may be committed all the same; call again.
    Status commit(std::uint32_t timeout_ms = 10'000);
    // The same up to these offsets, of which the records have not been dealt with. Never more than poll() has returned.
    Status commit(const std::vector<GroupPosition>& next, std::uint32_t timeout_ms = 10'000);
    // The same without waiting for the response. It does nothing while an earlier one is unanswered, so call it regularly; a failure shows in trouble().
    Status commit_async(const std::vector<GroupPosition>& next);

    // For a `transactional` member. Producer calls the first three by itself.
    // The positions after all that poll() has returned; invalid_config without that option.
    Result<GroupCommit> offsets_for_transaction() const;
    void on_transaction_committed(const GroupCommit& commit);
    // After an abort: poll() returns the transaction's records again.
    void rewind();
    // True while a rebalance waits for the transaction to end, or the member has lost its partitions in it.
    bool must_end_transaction() const;

    // While paused, poll() returns no records, but keeps the member in its group and hands partitions over. For an application whose output is blocked.
    void pause();
    void resume();

    // What is this member's own now, and what poll() returns next of each.
    std::vector<GroupPosition> positions() const;
    // What the group has committed in this member's partitions, with the metadata.
    std::vector<GroupPosition> committed() const;
    // Is it a member, and does it read all that it was given?
    bool is_member() const;
    // Why it is not, gets no records, or cannot commit, as far as is known. unknown_topic: one of its topics does not exist, perhaps among others that do.
    Status trouble() const;

  private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace sedge
