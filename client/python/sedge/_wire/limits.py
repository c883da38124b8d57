"""The protocol's limits, as in schema/limits.h."""

FRAME_BYTES = 8 << 20
BATCH_BYTES = 4 << 20
DEFAULT_BATCH_BYTES = 1 << 20
DECOMPRESSED_BYTES = 16 << 20
RECORDS_PER_BATCH = 1 << 20
RECORD_HEADERS = 64
BATCHES_IN_FLIGHT = 5
NODES = 256
GROUP_TOPICS = 64
MIN_SESSION_MS = 1_000
MAX_SESSION_MS = 3_600_000
# The protocol allows 10,000, but this many fit a request header even with the longest topic names.
OFFSETS_PER_COMMIT = 5_000
