// Links between meshes: their definitions, their status, and the requests that manage them (protocol version 2,
// protocol/links.md). The requests and responses are alternatives of RequestBody and ResponseBody.
//
// A link belongs to the mesh that opens the connection. No type here but CreateLinkRequest holds a readable secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/link_remote.h"
#include "schema/origin_history.h"
#include "schema/status.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxLinks = 64;               // of one mesh
inline constexpr std::size_t kMaxLinkNameBytes = 64;       // [a-zA-Z0-9._-]+
inline constexpr std::size_t kMaxLinkRemotes = 8;          // addresses of one link
inline constexpr std::size_t kMaxLinkPatterns = 64;        // of one link, pushed and pulled together
inline constexpr std::size_t kMaxLinkPartitions = 10'000;  // that one link copies, in both directions together
inline constexpr std::size_t kMaxLinkMessageBytes = 512;   // a longer LinkStall::message is cut
inline constexpr std::uint64_t kMinLinkRate = 100;         // bytes per second
inline constexpr std::uint32_t kMaxLinkPriority = 1'000;
inline constexpr std::uint64_t kMinLinkKeepAliveMs = 1'000, kMaxLinkKeepAliveMs = 43'200'000;
inline constexpr std::uint64_t kMinLinkEveryMs = 100, kMaxLinkEveryMs = 86'400'000;
inline constexpr std::size_t kMaxLinkStarts = 1'000;  // in each list of a LinkMemory
inline constexpr std::size_t kMaxKeyPrefixBytes = 128;
}  // namespace limits

// The priority of the source topics that a name or a pattern matches.
struct TopicPriority {
    std::string pattern;
    std::uint32_t priority = 0;
    bool operator==(const TopicPriority&) const = default;
};

struct DeletedLog {
    Offset start{}, end{};
    bool is_final = false;  // its leader has told the end after the deletion
    bool operator==(const DeletedLog&) const = default;
};

// A source topic that is deleted, or about to be. The mesh notes it before the deletion, each leader adds its ends,
// and the link then counts what the receiver lacks.
struct DeletedSource {
    TopicId id{};
    std::string topic{};  // empty: the sum of those that have found no space
    bool is_pull = false;
    std::vector<DeletedLog> logs{};         // by partition, until the link has counted
    std::optional<std::uint64_t> unsent{};  // the link's count. A note with 0 removes the entry.
    std::uint64_t noted_ms = 0;             // wall clock, set by the mesh
    bool operator==(const DeletedSource&) const = default;
};

// What the mesh remembers of a link beside its owner's choices. It outlives a replacement.
struct LinkMemory {
    std::string mesh_id{};        // of the mesh when the link was created; empty if an earlier release did that
    std::string session_mesh{};   // stands for `mesh_id` in the MQTT client id, if the mesh was restored
    std::string subscribed_as{};  // the client id for which a broker has begun to queue messages
    // With `from_end`: what each source partition had at the link's start, up to its leader's epoch. An empty partition
    // is left out. Responses have neither list.
    std::optional<std::vector<CopiedRange>> push_starts{}, pull_starts{};
    std::string far_id{};                  // of the far side, if another link may lead there too
    std::vector<DeletedSource> deleted{};  // oldest first. Responses do not have it.
    std::uint64_t resumes = 0;             // rises when a link that is not paused is resumed. Responses do not have it.
    bool operator==(const LinkMemory&) const = default;
};

struct LinkDefinition {
    std::string name;
    // The far side's addresses, see RemoteAddress. Only these are dialled, and the brokers that a Kafka cluster names.
    std::vector<std::string> remotes{};
    // Names of topics, or patterns with '*' (topic_pattern.h): of this mesh for `push`, of the far side for `pull`.
    // An MQTT broker is pulled by topic filters.
    std::vector<std::string> push{};
    std::vector<std::string> pull{};
    std::string as{};            // the template for a topic's name at the receiver; see link_target_topic()
    std::uint64_t rate = 0;      // bytes per second on the wire, in each direction; 0: no limit
    std::uint32_t priority = 0;  // a topic waits while one of a higher priority, on any link, has records to copy
    std::vector<TopicPriority> topic_priorities{};  // exceptions from `priority`; see link_priority()
    bool keep_until_sent = false;      // retention spares the records of pushed topics that the far side lacks
    std::string compression = "zstd";  // "zstd", "lz4" or "none"
    bool paused = false;
    // Both are Z85, and both are empty if the far mesh has no keys.
    std::string remote_mesh_key{};
    std::string public_key{};  // of the link's identity, a user of the far mesh
    // The mesh draws it when the link is created or replaced, and ignores it in a request. While the id stays, only
    // `rate`, `priority`, `paused` and `memory` change.
    std::uint64_t id = 0;
    std::uint64_t created_ms = 0;  // wall clock, set by the mesh; a replacement keeps it
    // A partition that the receiver has nothing of is copied from its start. With one of these it is copied from where
    // it ended when the link was created, or from its first record with this timestamp or a later one.
    bool from_end = false;
    std::uint64_t from_ms = 0;
    // Only records whose key matches one of these are copied, if there are any; see RecordFilter.
    std::vector<std::string> keys{};
    RemoteOptions remote{};
    std::uint64_t keep_alive_ms = 0;  // how often an idle link tests its line; 0: the default
    LinkMemory memory{};              // set by the mesh
    std::uint64_t every_ms = 0;       // records are gathered for so long; 0: they go at once
    // Ends with '/'. It is added to pushed keys, and required of pulled keys and taken off them. `keys` do not have it.
    std::string key_prefix{};
    std::string pull_as{};  // takes the place of `as` for pulled topics, unless it is empty

