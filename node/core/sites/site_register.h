// The registers in which a hub keeps its sites and expectations, spread by a hash of the name or pattern. They need
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/sites.h"
#include "schema/status.h"

namespace sedge::node {

inline constexpr std::size_t kSiteShards = 128;
// So many sites and as many expectations fit a register.
inline constexpr std::size_t kMaxPerSiteShard = 75;

struct SiteShard {
    std::vector<SiteInfo> sites{};
    std::vector<SiteExpectation> expectations{};
    bool operator==(const SiteShard&) const = default;
};

std::size_t site_shard_of(std::string_view name);
std::string site_shard_key(std::size_t shard);
std::optional<std::size_t> site_shard_of_key(std::string_view key);

Buffer encode_site_shard(const SiteShard& shard);
// No bytes at all are an empty shard.
std::optional<SiteShard> decode_site_shard(ByteView bytes);

// A report as the hub keeps it: without notices, and with short texts of harmless characters.
Result<SiteReport> checked_report(SiteReport report);

}  // namespace sedge::node
