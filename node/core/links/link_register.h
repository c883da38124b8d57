// The register that stores all links of a mesh (docs/design/storage.md).
//
// One register for all makes the limits exact, and lets a deleted link leave no tombstone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/links.h"
#include "schema/z85.h"

namespace sedge::node {

inline constexpr std::string_view kLinksKey = "links";

// One copy of a link's secret key.
struct SealedSecret {
    static constexpr std::size_t kMaxBytes = 96;

    std::optional<CurveKey> mesh_key{};  // names the mesh secret that seals `bytes`; absent: they are the key itself
    Buffer bytes{};                      // empty: the link comes from a backup that lacks its secret
    bool operator==(const SealedSecret&) const = default;
};

struct StoredLink {
    static constexpr std::size_t kMaxSecrets = 3;  // unsealed, under the previous and under the current mesh secret

    LinkDefinition definition;
    std::vector<SealedSecret> secrets{};  // oldest mesh secret first; empty without an identity or credentials
    Buffer credentials{};                 // see SecretSealer::lock(); empty if there are none
    bool awaits_resume = false;           // a restore has paused it. Feature level 5
    bool operator==(const StoredLink&) const = default;
};

// A filter that a link has pulled from an MQTT broker before it was replaced or deleted. The broker may still have it.
struct DroppedFilter {
    std::uint32_t session = 0;  // see session_mark()
    std::string filter{};
    bool operator==(const DroppedFilter&) const = default;
};

// The definition as responses have it.
LinkDefinition shown_link(LinkDefinition link);

// Links with the same mark have the same session at their broker.
std::uint32_t session_mark(const LinkDefinition& link);

// The default value stands for a register that was never written.
struct LinkRegister {
    static constexpr std::size_t kMaxChanges = 16;
    static constexpr std::size_t kMaxDroppedFilters = 2 * limits::kMaxLinkPatterns;
    // For new definitions. The rest of a register's size is kept for the copies that a key rotation adds.
    static constexpr std::size_t kMaxBytes = 40U << 10U;

    std::uint64_t revision = 0;            // counts the writes
    std::vector<std::uint64_t> changes{};  // the random ids of the newest writes, so that a proposer knows its own
    std::vector<StoredLink> links{};       // by name
    std::vector<DroppedFilter> dropped{};  // oldest first; they give way to new definitions
    std::map<std::string, LinkMemory> inherited{};  // what a restore has left to the links of these names

    const StoredLink* find(std::string_view name) const;
    std::vector<std::string> dropped_filters_of(const LinkDefinition& link) const;
    // Adds the link, or replaces the one of its name.
    void set(StoredLink link);
    void erase(std::string_view name);
    // Deleted sources give way first. False if the definitions alone exceed kMaxBytes.
    bool make_fit();
    void count_change(std::uint64_t change_id);

    bool operator==(const LinkRegister&) const = default;
};

// `secrets` and `credentials`, for a backup. No bytes stand for a link without them.
Buffer encode_link_secrets(const StoredLink& link);
bool decode_link_secrets(ByteView bytes, StoredLink& link);

Buffer encode_link_register(const LinkRegister& value);
// No bytes at all give the default value, and malformed ones nullopt. Elements that a later version appends are
// skipped.
std::optional<LinkRegister> decode_link_register(ByteView bytes);

}  // namespace sedge::node