    bool operator==(const LinkDefinition&) const = default;
};

inline RemoteKind remote_kind_of(const LinkDefinition& link) {
    return link.remotes.empty() ? RemoteKind::sedge : split_remote(link.remotes.front()).kind;
}
// A node of release 0.4 would ignore these fields.
inline bool needs_feature_level_5(const LinkDefinition& link) {
    return !link.key_prefix.empty() || !link.pull_as.empty();
}
// True if create_link is sent as "create_extended_link".
inline bool is_extended(const LinkDefinition& link) {
    return link.keep_alive_ms != 0 || link.every_ms != 0 || !link.keys.empty() || link.remote != RemoteOptions{} ||
           remote_kind_of(link) != RemoteKind::sedge;
}

// invalid_config that names the field and says what would be right.
Status check_link(const LinkDefinition& link);
Status check_link_name(std::string_view name);
// The name at the receiver of the topic `source`: `link.as` with "{topic}", "{link}" and "{mesh}" (the source's mesh
// id) replaced, or `source` if there is no template. The result may be too long for a topic, so the caller checks it.
std::string link_target_topic(const LinkDefinition& link, std::string_view source, std::string_view source_mesh_id,
                              bool is_pull = false);
// The filters for the keys as the source has them. Empty: all.
std::vector<std::string> link_source_keys(const LinkDefinition& link, bool is_pull);
inline bool copies_same_keys(const LinkDefinition& one, const LinkDefinition& other) {
    return one.keys == other.keys && one.key_prefix == other.key_prefix;
}
// The priority of the first of `topic_priorities` that matches, or else the link's.
std::uint32_t link_priority(const LinkDefinition& link, std::string_view source);
// True if a name or a pattern of `patterns` matches `topic`.
bool link_matches(const std::vector<std::string>& patterns, std::string_view topic);

enum class LinkState : std::uint8_t {
    connecting,   // since it was started, the link has neither learned the far side's cursors nor failed
    catching_up,  // there are records to copy
    caught_up,
    stalled,  // at least one topic cannot be copied; the others go on
    paused,
};
std::string_view to_string(LinkState state);

// Why a link, or one of its topics, does not move.
struct LinkStall {
    // One word for programs: "unreachable", "not_authorized", "own_mesh", "partitions_differ", "remote_too_old",
    // "secret_unreadable", or the name of the error that a mesh has responded with.
    std::string reason;
    std::string message{};       // for a person: the cause, and what would help
    std::uint64_t since_ms = 0;  // wall clock
    bool operator==(const LinkStall&) const = default;
};

// Records that the source dropped before they were copied.
struct LinkGaps {
    std::uint64_t records = 0;  // offsets, strictly
    std::uint64_t last_ms = 0;  // wall clock, when the newest gap was found
    bool operator==(const LinkGaps&) const = default;
};

struct LinkPartitionStatus {
    PartitionIndex partition{};
    // The receiver has durably acknowledged all that the link has to copy below this offset of the source.
    Offset sent{};
    Offset end{};  // the source's last stable offset, as last seen
    bool operator==(const LinkPartitionStatus&) const = default;
};

struct LinkTopicStatus {
    std::string topic;     // at the source
    std::string target{};  // at the receiver
    bool is_pull = false;
    TopicId topic_id{};  // of the source
    std::uint64_t lag_records = 0;
    std::uint64_t lag_bytes = 0;  // an estimate, as stored at the source
    LinkGaps gaps{};
    std::optional<LinkStall> stall{};
    std::vector<LinkPartitionStatus> partitions{};  // `keep_until_sent` holds all of a partition that is missing here
    bool operator==(const LinkTopicStatus&) const = default;
};

