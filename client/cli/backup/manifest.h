// What a backup holds, as values and as the bytes of its manifest (docs/design/backup.md, "Format").
//
// The manifest names no files. Their names follow from numbers, so no manifest can point outside its directory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "schema/access.h"
#include "schema/ids.h"
#include "schema/invitations.h"
#include "schema/links.h"
#include "schema/revocations.h"
#include "schema/sites.h"
#include "schema/topics/topic_ancestors.h"
#include "schema/user_id.h"
#include "schema/zmq_entries.h"

namespace sedge::cli::backup {

// The newest. A manifest has format 1 unless it needs more.
inline constexpr std::uint64_t kFormatVersion = 4;
inline constexpr std::uint64_t kMaxManifestBytes = 256U << 20U;
// The highest offset that a mesh can skip to.
inline constexpr Offset kMaxOffset{1ULL << 52U};

// Whole batches of one partition, as the mesh sent them. Bytes beyond `bytes` are left from an interrupted run.
struct RecordFile {
    std::uint64_t bytes = 0;
    std::uint32_t crc = 0;
    Offset end{};  // of its last batch
    bool operator==(const RecordFile&) const = default;
};

// The records in [from, to) are missing. Offsets that merely hold no record are covered by batches instead.
struct Gap {
    Offset from;
    Offset to;
    bool operator==(const Gap&) const = default;
};

// The batches of the files and the gaps together cover [start, end) without overlap.
struct PartitionCopy {
    Offset start{};
    Offset end{};
    std::vector<RecordFile> files{};
    std::vector<Gap> gaps{};
    // Of the mesh's batch that ends at files.back().end. If it changes, the log was truncated.
    Epoch last_epoch{};
    std::uint32_t last_crc = 0;
    std::map<std::string, Offset> groups{};               // committed offsets, at most `end`
    std::map<std::string, std::string> group_metadata{};  // of those that have any
    std::uint64_t holes = 0;                              // offsets in the batches that hold no record
    bool has_version_2_batches = false;
    Offset tombstone_horizon{};  // the mesh's, at the last fetch; see FetchResponse
    PastEpochs past_epochs{};    // before last_epoch
    bool operator==(const PartitionCopy&) const = default;

    std::uint64_t records() const;
    std::uint64_t bytes() const;
    // Null if the offset is in no gap.
    const Gap* gap_at(Offset offset) const;
    // Moves the end to `to` without records. Before the first record, the start moves too.
    void skip_to(Offset to);
};

enum class CopyState : std::uint8_t {
    current,
    deleted,   // the mesh no longer has a topic of this name
    replaced,  // the copy could not be continued, and a later one has the name
};
std::string_view to_string(CopyState state);

// One topic's history. A backup never overwrites records: if the mesh contradicts them, it begins another copy.
struct TopicCopy {
    std::string name;
    TopicId id{};
    std::uint32_t replicas = 1;
    TopicConfig config{};
    CopyState state = CopyState::current;
    std::uint64_t finished_ms = 0;  // the start of the last run that copied all partitions; 0: none has
    std::vector<PartitionCopy> partitions{};
    std::string restored_from{};  // see topic_ancestors.h
    bool operator==(const TopicCopy&) const = default;

    std::uint64_t records() const;
    std::uint64_t bytes() const;
};

using UserIds = std::map<std::string, UserId>;  // of all users, by name

struct Manifest {
    std::string mesh_id;
    std::vector<TopicCopy> copies{};  // only grows; people and file names count them from 1
    std::vector<UserInfo> users{};
    std::vector<Revocation> revocations{};                          // of client certificates
    std::vector<std::pair<std::string, std::string>> mqtt_rules{};  // filters and topics
    std::vector<InvitationInfo> invitations{};
    std::map<std::string, LinkMemory> link_sessions{};  // of the links that pull from MQTT brokers, by name
    std::vector<ZmqDefinition> zmq_entries{};
    std::vector<SiteExpectation> site_expectations{};
    std::optional<UserIds> user_ids{};               // of `users`
    std::optional<UserIds> latest_user_ids{};        // of the mesh, at some time after the MQTT sessions were copied
    bool has_all_topics = false;                     // of the run that has last copied the retained MQTT messages
    std::optional<std::vector<SealedLink>> links{};  // absent: no run has read them
    bool operator==(const Manifest&) const = default;
};

// One partition of one copy, both by index.
struct PartitionPlace {
    std::size_t copy = 0;
    PartitionIndex partition{};
};

Buffer encode_manifest(const Manifest& manifest);
// Checks the checksum and the invariants above. The message of a failure completes "the manifest ...".
Result<Manifest> decode_manifest(ByteView bytes);

}  // namespace sedge::cli::backup
