#include "node/core/consensus/survey_messages.h"

#include <utility>

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kSurveyPageFields = 3;

}  // namespace

void encode_survey_page(const SurveyPage& page, Buffer& out) {
    Buffer values;
    encode_vote_page(page.values, values);
    MsgpackWriter writer(out);
    writer.array(kSurveyPageFields);
    writer.uint(page.voter.value);
    writer.boolean(page.is_forcing);
    writer.bin(values);
}

std::optional<SurveyPage> decode_survey_page(ByteView bytes) {
    MsgpackReader reader(bytes);
    AcceptorId voter;
    if (reader.array() != kSurveyPageFields || !reader.read_uint(voter.value)) return std::nullopt;
    const auto is_forcing = reader.boolean();
    const auto value_bytes = reader.bin();
    if (!is_forcing || !value_bytes || !reader.at_end()) return std::nullopt;
    auto values = decode_vote_page(*value_bytes);
    if (!values) return std::nullopt;
    return SurveyPage{voter, *is_forcing, std::move(*values)};
}

}  // namespace sedge::node
