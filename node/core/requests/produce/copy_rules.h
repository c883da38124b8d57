// What a partition's leader checks of a copied batch beyond its cursor's position, and what it tells a sender.
//
// A cursor belongs to the user who has last moved it. Another user takes it over only with `manage` on the topic. A
// sender learns and is judged only by its own cursors and by those without an owner, so that no other writer can make
// it skip records.
#pragma once

#include <optional>

#include "node/core/requests/produce/client_batch.h"
#include "schema/request_stamp.h"

namespace sedge::node {

// Without parsing it: false if the batch cannot have a cursor step.
bool may_be_copy(ByteView batch);

// See OriginHistoryResponse::term. `epoch` is the one in which the leader appends.
std::uint64_t history_term(const Partition& partition, Epoch epoch);
// not_authorized if the step's cursor belongs to another user.
Status check_cursor_owner(const Partition& partition, const CursorStep& step, const RequestStamp& sender);
// out_of_order_sequence if the partition has some of the batch's records through another cursor or another mesh, or
// the repeated line that a link's batch begins with.
Status check_not_received(const Partition& partition, const ClientBatch& batch, ByteView bytes,
                          const RequestStamp& sender);
// The batch without the records that a link with a key filter has brought before; nullopt if it has none of them.
std::optional<Buffer> without_received_keys(const Partition& partition, ByteView batch, const RequestStamp& sender);
// The batch with the sender as its owner; nullopt if it can be stored as it is. A restore keeps the owners.
std::optional<Buffer> with_cursor_owner(const ClientBatch& batch, ByteView bytes, const RequestStamp& sender,
                                        bool is_restored);

OriginHistoryResponse history_for(const Partition& partition, const OriginHistoryRequest& request,
                                  const RequestStamp& sender);

}  // namespace sedge::node
