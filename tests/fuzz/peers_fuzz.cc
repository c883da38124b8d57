// What peers say to each other, and what registers hold: envelopes, gossip, joining, registers' calls and news, replication, voter sets,
// partition registers, topic descriptions.
#include "node/core/balance/load_messages.h"
#include "node/core/consensus/register_checks.h"
#include "node/core/membership/retirements.h"
#include "node/core/log/checkpoint.h"
#include "node/core/log/catalogue.h"
#include "node/core/membership/gossip_message.h"
#include "node/core/membership/join_message.h"
#include "node/core/health/log_ends.h"
#include "node/core/membership/member_codec.h"
#include "node/core/startup/node_life.h"
#include "node/core/log/partition_register.h"
#include "node/core/peer/peer_envelope.h"
#include "node/core/replication/election/recover_messages.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/replication/repair/repair_messages.h"
#include "node/core/log/replica_messages.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/replication/stream/stream_messages.h"
#include "node/core/consensus/survey_messages.h"
#include "node/core/consensus/voter_set.h"
#include "node/core/consensus/vote_copy_messages.h"
#include "node/core/startup/bootstrap.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

namespace {

// What was read and written again must be read again, and be written the same: then nothing is lost between them.
template <class Value>
void again(const std::optional<Value>& value, void (*encode)(const Value&, Buffer&), std::optional<Value> (*decode)(ByteView)) {
    if (!value) return;
    Buffer first, second;
    encode(*value, first);
    const auto same = decode(first);
    fuzz_require(same.has_value());
    encode(*same, second);
    fuzz_require(first == second);
}

void registers(ByteView bytes) {
    using namespace node;
    again(decode_acceptor_call(bytes), encode_acceptor_call, decode_acceptor_call);
    again(decode_acceptor_answer(bytes), encode_acceptor_answer, decode_acceptor_answer);
    again(decode_register_news(bytes), encode_register_news, decode_register_news);
    again(decode_register_digest(bytes), encode_register_digest, decode_register_digest);
    again(decode_acceptor_record(bytes), encode_acceptor_record, decode_acceptor_record);
    again(decode_fence_record(bytes), encode_fence_record, decode_fence_record);
    again(decode_check_question(bytes), encode_check_question, decode_check_question);
    again(decode_check_answer(bytes), encode_check_answer, decode_check_answer);
    again(decode_vote_request(bytes), encode_vote_request, decode_vote_request);
    again(decode_vote_page(bytes), encode_vote_page, decode_vote_page);
    again(decode_survey_page(bytes), encode_survey_page, decode_survey_page);
    again(decode_node_life(bytes), encode_node_life, decode_node_life);
    static_cast<void>(decode_topic_register(bytes));
    static_cast<void>(decode_members(bytes));
    if (const auto value = decode_retirements(bytes)) fuzz_require(decode_retirements(encode_retirements(*value)) == value);
}

void messages(ByteView bytes) {
    using namespace node;
    again(decode_peer_envelope(bytes), encode_peer_envelope, decode_peer_envelope);
    again(decode_join_request(bytes), encode_join_request, decode_join_request);
    again(decode_join_answer(bytes), encode_join_answer, decode_join_answer);
    again(decode_bootstrap_probe(bytes), encode_bootstrap_probe, decode_bootstrap_probe);
    again(decode_follows(bytes), encode_follows, decode_follows);
    again(decode_chunks(bytes), encode_chunks, decode_chunks);
    again(decode_progress(bytes), encode_progress, decode_progress);
    again(decode_log_question(bytes), encode_log_question, decode_log_question);
    again(decode_log_state(bytes), encode_log_state, decode_log_state);
    again(decode_repair_request(bytes), encode_repair_request, decode_repair_request);
    again(decode_repair_reply(bytes), encode_repair_reply, decode_repair_reply);
    again(decode_stream_offer(bytes), encode_stream_offer, decode_stream_offer);
    again(decode_stream_ack(bytes), encode_stream_ack, decode_stream_ack);
    again(decode_publication(bytes), encode_publication, decode_publication);
    if (const auto ticket = decode_ticket_topic(bytes)) fuzz_require(ticket_topic(*ticket) == Buffer(bytes.begin(), bytes.end()));
    again(decode_load_question(bytes), encode_load_question, decode_load_question);
    again(decode_load_report(bytes), encode_load_report, decode_load_report);
    again(decode_log_ends(bytes), encode_log_ends, decode_log_ends);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes = fuzz_bytes(data, size);
    registers(bytes);
    messages(bytes);
    if (const auto gossip = node::decode_gossip(bytes)) {
        Buffer again;
        node::encode_gossip(*gossip, again);
        fuzz_require(node::decode_gossip(again).has_value());
    }
    if (node::DiskMarks marks; marks.restore(bytes)) fuzz_require(node::DiskMarks().restore(marks.encode().view()));
    if (const auto voters = node::decode_voter_set(bytes)) {
        Buffer again;
        node::encode_voter_set(*voters, again);
        fuzz_require(node::decode_voter_set(again) == voters);
    }
    if (const auto value = node::decode_partition_register(bytes)) {
        Buffer again;
        node::encode_partition_register(*value, again);
        fuzz_require(node::decode_partition_register(again) == value);
    }
    if (const auto topic = node::decode_topic(bytes); topic && topic->placement.version != 0) {
        Buffer again;
        node::encode_topic(*topic, again);
        fuzz_require(node::decode_topic(again).value().placement == topic->placement);
    }
    static_cast<void>(node::decode_producers(bytes));
    return 0;
}
