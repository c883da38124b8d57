// The requests, responses and batches that version 2 adds, with values that no default would give.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "schema/batch/batch_assembly.h"
#include "schema/batch/compression.h"
#include "schema/batch/kafka_records.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::samples {

template <class T>
using Named = std::vector<std::pair<std::string, T>>;

struct SampleResponse {
    std::size_t request_index;  // of the request that it answers
    ResponseBody body;
};

inline constexpr ProducerId kSampleProducer{0x0123456789ABCDEF};

// The keys are the test vectors of ZeroMQ's zmq_curve(7).
inline LinkDefinition sample_link() {
    return {.name = "hub",
            .remotes = {"hub.example.org:7701", "[2001:db8::1]:7701"},
            .push = {"plant.*", "alarms"},
            .pull = {"settings"},
            .as = "oslo.{topic}",
            .rate = 51'200,
            .priority = 1,
            .topic_priorities = {{"alarms", 9}},
            .keep_until_sent = true,
            .compression = "lz4",
            .paused = true,
            .remote_mesh_key = "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7",
            .public_key = "Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID",
            .id = 0x5EED,
            .created_ms = 1'700'000'000'000};
}

inline LinkStatus sample_link_status() {
    const LinkStall stall{"partitions_differ", "it has 2 partitions there", 1'700'000'001'000};
    const LinkGaps gaps{12, 1'700'000'002'000};
    const LinkTopicStatus topic{"settings",
                                "oslo.settings",
                                true,
                                TopicId{{0xF0, 0xF1}},
                                23,
                                2'300,
                                gaps,
                                stall,
                                {{PartitionIndex{3}, Offset{77}, Offset{100}}}};
    return {0x5EED, LinkState::stalled, stall, "5eed5eed", 1'700'000'003'000, 23, 2'300, 6'000, 400, 77, 7'700, gaps,
            {topic}};
}

inline ConsumerHeartbeatRequest sample_consumer_heartbeat() {
    return {
        "any group", "m",  4,    {{"t"}}, {{"u*"}}, "u.*",    std::vector{MemberPartitions{{}, {PartitionIndex{2}}}},
        9'000,       true, true, "edge",  45'000,   "client", "/host",
        true};
}

inline CreateLinkRequest sample_extended_link() {
    return {{.name = "cloud",
             .remotes = {"mqtts://broker.example.org:8883"},
             .push = {"mqtt"},
             .remote = {"site", "site-1", "", "5", "aws-iot", 50, "refused", "proxy.example.org:3128", "edge"}},
            {},
            false,
            {"password", "", "", "", "proxy's", ""}};
}

inline ZmqDefinition sample_subscribing_entry() {
    return {"feed", true, "sub", true, "tcp://meter:5555", "readings", {"a"}, {{"subscribe", "x"}, {"subscribe", "y"}}};
}

inline FetchRequest sample_checked_fetch() {
    return {.topic = "t",
            .partition = PartitionIndex{3},
            .offset = Offset{70},
            .isolation = Isolation::committed,
            .known = KnownLog{{{Epoch{3}, Offset{40}}, {Epoch{9}, Offset{70}}}}};
}