// The runner fills all of it. Its counters start at 0 when a node begins to run the link.
struct LinkStatus {
    std::uint64_t id = 0;  // LinkDefinition::id
    LinkState state = LinkState::connecting;
    std::optional<LinkStall> stall{};   // in the state `stalled`: of the connection, or else of the first stalled topic
    std::string remote_mesh{};          // the far mesh's id; empty until it has responded
    std::uint64_t last_contact_ms = 0;  // wall clock, of the far side's last response; 0: none yet
    std::uint64_t lag_records = 0;      // over all topics; a pushed topic's lag also grows while the far side is away
    std::uint64_t lag_bytes = 0;
    std::uint64_t rate = 0;                      // bytes per second on the wire, over the last seconds
    std::optional<std::uint64_t> catch_up_ms{};  // absent: unknown, or the lag does not shrink
    std::uint64_t copied_records = 0;
    std::uint64_t copied_bytes = 0;  // on the wire
    LinkGaps gaps{};
    std::vector<LinkTopicStatus> topics{};
    std::string delivery{};          // for a person: what a link to another system promises; empty until that is known
    std::uint64_t dead_letters = 0;  // records that went to the dead-letter topic
    std::string divergence{};        // for a person: how the last values of the two sides differ; empty if they do not
    // Of `gaps`, the records of deleted topics that the receiver may have after all.
    std::uint64_t doubted_records = 0;
    std::optional<std::uint64_t> next_round_in_ms{};  // while a link with `every_ms` waits for it
    // In both directions, with handshakes and TCP/IP's headers; and what 30 days would come to at the recent rate.
    std::uint64_t wire_bytes = 0, monthly_wire_bytes = 0;
    bool operator==(const LinkStatus&) const = default;
};

// "create_link". Repeating it changes nothing; another definition under a name that is in use gets link_exists.
struct CreateLinkRequest {
    LinkDefinition link;
    std::string_view secret_key{};  // Z85; the other half of link.public_key
    bool replace = false;           // replaces a link of this name in one step, so that no hold on retention lapses
    LinkCredentials credentials{};  // with an invitation the mesh makes the link's identity
    // These two need feature level 5.
    bool keeps_secrets = false;  // the link that it replaces provides the key and the credentials that are not given
    bool check_only = false;     // the response is as usual, but nothing is stored
};

// "alter_link": changes what is given.
struct AlterLinkRequest {
    std::string_view link;
    std::optional<bool> paused{};
    std::optional<std::uint64_t> rate{};
    std::optional<std::uint32_t> priority{};
};

// "delete_link"
struct DeleteLinkRequest {
    std::string_view link;
};

// "note_link": adds to the memory of the link with this id what it lacks. With the id 0, a restore leaves
// `session_mesh` to the next link of this name.
struct NoteLinkRequest {
    std::string_view link;
    std::uint64_t id = 0;
    LinkMemory memory{};
};

// A link as a backup holds it. Unlike other responses, `link.memory` has the starts.
struct SealedLink {
    LinkDefinition link;
    Buffer secrets{};           // its key and credentials as the mesh stores them, sealed under the mesh secret
    bool lacks_secret = false;  // it needs a key or credentials that `secrets` does not have
    bool operator==(const SealedLink&) const = default;
};

// "restore_link": adds the link, paused, unless the mesh has one of its name. The response has a warning if the node
// cannot open its secrets.
struct RestoreLinkRequest {
    SealedLink sealed;
};

// To these five: the link as it is now, or as it was before its deletion.
struct LinkResponse {
    LinkDefinition link;
    bool changed = true;    // false: it was like this before the request
    std::string warning{};  // the link is stored, but its owner should know this
};

// "list_links": all links without LinkStatus::topics, or the one that is named, with them.
struct ListLinksRequest {
    std::string_view link{};
};

// "export_links"
struct ExportLinksRequest {};

struct ExportLinksResponse {
    std::vector<SealedLink> links;  // by name
};

struct LinkInfo {
    LinkDefinition link;
    std::string node{};  // the name of the node that runs the link
    LinkStatus status{};
};

inline std::string link_delivery(const LinkInfo& info) {
    return remote_kind_of(info.link) == RemoteKind::sedge ? "exactly once" : info.status.delivery;
}

struct ListLinksResponse {
    std::vector<LinkInfo> links;  // by name
};

}  // namespace sedge
