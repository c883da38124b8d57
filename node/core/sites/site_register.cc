#include "node/core/sites/site_register.h"

#include <algorithm>
#include <utility>

#include "node/core/report/health_text.h"
#include "schema/batch/crc32c.h"
#include "schema/codec/site_messages.h"
#include "schema/support/quantity.h"

namespace sedge::codec {

template <>
constexpr auto kFields<node::SiteShard> =
    Table{required("sites", &node::SiteShard::sites), required("expectations", &node::SiteShard::expectations)};

}  // namespace sedge::codec

namespace sedge::node {
namespace {

constexpr std::string_view kSiteShardPrefix = "sites/";
constexpr std::size_t kMaxReportedWordBytes = 32, kMaxKeptProblems = 8;

bool is_reported_word(std::string text) {
    std::ranges::replace(text, ' ', '_');
    std::ranges::replace(text, '+', '_');
    return text.size() <= kMaxReportedWordBytes && check_user_name(text).ok();
}

}  // namespace

std::size_t site_shard_of(std::string_view name) { return crc32c(as_bytes(name)) % kSiteShards; }

std::string site_shard_key(std::size_t shard) { return std::string(kSiteShardPrefix) + std::to_string(shard); }

std::optional<std::size_t> site_shard_of_key(std::string_view key) {
    if (!key.starts_with(kSiteShardPrefix)) return std::nullopt;
    const std::uint64_t shard = parse_whole_number(key.substr(kSiteShardPrefix.size())).value_or(kSiteShards);
    return shard < kSiteShards ? std::optional(static_cast<std::size_t>(shard)) : std::nullopt;
}

Buffer encode_site_shard(const SiteShard& shard) {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    codec::write_value(writer, shard);
    return bytes;
}

std::optional<SiteShard> decode_site_shard(ByteView bytes) {
    SiteShard shard;
    MsgpackReader reader(bytes);
    return bytes.empty() || codec::read_value(reader, shard) ? std::optional(std::move(shard)) : std::nullopt;
}

Result<SiteReport> checked_report(SiteReport report) {
    if (!check_user_name(report.mesh_id).ok() || !is_reported_word(report.release) ||
        !std::ranges::all_of(report.problems, is_reported_word))
        return Status{ErrorCode::bad_request,
                      "a report needs a mesh id. Its release and each problem have 1 to 32 of the characters a-z A-Z "
                      "0-9 . _ + - @ : and space"};
    report.interval_ms = std::clamp<std::uint64_t>(report.interval_ms, 1, limits::kMaxSiteWithinMs);
    std::erase_if(report.problems, [](const std::string& kind) {
        return kind != kCertificateExpiring && (!needs_action({kind, {}, {}}) || is_loss({kind, {}, {}}));
    });
    report.problems.resize(std::min(report.problems.size(), kMaxKeptProblems));
    return report;
}

}  // namespace sedge::node
