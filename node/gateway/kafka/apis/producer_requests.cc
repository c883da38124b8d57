#include "node/gateway/kafka/apis/producer_requests.h"

#include <utility>

#include "schema/topics/partitioner.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstEndThatRaisesEpoch = 5;

bool knows_producer_fenced(const KafkaCall& call) {
    if (call.key() == ApiKey::txn_offset_commit) return false;
    return call.version() >= (call.key() == ApiKey::init_producer_id ? 4 : 2);
}

bool knows_transaction_abortable(const KafkaCall& call) {
    return call.version() >= (call.key() == ApiKey::init_producer_id ? 5 : 4);
}

}  // namespace

void send_for_producer(KafkaCall& call, const RequestBody& request, RequestChannel::Handler handler) {
    ConnectionAge& age = call.session().age;
    const std::uint64_t subject = std::uint64_t{key_hash(as_bytes(call.request().text("transactional_id")))} << 32U |
                                  static_cast<std::uint16_t>(call.key());
    age.on_subject(subject);
    RequestStamp stamp = age.stamp_producer();
    stamp.raises_epoch = call.key() == ApiKey::end_txn && call.version() >= kFirstEndThatRaisesEpoch;
    auto on_reply = [&call, &age, subject, then = std::move(handler)](const Reply& reply) {
        const bool adds = call.key() == ApiKey::add_partitions_to_txn || call.key() == ApiKey::add_offsets_to_txn;
        const ErrorCode code = reply.status().code;
        if (code == ErrorCode::ok && adds) age.on_added(call.last_sent_ms());
        if (code == ErrorCode::out_of_order_sequence) age.on_rejected(subject, call.now_ms());
        then(reply);
    };
    call.send(request, std::move(on_reply), stamp);
}

KafkaError producer_request_error(const KafkaCall& call, const Status& status) {
    // Clients repeat the request on the same connection.
    if (status.code == ErrorCode::out_of_order_sequence) return KafkaError::coordinator_load_in_progress;
    if (status.code == ErrorCode::transaction_aborted && knows_transaction_abortable(call))
        return KafkaError::transaction_abortable;
    if (call.key() == ApiKey::end_txn && status.code == ErrorCode::bad_request) return KafkaError::invalid_txn_state;
    return transaction_error(status, knows_producer_fenced(call));
}

}  // namespace sedge::gateway::kafka
