// The environment variables of sedged and of the sedge command. Each program warns about a SEDGE_* variable that
// neither of them reads, because the two often share an environment.
#pragma once

#include <array>
#include <string_view>

namespace sedge {

inline constexpr auto kCommandVariables =
    std::to_array<std::string_view>({"SEDGE_NODES", "SEDGE_MESH_KEY", "SEDGE_IDENTITY"});

// A unit test compares this list with sedged's table of options.
inline constexpr auto kDaemonVariables = std::to_array<std::string_view>({
    "SEDGE_CONFIG",
    "SEDGE_DATA",
    "SEDGE_LISTEN",
    "SEDGE_IPC_LISTEN",
    "SEDGE_ADVERTISE",
    "SEDGE_ADVERTISE_PEER",
    "SEDGE_ADVERTISE_STREAM",
    "SEDGE_PEER_LISTEN",
    "SEDGE_STREAM_LISTEN",
    "SEDGE_HTTP_LISTEN",
    "SEDGE_HTTP",
    "SEDGE_JOIN",
    "SEDGE_NAME",
    "SEDGE_LABELS",
    "SEDGE_MESH_SECRET",
    "SEDGE_ADMIN_KEY",
    "SEDGE_ALLOW_PLAIN",
    "SEDGE_PREVIOUS_MESH_SECRET",
    "SEDGE_VOTERS",
    "SEDGE_PROBE_INTERVAL",
    "SEDGE_PROBE_TIMEOUT",
    "SEDGE_BROKEN_CONNECTION_TIMEOUT",
    "SEDGE_DIGEST_INTERVAL",
    "SEDGE_REPLICA_LAG",
    "SEDGE_REPLACE_VOTER",
    "SEDGE_LOG_LEVEL",
    "SEDGE_TRUST_CLOCK",
    "SEDGE_BUSY_POLL",
    "SEDGE_MAX_CONNECTIONS",
    "SEDGE_SEGMENT_BYTES",
    "SEDGE_CUT_OFF_BYTES",
    "SEDGE_READ_THREADS",
    "SEDGE_RECENT_BYTES",
    "SEDGE_MAX_UNSYNCED_BYTES",
    "SEDGE_MAX_REPLY_BYTES",
    "SEDGE_MAX_REPLY_BYTES_PER_CONNECTION",
    "SEDGE_MAX_WAITING_FETCHES",
    "SEDGE_MAX_WAITING_FETCHES_PER_CONNECTION",
    "SEDGE_MAX_PRODUCERS_PER_PARTITION",
    "SEDGE_PRODUCER_EXPIRY",
    "SEDGE_MAX_TRANSACTIONAL_IDS",
    "SEDGE_TRANSACTIONAL_ID_EXPIRY",
    "SEDGE_TRANSACTION_WARNING",
    "SEDGE_DEFAULT_RETENTION",
    "SEDGE_SEGMENT_MAX_AGE",
    "SEDGE_RETENTION_CHECK_INTERVAL",
    "SEDGE_ISR_WAIT",
    "SEDGE_MOVE_RATE",
    "SEDGE_SCRUB_RATE",
    "SEDGE_COMPACTION_RATE",
    "SEDGE_COMPACTION_MEMORY",
    "SEDGE_DEFAULT_REPLICAS",
    "SEDGE_REBUILD_AFTER",
    "SEDGE_GROUP_EXPIRY",
    "SEDGE_MAX_DISK",
    "SEDGE_WHEN_FULL",
    "SEDGE_HTTP_API",
    "SEDGE_HTTP_HOSTS",
    "SEDGE_HTTP_MONITORING",
    "SEDGE_TLS_CERT",
    "SEDGE_TLS_KEY",
    "SEDGE_TLS_CLIENT_CA",
});

}  // namespace sedge
