// What the requests of a transactional producer share: their place in the producer's order, and their errors.
#pragma once

#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

// Sends the native request of InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, TxnOffsetCommit or EndTxn.
void send_for_producer(KafkaCall& call, const RequestBody& request, RequestChannel::Handler handler);
KafkaError producer_request_error(const KafkaCall& call, const Status& status);

}  // namespace sedge::gateway::kafka
