// The transactional batches of one Produce request: adds their partitions to the transaction from version 12 on
// (KIP-890), and gives them their place in the producer's order (connection_age.h).
#pragma once

#include <cstdint>
#include <map>

#include "node/gateway/kafka/session/kafka_call.h"
#include "schema/record_batch.h"

namespace sedge::gateway::kafka {

// The call must hold it.
class TransactionalBatches {
  public:
    explicit TransactionalBatches(KafkaCall& call) : call_(call) {}

    // Call these two when the call begins. add() ignores a batch outside any transaction. `then` often runs at once.
    void add(NamedPartition partition, const BatchHeader& header);
    void prepare(KafkaCall::Task then);

    // If the partitions could not be added, nothing is sent, and the handler gets that error at once.
    void send(const ProduceManyRequest& request, const RequestChannel::Handler& handler, Buffer body);
    // For any batch of the request. Returns the error that the client gets.
    KafkaError on_failure(NamedPartition partition, ErrorCode code);

  private:
    KafkaCall& call_;
    AddToTransactionRequest transaction_;
    std::map<NamedPartition, std::uint64_t> subjects_;  // see ConnectionAge
    Status failure_;
    RequestStamp stamp_;
};

}  // namespace sedge::gateway::kafka
