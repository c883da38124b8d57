// The requests that write and read a partition's records, and their fields by their names on the wire.
#pragma once

#include <algorithm>

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"
#include "schema/codec/key_messages.h"

namespace sedge::codec {

inline constexpr std::array kRecordApis{
    api<ProduceRequest, ProduceResponse>("produce").guarded_as("produce_if").at_leader(),
    api<FetchRequest, FetchResponse>("fetch").guarded_as("fetch_filtered").at_leader().read_only(),
    api<ListOffsetsRequest, ListOffsetsResponse>("list_offsets").at_leader().read_only(),
    api<PurgeRequest, ListOffsetsResponse>("purge").at_leader(),
    api<SkipOffsetsRequest, ListOffsetsResponse>("skip_offsets").at_leader(),
    api<ProduceManyRequest, ProduceManyResponse>("produce_many").since(2),
    api<FetchManyRequest, FetchManyResponse>("fetch_many").guarded_as("fetch_many_filtered").since(2).read_only(),
    api<CompactRequest, CompactResponse>("compact").since(2).at_leader(),
};

// A produce can come with every record, so its request is coded by hand, and so is the writing of its response.
template <>
inline constexpr auto kFields<ProduceResponse> = Table{
    always("partition", &ProduceResponse::partition),   always("offset", &ProduceResponse::offset),
    always("copies", &ProduceResponse::durable_copies), optional("count", &ProduceResponse::count),
    optional("duplicate", &ProduceResponse::duplicate), optional("append_time_ms", &ProduceResponse::append_time_ms),
    optional("epoch", &ProduceResponse::epoch)};

template <>
inline constexpr auto kColumns<EpochEnd> = Table{&EpochEnd::epoch, &EpochEnd::end};
inline bool are_known_epochs(const std::vector<EpochEnd>& epochs) {
    const auto is_not_rising = [](const EpochEnd& a, const EpochEnd& b) {
        return a.epoch >= b.epoch || a.end >= b.end;
    };
    return epochs.size() <= KnownLog::kMaxEpochs && (epochs.empty() || epochs.front().end != Offset{}) &&
           std::ranges::adjacent_find(epochs, is_not_rising) == epochs.end();
}
template <>
inline constexpr auto kFields<KnownLog> =
    Table{optional("epochs", &KnownLog::epochs).must_be("up to 8 pairs [epoch, end], both rising", are_known_epochs),
          optional("topic_id", &KnownLog::topic_id), optional("at_most", &KnownLog::at_most)};
template <>
inline constexpr auto kFields<FetchRequest> = Table{optional("isolation", &FetchRequest::isolation),
                                                    optional("as_stored", &FetchRequest::as_stored),
                                                    required("topic", &FetchRequest::topic),
                                                    required("partition", &FetchRequest::partition),
                                                    required("offset", &FetchRequest::offset),
                                                    always("max_bytes", &FetchRequest::max_bytes),
                                                    always("max_wait_ms", &FetchRequest::max_wait_ms),
                                                    always("plain", &FetchRequest::plain),
                                                    optional("any_replica", &FetchRequest::any_replica),
                                                    optional("filter", &FetchRequest::filter),
                                                    optional("permitted", &FetchRequest::permitted),
                                                    optional("known", &FetchRequest::known)};

template <>
inline constexpr auto kColumns<PlainRecord> = Table{&PlainRecord::offset, &PlainRecord::timestamp_ms, &PlainRecord::key,
                                                    &PlainRecord::value, &PlainRecord::headers};

template <>
inline constexpr auto kFields<FetchResponse> = Table{optional("tombstone_horizon", &FetchResponse::tombstone_horizon),
                                                     optional("stable_end", &FetchResponse::stable_end),
                                                     optional("next_offset", &FetchResponse::next_offset),
                                                     optional("epochs", &FetchResponse::epochs),
                                                     always("start", &FetchResponse::start),
                                                     always("end", &FetchResponse::end),
                                                     always("high_watermark", &FetchResponse::high_watermark),
                                                     always("topic_id", &FetchResponse::topic_id),
                                                     always("records", &FetchResponse::records)};

inline void write_place(MsgpackWriter& writer, const ListOffsetsRequest& request) {
    if (request.at == ListOffsetsRequest::At::time) return writer.uint(request.timestamp_ms);
    writer.str(request.at == ListOffsetsRequest::At::start ? "start" : "end");
}
inline bool read_place(FieldReader& reader, ListOffsetsRequest& request) {
    request.at = ListOffsetsRequest::At::time;
    const bool is_word = reader.peek() == MsgpackReader::Type::str;
    if (!is_word && reader.read_value("at", request.timestamp_ms)) return true;
    std::string_view place;
    if (!is_word || !reader.read_value("at", place) || (place != "start" && place != "end"))
        return reader.fail("at", R"(must be "start", "end" or a Unix time in milliseconds)");
    request.at = place == "start" ? ListOffsetsRequest::At::start : ListOffsetsRequest::At::end;
    return true;
}

template <>
inline constexpr auto kFields<ListOffsetsRequest> =
    Table{optional("isolation", &ListOffsetsRequest::isolation),
          required("topic", &ListOffsetsRequest::topic),
          required("partition", &ListOffsetsRequest::partition),
          ComputedField<ListOffsetsRequest>{"at", write_place, read_place},
          optional("any_replica", &ListOffsetsRequest::any_replica),
          optional("waited_ms", &ListOffsetsRequest::waited_ms)};

template <>
inline constexpr auto kFields<ListOffsetsResponse> =
    Table{always("offset", &ListOffsetsResponse::offset), optional("last_epoch", &ListOffsetsResponse::last_epoch)};

template <>
inline constexpr auto kFields<PurgeRequest> =
    Table{required("topic", &PurgeRequest::topic), required("partition", &PurgeRequest::partition),
          optional("before", &PurgeRequest::before)};

template <>
inline constexpr auto kFields<SkipOffsetsRequest> =
    Table{required("topic", &SkipOffsetsRequest::topic), required("partition", &SkipOffsetsRequest::partition),
          required("from", &SkipOffsetsRequest::from), required("to", &SkipOffsetsRequest::to)};

template <>
inline constexpr auto kFields<ProducePart> =
    Table{required("topic", &ProducePart::topic), required("partition", &ProducePart::partition),
          required("size", &ProducePart::size)};

template <>
inline constexpr auto kFields<ProduceManyRequest> =
    Table{required("partitions", &ProduceManyRequest::partitions), optional("acks", &ProduceManyRequest::acks),
          optional("direct_label", &ProduceManyRequest::direct_label)};

template <>
inline constexpr auto kFields<ProducedPart> =
    Table{optional("error", &ProducedPart::error),         optional("message", &ProducedPart::message),
          required("offset", &ProducedPart::offset),       required("copies", &ProducedPart::copies),
          optional("duplicate", &ProducedPart::duplicate), optional("append_time_ms", &ProducedPart::append_time_ms)};

template <>
inline constexpr auto kFields<ProduceManyResponse> = Table{required("partitions", &ProduceManyResponse::partitions)};

template <>
inline constexpr auto kFields<FetchPart> =
    Table{required("topic", &FetchPart::topic), required("partition", &FetchPart::partition),
          required("offset", &FetchPart::offset), optional("max_bytes", &FetchPart::max_bytes),
          optional("until", &FetchPart::until)};

template <>
inline constexpr auto kFields<FetchManyRequest> = Table{required("partitions", &FetchManyRequest::partitions),
                                                        optional("max_bytes", &FetchManyRequest::max_bytes),
                                                        optional("max_wait_ms", &FetchManyRequest::max_wait_ms),
                                                        optional("isolation", &FetchManyRequest::isolation),
                                                        optional("any_replica", &FetchManyRequest::any_replica),
                                                        optional("as_stored", &FetchManyRequest::as_stored),
                                                        optional("cut", &FetchManyRequest::cut),
                                                        optional("skip_mesh", &FetchManyRequest::skip_mesh),
                                                        optional("direct_label", &FetchManyRequest::direct_label),
                                                        optional("filter", &FetchManyRequest::filter),
                                                        optional("permitted", &FetchManyRequest::permitted)};

template <>
inline constexpr auto kFields<FetchedPart> = Table{optional("error", &FetchedPart::error),
                                                   optional("message", &FetchedPart::message),
                                                   optional("next_offset", &FetchedPart::next_offset),
                                                   required("start", &FetchedPart::start),
                                                   required("end", &FetchedPart::end),
                                                   required("high_watermark", &FetchedPart::high_watermark),
                                                   required("stable_end", &FetchedPart::stable_end),
                                                   required("topic_id", &FetchedPart::topic_id),
                                                   required("size", &FetchedPart::size),
                                                   optional("permitted", &FetchedPart::permitted)};

template <>
inline constexpr auto kFields<FetchManyResponse> = Table{required("partitions", &FetchManyResponse::partitions)};

template <>
inline constexpr auto kFields<CompactRequest> =
    Table{required("topic", &CompactRequest::topic), required("partition", &CompactRequest::partition),
          optional("up_to", &CompactRequest::up_to)};

template <>
inline constexpr auto kFields<CompactResponse> =
    Table{required("up_to", &CompactResponse::up_to),           required("done", &CompactResponse::done),
          required("bytes_read", &CompactResponse::bytes_read), required("bytes_total", &CompactResponse::bytes_total),
          required("bytes", &CompactResponse::bytes),           optional("reason", &CompactResponse::reason)};

}  // namespace sedge::codec
