#include "node/gateway/kafka/session/kafka_call.h"

#include "node/gateway/kafka/codec/big_endian.h"
#include "node/gateway/kafka/kafka_limits.h"

namespace sedge::gateway::kafka {

KafkaCall::KafkaCall(SessionState& session, const KafkaApi& api, Buffer frame, const RequestHeader& header,
                     const KafkaFields& request, std::uint64_t now_ms)
    : ClientCall(session.channel, now_ms, kafka_limits::kRetryMs),
      session_(session),
      api_(api),
      frame_(std::move(frame)),
      header_(header),
      request_(request),
      correlation_id_(header.correlation_id) {}

void KafkaCall::send(const RequestBody& request, RequestChannel::Handler handler, const RequestStamp& stamp) {
    auto on_reply = [this, inner = std::move(handler)](const Reply& reply) {
        report_limit(reply.status());
        inner(reply);
    };
    ClientCall::send(request, std::move(on_reply), {}, stamp);
}

// The responses about groups and transactions have only a code, and clients repeat some of them for ever.
void KafkaCall::report_limit(const Status& status) const {
    const bool may_add_to_groups =
        key() == ApiKey::join_group || key() == ApiKey::offset_commit || key() == ApiKey::txn_offset_commit;
    const bool is_group_limit = may_add_to_groups && status.code == ErrorCode::invalid_config;
    if (status.code != ErrorCode::busy && status.code != ErrorCode::record_too_large && !is_group_limit) return;
    environment().on_refusal(KafkaRefusal::by_node, std::string(api_.name) + ": " + status.message);
}

void KafkaCall::predict(ByteView place, std::int64_t number) {
    if (predicted_.empty()) predicted_ = frame_;
    store_be(predicted_, static_cast<std::size_t>(place.data() - frame_.data()), place.size(), number);
}

Buffer KafkaCall::take_response() {
    Buffer response = std::exchange(response_.value(), {});
    if (!response.empty()) store_be(response, 4, 4, correlation_id_);
    return response;
}

void KafkaCall::respond(const Write& write, std::size_t expected_bytes) {
    response_ = encode_kafka_response(api_, version(), header_.correlation_id, write, expected_bytes);
}

void KafkaCall::respond_with(KafkaError code) {
    respond([code](KafkaWriter& out) { out.error(code); });
}

Buffer encode_kafka_response(const KafkaApi& api, int version, std::int64_t correlation_id,
                             const KafkaCall::Write& write, std::size_t expected_bytes) {
    constexpr std::size_t kUsualBytes = 128;
    Buffer out;
    out.reserve(kUsualBytes + expected_bytes);
    append_be(out, 4, 0);
    append_be(out, 4, correlation_id);
    // A client must be able to read the header of ApiVersions before it knows the broker's versions.
    if (api.encoding(version).is_flexible && api.key != ApiKey::api_versions) out.push_back(std::byte{0});
    KafkaWriter writer(api.response, api.encoding(version), out);
    write(writer);
    writer.finish();
    store_be(out, 0, 4, std::ssize(out) - 4);
    return out;
}

}  // namespace sedge::gateway::kafka