inline Named<RequestBody> version_2_requests() {
    const PartitionIndex third{3};
    const std::vector<NamedPartition> partitions{{"alarms", third}, {"t", {}}};
    const GroupOffset noted{"plant.line-1", third, Offset{77}, Epoch{5}, "row 12"};
    const TransactionOffsets native{"alarms", "press-2/5eed", 12, {noted}};
    const TransactionOffsets classic{"any group", "member-1", 4, {noted}, true, "edge"};
    const std::vector<NamedBytes> named{{"range", as_bytes("\x01\xFF")}, {"sticky", {}}};
    return {
        {"fetch, committed", FetchRequest{"t", third, Offset{7}, 1'000, 500, true, false, Isolation::committed}},
        {"fetch, uncommitted and as stored",
         FetchRequest{"t", third, Offset{7}, 1'000, 0, false, true, Isolation::uncommitted, true}},
        {"fetch, with a known log", sample_checked_fetch()},
        {"list_offsets, after a wait",
         ListOffsetsRequest{"t", third, ListOffsetsRequest::At::end, 0, false, Isolation::committed, 1'500}},
        {"list_offsets, uncommitted",
         ListOffsetsRequest{"t", third, ListOffsetsRequest::At::end, 0, false, Isolation::uncommitted}},
        {"produce_many", ProduceManyRequest{{{"alarms", third, 77}, {"t", {}, 70'000}}, Acks::leader}},
        {"fetch_many",
         FetchManyRequest{
             {{"alarms", third, Offset{1ULL << 40U}, 1'000}, {"t"}}, 65'536, 500, Isolation::uncommitted, true, true}},
        {"compact", CompactRequest{"t", third, Offset{500}}},
        {"init_transactions", InitTransactionsRequest{"press-2", 0x5EED, 30'000}},
        {"init_transactions, keeps its epoch", InitTransactionsRequest{"press-2", 0, 30'000, true, kSampleProducer, 4}},
        {"add_to_transaction", AddToTransactionRequest{"press-2", kSampleProducer, 4, partitions, {classic}}},
        {"end_transaction", EndTransactionRequest{"press-2", kSampleProducer, 4, true, partitions, {native}, true}},
        {"end_transaction, aborts", EndTransactionRequest{"press-2", kSampleProducer, 4, false}},
        {"list_transactions", ListTransactionsRequest{"oven", true}},
        {"abort_transaction", AbortTransactionRequest{"press-2"}},
        {"add_permission, of a transactional id",
         AddPermissionRequest{"press-2", Operation::write, ResourceKind::transaction, "press-*"}},
        {"group_heartbeat, of a static member",
         GroupHeartbeatRequest{"alarms", "press-2/5eed", 0, {{"plant.*"}}, 30'000, 0, false, "edge"}},
        {"commit_offsets, classic", CommitOffsetsRequest{"any group", "member-1", 4, {noted}, true, true, "edge"}},
        {"join_group", JoinGroupRequest{"any group", "member-1", "edge", "consumer", named, 45'000, 300'000, true,
                                        "app", "10.0.0.2"}},
        {"sync_group", SyncGroupRequest{"any group", "member-1", "edge", 4, "consumer", "range", named}},
        {"classic_heartbeat", ClassicHeartbeatRequest{"any group", "member-1", "edge", 4}},
        {"leave_group", LeaveGroupRequest{"any group", "member-1", "edge"}},
        {"delete_offsets", DeleteOffsetsRequest{"any group", partitions}},
        {"create_link", CreateLinkRequest{sample_link(), "D:)Q[IlAW!ahhC2ac:9*A}h:p?([4%wOTJ%JR%cs", true}},
        {"alter_link", AlterLinkRequest{"hub", false, 0, 5}},
        {"delete_link", DeleteLinkRequest{"hub"}},
        {"list_links", ListLinksRequest{"hub"}},
        {"origin_cursors", OriginCursorsRequest{"t", third, "5eed5eed", "plant.line-1"}},
        {"revoke_user", RevokeUserRequest{"press-2", 1'700'000'000'000, true}},
        {"list_revocations", ListRevocationsRequest{"press-1"}},
        {"origin_history", OriginHistoryRequest{"t", third, {7, 9}}},
        {"add_mqtt_rule", AddMqttRuleRequest{"plant/#", "plant"}},
        {"remove_mqtt_rule", RemoveMqttRuleRequest{"plant/#"}},
        {"list_mqtt_rules", ListMqttRulesRequest{}},
        {"find_mqtt_topic", FindMqttTopicRequest{"plant/valve", true}},
        {"read_mqtt_retained", ReadMqttRetainedRequest{"plant/#", Offset{7}}},
        {"watch_topics", WatchTopicsRequest{{"plant"}, 7, 60000}},
        {"add_zmq_entry", AddZmqEntryRequest{sample_subscribing_entry(), true}},
        {"remove_zmq_entry", RemoveZmqEntryRequest{"feed"}},
        {"list_zmq_entries", ListZmqEntriesRequest{true}},
        {"report_site", ReportSiteRequest{{"ab12", "sedge 0.4.0", 60'000, {"disk_full"}, true, 5, 500, 1, 1'000}, 20}},
        {"expect_sites", ExpectSitesRequest{{"oslo*", 3'600'000}}},
        {"forget_site", ForgetSiteRequest{"oslo"}},
        {"list_sites", ListSitesRequest{"oslo"}},
        {"list_losses", ListLossesRequest{}},
        {"acknowledge_losses", AcknowledgeLossesRequest{{3, 5}}},
        {"note_positions", NotePositionsRequest{"ab12", "hub", {{"t", third, Offset{40}}}}},
        {"find_slowest_groups", FindSlowestGroupsRequest{"t", {"zmq.jobs"}}},
        {"consumer_heartbeat", sample_consumer_heartbeat()},
        {"describe_members", DescribeMembersRequest{"any group"}},
        {"list_mqtt_clients", ListMqttClientsRequest{"boiler", 10}},
        {"digest_keys", DigestKeysRequest{"settings", {"oslo/#"}, {}, 2, {3, 5}}},
        {"note_link",
         NoteLinkRequest{"hub", 7, {.subscribed_as = "oslo", .pull_starts = {{{9, Epoch{2}, {}, Offset{30}}}}}}},
        {"create_extended_link", sample_extended_link()},
        {"export_links", ExportLinksRequest{}},
        {"restore_link", RestoreLinkRequest{{sample_link(), Buffer(3, std::byte{7})}}},
        {"restore_zmq_entry", RestoreZmqEntryRequest{{"feed", true, "pull", true, "tcp://meter:5555", "readings"}}},
        {"resume_zmq_entry", ResumeZmqEntryRequest{"feed"}},
        {"create_invitation",
         CreateInvitationRequest{
             "fleet", "key", 50, 604'800'000, {{Operation::manage, ResourceKind::topic, "{user}.*"}}}},
        {"delete_invitation", DeleteInvitationRequest{"fleet"}},
        {"list_invitations", ListInvitationsRequest{}},
        {"enrol", EnrolRequest{"oslo", "key"}},
        {"get_key", GetKeyRequest{"t", as_bytes("boiler/setpoint")}},
        {"fetch_filtered", FetchRequest{.topic = "t",
                                        .partition = third,
                                        .offset = Offset{7},
                                        .isolation = Isolation::committed,
                                        .filter = {{"dev/+/t", "alarms/#"}, 1'700'000'000'000, 1'700'003'600'000}}},
        {"produce_if", ProduceRequest{.topic = "t",
                                      .partition = third,
                                      .key = as_bytes("k"),
                                      .value = as_bytes("v"),
                                      .timestamp_ms = {},
                                      .headers = {},
                                      .condition = {Offset{7}},
                                      .min_offset = Offset{9}}},
        {"add_key_permission",
         AddPermissionRequest{kEveryUser, Operation::write, ResourceKind::topic, "mqtt", "dev/{user}/#"}},
    };
}

inline SampleResponse to(const RequestBody& request, ResponseBody body) { return {request.index(), std::move(body)}; }

inline Named<SampleResponse> log_group_and_link_responses() {
    const PartitionIndex third{3};
    const Buffer opaque{std::byte{1}, std::byte{0xFF}};
    const TopicId id{{0xF0, 0xF1}};
    const ClassicGroupInfo classic{"consumer", "range", "stable", 4};
    const TransactionInfo open{"press-2", kSampleProducer, 4, "open", 1'500, 30'000, {{"t", third}}};
    const GroupMemberInfo member{
        "member-1", {"t"}, {{"t", third}}, "edge", ClassicMemberInfo{"app", "10.0.0.2", opaque, opaque}};
    const PartitionInfo held{third,      "a",        Epoch{7}, {"a"}, {"a"},     Offset{5},
                             Offset{99}, Offset{90}, 700,      {},    Offset{80}};
    const FetchedPart fetched{ErrorCode::ok, {}, {}, Offset{5}, Offset{99}, Offset{90}, Offset{80}, id, 77};
    const ProducedPart produced{ErrorCode::ok, {}, Offset{100}, 3, true, 1'700'000'000'123};
    return {
        {"fetch, with the stable end",
         to(FetchRequest{}, FetchResponse{Offset{5}, Offset{99}, Offset{90}, {}, id, Offset{80}, Offset{72}})},
        {"fetch, with the log's epochs",
         to(FetchRequest{}, FetchResponse{Offset{5},
                                          Offset{99},
                                          Offset{90},
                                          {},
                                          id,
                                          Offset{80},
                                          {},
                                          {},
                                          std::vector<EpochEnd>{{Epoch{3}, Offset{40}}, {Epoch{9}, Offset{70}}}})},
        {"list_offsets, with the last epoch", to(ListOffsetsRequest{}, ListOffsetsResponse{Offset{77}, Epoch{9}})},
        {"describe_topic, with an open transaction", to(DescribeTopicRequest{}, TopicResponse{{"t", id, {}, {held}}})},
        {"produce, with the append time",
         to(ProduceRequest{}, ProduceResponse{third, Offset{100}, 1, 1, false, 1'700'000'000'123})},
        {"produce_many",
         to(ProduceManyRequest{}, ProduceManyResponse{{produced, {ErrorCode::not_leader, "try again"}}})},
        {"fetch_many",
         to(FetchManyRequest{}, FetchManyResponse{{fetched, {ErrorCode::damaged, "quarantined", Offset{900}}}})},
        {"compact", to(CompactRequest{}, CompactResponse{Offset{500}, true, 10, 40, 30, "a transaction is open"})},
        {"init_transactions", to(InitTransactionsRequest{}, TransactionResponse{kSampleProducer, 4})},
        {"add_to_transaction", to(AddToTransactionRequest{}, TransactionResponse{kSampleProducer, 4})},
        {"end_transaction", to(EndTransactionRequest{}, TransactionResponse{kSampleProducer, 5})},
        {"list_transactions", to(ListTransactionsRequest{}, ListTransactionsResponse{{open}, true})},
        {"abort_transaction", to(AbortTransactionRequest{}, ListTransactionsResponse{{open}})},
        {"group_heartbeat, with metadata",
         to(GroupHeartbeatRequest{},
            GroupHeartbeatResponse{12, {{"t", third, ReadPosition{Offset{77}, Epoch{5}}, "row 12"}}})},
        {"commit_offsets, with a warning",
         to(CommitOffsetsRequest{}, CommitOffsetsResponse{"offset 77 is beyond the end"})},
        {"list_groups, classic", to(ListGroupsRequest{}, ListGroupsResponse{{{"any group", 1, classic}}})},
        {"describe_group, classic",
         to(DescribeGroupRequest{},
            DescribeGroupResponse{{member}, {{"t", third, Offset{77}, Epoch{5}, "row 12"}}, classic, {{"t", third}}})},
        {"join_group",
         to(JoinGroupRequest{},
            JoinGroupResponse{"member-1", false, 4, "consumer", "range", "member-1", {{"member-1", "edge", opaque}}})},
        {"join_group, only a name", to(JoinGroupRequest{}, JoinGroupResponse{"member-1", true})},
        {"sync_group", to(SyncGroupRequest{}, SyncGroupResponse{"consumer", "range", opaque})},
        {"create_link", to(CreateLinkRequest{}, LinkResponse{sample_link(), false, "the secret key is not sealed"})},
        {"export_links", to(ExportLinksRequest{}, ExportLinksResponse{{{sample_link(), {}, true}}})},
        {"list_links", to(ListLinksRequest{}, ListLinksResponse{{{sample_link(), "edge-1", sample_link_status()}}})},
        {"origin_cursors",
         to(OriginCursorsRequest{},
            OriginCursorsResponse{
                id, {{"5eed5eed", "t", id, third, {Offset{77}, Epoch{5}, 12}, Offset{40}, 1'700'000'002'000}}})},
        {"list_revocations", to(ListRevocationsRequest{}, RevocationsResponse{{{"press-2", 1'700'000'000'000}}, true})},
        {"origin_history",
         to(OriginHistoryRequest{},
            OriginHistoryResponse{
                {{"5eed5eed", id, third, {Offset{77}, Epoch{5}, 12}, 0, {{Epoch{4}, Offset{30}}}, true}},
                {{7, Epoch{2}, Offset{10}, Offset{20}}},
                true})},
    };
}

inline Named<SampleResponse> version_2_responses() {
    Named<SampleResponse> all = log_group_and_link_responses();
    const Named<SampleResponse> others{
        {"list_invitations",
         to(ListInvitationsRequest{},
            InvitationsResponse{
                {{"fleet", "key", 50, 3, 1'700'604'800'000, {{Operation::manage, ResourceKind::topic, "{user}.*"}}}},
                true,
                1'700'000'000'000})},
        {"list_mqtt_rules",
         to(ListMqttRulesRequest{}, MqttRulesResponse{{{"plant/#", "plant"}}, {{"#", "rest"}}, true})},
        {"find_mqtt_topic", to(FindMqttTopicRequest{}, FindMqttTopicResponse{"plant", true, 3})},
        {"watch_topics", to(WatchTopicsRequest{}, WatchTopicsResponse{7})},
        {"list_losses", to(ListLossesRequest{}, LossesResponse{{{"group_gap", "t", "t", "group 'g'", "removed",
                                                                 "a purge", 20, true, 1'000, 2'000, 3}},
                                                               21})},
        {"find_slowest_groups", to(FindSlowestGroupsRequest{}, SlowestGroupsResponse{{{{2}, "g", Offset{40}}}})},
        {"report_site", to(ReportSiteRequest{}, ReportSiteResponse{2'000})},
        {"list_sites", to(ListSitesRequest{},
                          SitesResponse{{{"oslo", {"ab12"}, 1'000, 9'000, 5'000, true}}, {{"*", 5'000}}, 10'000})},
        {"consumer_heartbeat",
         to(ConsumerHeartbeatRequest{},
            ConsumerHeartbeatResponse{4, {{{}, {PartitionIndex{2}}}}, true, "any group", "m", {"t"}})},
        {"describe_members",
         to(DescribeMembersRequest{},
            DescribeMembersResponse{
                4,
                {{"m", "edge", 4, {"t"}, {{{}, {PartitionIndex{2}}, "t"}}, {}, "u.*", "client", "/host", true}},
                true})},
        {"list_mqtt_clients", to(ListMqttClientsRequest{}, MqttClientsResponse{{{"boiler",
                                                                                 "absent",
                                                                                 "plant",
                                                                                 "a",
                                                                                 60,
                                                                                 true,
                                                                                 {{"plant/#", 1}},
                                                                                 3,
                                                                                 true,
                                                                                 "10.0.0.7:4711",
                                                                                 1'000,
                                                                                 2'000,
                                                                                 "disconnected"}},
                                                                               true})},
        {"list_zmq_entries",
         to(ListZmqEntriesRequest{}, ZmqEntriesResponse{{{{"a:1", false, "rep", false, "tcp://*:5555", "jobs"},
                                                          true,
                                                          "workers",
                                                          {{"a", "stuck", "why", 2, 30, 1, 4, 5, 600}}}},
                                                        true})},
        {"digest_keys", to(DigestKeysRequest{}, DigestKeysResponse{{3, 7}, 12, {}, true, {{{std::byte{'k'}}, 7}}})},
        {"read_mqtt_retained",
         to(ReadMqttRetainedRequest{},
            MqttRetainedResponse{{{"plant/valve", {std::byte{'1'}}, "plant", 1'700'000'000'000}}, Offset{8}, true})},
        {"get_key", to(GetKeyRequest{}, GetKeyResponse{KeyRecord{PartitionIndex{2},
                                                                 Offset{7},
                                                                 1'700'000'000'000,
                                                                 {std::byte{'k'}},
                                                                 Buffer{std::byte{'v'}},
                                                                 {{"unit", Buffer{std::byte{'C'}}}, {"nil"}},
                                                                 KeyOrigin{"5eed", "t", PartitionIndex{2}, Offset{3}}},
                                                       {{PartitionIndex{2}, Offset{7}}},
                                                       3})},
        {"error, condition_failed",
         to(ProduceRequest{},
            ErrorResponse{{ErrorCode::condition_failed, "the key's value is at offset 8"}, Offset{8}, {}, {}})},
        {"error, fenced",
         to(EndTransactionRequest{}, ErrorResponse{{ErrorCode::fenced, "another producer has the id"}, {}, {}, {}})},
    };
    all.insert(all.end(), others.begin(), others.end());
    return all;
}

// All are stamped.
inline Named<Buffer> version_2_batches() {
    const std::string repeated(300, 'v');
    const std::vector<RecordHeader> headers{{"unit", as_bytes("kelvin")}, {"unit", {}, true}};
    BatchHeader header;
    header.base_offset = Offset{100};
    header.append_time_ms = 1'700'000'002'000;
    header.epoch = Epoch{9};
    header.producer_id = kSampleProducer;
    header.producer_epoch = 3;
    header.base_sequence = 7;
    const auto native = [&](Codec codec, std::uint32_t skipped) {
        BatchBuilder builder(codec);
        builder.set_producer(header.producer_id, header.producer_epoch, header.base_sequence);
        if (skipped == 0) builder.set_transactional();
        builder.add(1'700'000'000'000, as_bytes("key"), as_bytes(repeated), headers);
        builder.skip(skipped);
        builder.add(1'699'999'999'990, as_bytes("gone"), std::nullopt);
        builder.skip(skipped);
        Buffer batch = builder.finish();
        stamp_batch(batch, header.base_offset, header.append_time_ms, header.epoch);
        return batch;
    };
    const auto marker = [&](Marker kind, std::uint32_t number) {
        BatchHeader made = header;
        made.count = 1;
        made.marker = kind;
        made.is_transactional = true;
        made.keeps_epoch = number > 0;
        made.base_sequence = number;
        return emptied_batch(made);
    };
    const auto kafka = [&](Codec codec, bool has_append_time, const BatchExtension& extension) {
        BatchHeader made = header;
        made.count = made.records = 2;
        made.codec = codec;
        made.has_kafka_records = true;
        made.has_append_time = has_append_time;
        made.base_timestamp_ms = 1'700'000'000'000;
        made.max_timestamp_ms = has_append_time ? header.append_time_ms : made.base_timestamp_ms;
        Buffer body, packed;
        append_kafka_record({1'700'000'000'000, as_bytes("key"), as_bytes(repeated), headers}, made.base_timestamp_ms,
                            0, body);
        append_kafka_record({1'699'999'999'990, std::nullopt, std::nullopt, {}}, made.base_timestamp_ms, 1, body);
        if (codec != Codec::none) compress(codec, body, packed);
        return assemble_batch(made, encode_extension(extension), codec == Codec::none ? body : packed);
    };
    return {
        {"transactional", native(Codec::none, 0)},
        {"sparse", native(Codec::none, 2)},
        {"sparse, zstd", native(Codec::zstd, 2)},
        {"emptied", emptied_batch(*read_batch_header(native(Codec::none, 0)))},
        {"hole", make_hole(Offset{100}, 5'000'000, Epoch{9})},
        {"commit marker", marker(Marker::commit, 0)},
        {"abort marker that keeps the epoch", marker(Marker::abort, 12)},
        {"kafka records", kafka(Codec::none, false, {})},
        {"kafka records, gzip", kafka(Codec::gzip, false, {})},
        {"kafka records, snappy", kafka(Codec::snappy, false, {})},
        {"append time and origin",
         kafka(Codec::lz4, true, {BatchOrigin{"5eed5eed", "t", PartitionIndex{3}, Offset{7}}})},
    };
}

}  // namespace sedge::samples
