// Requests of a backup or a restore. They go to the partition's leader, and are repeated through a failover.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <vector>

#include "client/cli/backup/manifest.h"
#include "client/cli/context.h"
#include "client/net/connection.h"
#include "schema/record_batch.h"

namespace sedge::cli::backup {

// How long one request may go on failing: --timeout if it was given, else long enough for a failover.
std::uint32_t patience_ms(const Context& context);

// Has only the usual time-out, so that a wrong address does not cost all that patience.
Result<ClusterInfoResponse> first_contact(const Context& context);

struct PartitionAddress {
    std::string topic;
    PartitionIndex partition;

    // "topic 'readings', partition 3"
    std::string text() const;
};

// Thread-safe. Every request must be harmless to repeat.
class MeshCalls final : private Connection::Worker {
  public:
    explicit MeshCalls(const Context& context);

    // An empty topic: any node may serve the request.
    Reply call(const PartitionAddress& to, const RequestBody& request, const SharedBytes& payload = {});
    // Requests that any node may serve, many at a time.
    std::vector<Reply> call_all(const std::vector<RequestBody>& requests) {
        return connection_.call_all_until(requests, patience_ms_);
    }
    // The end is the last stable offset.
    Result<Offset> offset_of(const PartitionAddress& to, ListOffsetsRequest::At at);
    // Committed batches, as they are stored.
    Reply fetch(const PartitionAddress& to, Offset offset, std::uint32_t max_bytes, std::uint32_t max_wait_ms = 0);
    // Succeeds once the partition's leader has proved that it has not been replaced.
    Status confirm_leader(const PartitionAddress& to);
    // The one batch that holds the offset. An empty response means that the offset is not committed yet, which a new
    // leader may believe for a moment, so the request is then repeated.
    Reply fetch_batch(const PartitionAddress& to, Offset offset);
    // All users, with their password verifiers.
    Result<std::vector<UserInfo>> users_with_passwords();
    // The same with their ids.
    Result<ListUsersResponse> list_users();
    // Likewise the revocations of client certificates.
    Result<std::vector<Revocation>> revocations();
    // Likewise the invitations.
    Result<InvitationsResponse> invitations();
    // Likewise the mesh's MQTT rules.
    Result<std::vector<MqttRule>> mqtt_rules();
    // Absent if the user is not the admin.
    Result<std::optional<UserIds>> user_ids();
    // Reads the committed records from `position` to the partition's end, and moves `position` there.
    Status read_to_end(const PartitionAddress& to, Offset& position,
                       const std::function<void(const RecordView&)>& on_record);

  private:
    struct Attempt {
        const PartitionAddress& to;
        const RequestBody& request;
        SharedBytes payload;
        std::shared_ptr<std::promise<Reply>> reply;
    };

    // Routes are known only on the connection's thread.
    std::uint64_t work(std::uint64_t now_ms) override;
    Reply attempt(const PartitionAddress& to, const RequestBody& request, const SharedBytes& payload);

    std::atomic<std::uint32_t> patience_ms_;
    std::mutex mutex_;
    std::vector<Attempt> queued_;
    Connection connection_;  // last, because its thread uses the members above
};

// Absent if the list has none.
std::optional<UserIds> ids_in(const ListUsersResponse& list);

// The user may not send the request, or the node is too old to know it.
bool is_not_offered(const Status& status);

// The offset in an error response at which reading can go on.
std::optional<Offset> next_offset_of(const Reply& reply);

}  // namespace sedge::cli::backup
