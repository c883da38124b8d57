// Requests to the mesh and their answers. Internal to libsedge: applications use Producer, Consumer and Admin.
//
// A Connection owns one background thread, and that thread owns every socket. It connects to one of the given nodes; when that
// node goes away or falls silent it goes on to the next, with back-off, for ever. Besides it connects to the leaders of partitions (router.h).
// A request that was not yet written waits for the next node; one that was written when its node went away fails as `unreachable` with
// `maybe_done`, and its owner decides whether to send it again: only the owner knows what a second delivery would do.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/connect_options.h"
#include "client/produce/topic_shape.h"
#include "schema/bytes.h"
#include "schema/request.h"
#include "schema/response.h"
#include "schema/status.h"

namespace sedge {

struct Reply {
    Status status;                    // ok, what the node said, or made here: unreachable, timed_out
    ResponseBody body;                // ErrorResponse when the node said no
    std::vector<SharedBytes> frames;  // the answer's body
    std::string node;                 // who answered, "host:port"; empty if nobody
    bool maybe_done = false;          // no answer came, yet the request may have reached a node
};

struct OutgoingRequest;

class Connection {
  public:
    // Runs on the connection's thread.
    using Callback = std::function<void(Reply& reply)>;

    // The way that a request takes: to the node at this address while that can be reached; else, and if it is empty, to whichever node
    // answers, which sends it on. Requests that go the same way arrive in their order.
    struct Route {
        std::string address;
        bool operator==(const Route&) const = default;
    };

    // An owner with work of its own on the connection's thread.
    class Worker {
      public:
        virtual ~Worker() = default;
        // Called on every turn of the loop, after answers were delivered. Returns when it wants to be called again at the latest
        // (monotonic, as now_ms); wake() calls it sooner.
        virtual std::uint64_t work(std::uint64_t now_ms) = 0;
    };

    // Starts the thread. `worker`, if any, outlives the connection.
    explicit Connection(ConnectOptions options, Worker* worker = nullptr);
    // Fails what is still open as `unreachable`, and stops the thread.
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    // Sends a request, on any thread; `done` is called exactly once, on the connection's thread. What `request` points to may go
    // when send() returns. `timeout_ms` counts from the writing to the answer; 0: the default. On a slow link it may take longer, as long as
    // answers to earlier requests keep coming. An empty `done`: no answer is expected.
    void send(const RequestBody& request, SharedBytes payload, std::uint32_t timeout_ms, Callback done, Route route = {});
    // As send(), and waits: up to `connect_timeout_ms`, or `timeout_ms` if that is less, for a node, then `timeout_ms` at most for its answer, however slow the link.
    // Not to be called on the connection's thread.
    Reply call(const RequestBody& request, std::uint32_t timeout_ms = 0);
    // As call(), repeated with short pauses until it succeeds, fails for good, or `timeout_ms` have passed in all.
    // `retried_blindly`, if given, becomes true when an attempt may have been carried out without an answer.
    Reply call_until(const RequestBody& request, std::uint32_t timeout_ms, bool* retried_blindly = nullptr, const SharedBytes& payload = {});
    // call_until() of many requests at once: their answers, in the same order.
    std::vector<Reply> call_all_until(const std::vector<RequestBody>& requests, std::uint32_t timeout_ms, bool* retried_blindly = nullptr, const SharedBytes& payload = {});
    // Makes the thread take another turn soon. Cheap when it is awake.
    void wake();
    // A node that is connected now limits this user's byte rate.
    bool has_quota() const;

    // --- On the connection's thread only ---
    // The best way to a partition's leader as far as is known now. The first question about a topic makes the connection learn of it.
    Route to_leader(std::string_view topic, PartitionIndex partition);
    // To the in-sync replica that shares the most of these labels, from the first on, with its reader; else to the leader.
    Route to_nearest(std::string_view topic, PartitionIndex partition, const std::vector<std::pair<std::string, std::string>>& labels);
    // Makes the connection learn of this topic, and of the mesh as a whole: only then does it leave a node that is cut off from the others.
    void want(std::string_view topic);
    // The mesh has no such topic, as far as is known now. Of those that it was made to learn of.
    bool is_missing(std::string_view topic) const;
    // The same for its id and number of partitions. The first question makes the connection learn of the topic.
    TopicShape shape_of(std::string_view topic);
    // Another one than before: the best ways, or the topics that there are, may have changed.
    std::uint64_t routes_version() const;

    const ConnectOptions& options() const { return options_; }

    // The monotonic clock that every deadline here is counted by.
    static std::uint64_t now_ms();

  private:
    struct Loop;
    OutgoingRequest prepare(const RequestBody& request, std::uint32_t timeout_ms, Callback done);
    void ask(const RequestBody& request, std::uint32_t timeout_ms, std::uint64_t ends_ms, std::promise<Reply>& answer, const SharedBytes& payload = {});

    ConnectOptions options_;
    std::unique_ptr<Loop> loop_;
};

}  // namespace sedge
