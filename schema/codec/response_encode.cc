#include <algorithm>
#include <array>
#include <cstring>

#include "schema/codec/api_table.h"

namespace sedge {
namespace {

// By the index in ResponseBody: the first version that has the response.
constexpr auto kResponseVersions = [] {
    std::array<std::uint32_t, std::variant_size_v<ResponseBody>> versions{};
    for (const codec::Api& api : codec::kApis) {
        std::uint32_t& version = versions[api.response];
        version = version == 0 ? api.since_version : std::min(version, api.since_version);
    }
    std::ranges::replace(versions, 0U, 1U);
    return versions;
}();

// A node that is asked for every record writes this answer as often as a record, so it is put together aside and appended at once.
class ProduceAnswer {
  public:
    ProduceAnswer(std::uint64_t correlation_id, const ProduceResponse& response) {
        text("\x94\x01");
        uint(correlation_id);
        text("\xA2ok");
        *at_++ = static_cast<std::byte>(0x83 + (response.count > 1 ? 1 : 0) + (response.duplicate ? 1 : 0) + (response.append_time_ms != 0 ? 1 : 0) +
                                        (response.epoch != Epoch{} ? 1 : 0));
        text("\xA9partition");
        uint(response.partition.value);
        text("\xA6offset");
        uint(response.offset.value);
        text("\xA6" "copies");
        uint(response.durable_copies);
        if (response.count > 1) {
            text("\xA5" "count");
            uint(response.count);
        }
        if (response.duplicate) text("\xA9" "duplicate\xC3");
        if (response.append_time_ms != 0) {
            text("\xAE" "append_time_ms");
            uint(response.append_time_ms);
        }
        if (response.epoch != Epoch{}) {
            text("\xA5" "epoch");
            uint(response.epoch.value);
        }
    }

    ByteView bytes() const { return {bytes_.data(), static_cast<std::size_t>(at_ - bytes_.data())}; }

  private:
    template <std::size_t kSize>
    void text(const char (&literal)[kSize]) {
        std::memcpy(at_, literal, kSize - 1);
        at_ += kSize - 1;
    }

    void uint(std::uint64_t value) {
        constexpr std::uint8_t kUint8 = 0xCC;
        const unsigned width_log2 = value <= UINT8_MAX ? 0 : value <= UINT16_MAX ? 1 : value <= UINT32_MAX ? 2 : 3;
        if (value >= 0x80) *at_++ = static_cast<std::byte>(kUint8 + width_log2);
        for (unsigned bits = 8u << width_log2; bits > 0; bits -= 8) *at_++ = static_cast<std::byte>(value >> (bits - 8) & 0xFF);
    }

    static constexpr std::size_t kMostBytes = 128;  // seven integers of 9 bytes, and 65 of text
    std::array<std::byte, kMostBytes> bytes_;
    std::byte* at_ = bytes_.data();
};

}  // namespace

void encode_response(std::uint64_t correlation_id, const ResponseBody& body, Buffer& out) {
    if (const auto* produce = std::get_if<ProduceResponse>(&body)) {
        static_assert(limits::kProtocolVersion == 1);
        const ProduceAnswer answer(correlation_id, *produce);
        out.insert(out.end(), answer.bytes().begin(), answer.bytes().end());
        return;
    }
    MsgpackWriter writer(out);
    writer.array(4);
    writer.uint(kResponseVersions[body.index()]);
    writer.uint(correlation_id);
    const auto* error = std::get_if<ErrorResponse>(&body);
    writer.str(to_string(error != nullptr ? error->status.code : ErrorCode::ok));
    std::visit([&writer](const auto& each) { codec::write_value(writer, each); }, body);
}

}  // namespace sedge
