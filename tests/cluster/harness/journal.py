"""What a node has on its disk, read without the node. The layout is told in node/io/storage/segment/segment_format.h."""

import mmap
import struct

PAGE = 4096
BEHIND_PAGE_HEADER = 16
HEADER = 64
BATCH, LOG_MADE, TRUNCATED = 1, 7, 8


def stored_log(node, topic_id, partition=0):
    """The batches of one partition by their first offset, as the entries of the journal leave them."""
    folder = node.data / "journal"
    log = {}
    for line in (folder / "manifest").read_text().splitlines():
        words = line.split()
        if words[:1] == ["segment"]:
            _replay(folder / f"{int(words[1], 16):016x}.seg", int(words[2], 16), topic_id, partition, log)
    return log


def _replay(path, nonce, topic_id, partition, log):
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as bytes_:
        for at, end in _values(bytes_, nonce):
            while at < end:
                kind, entry_partition, entry_topic, base, size = struct.unpack_from("<B3xI16sQQ", bytes_, at + 8)
                if (entry_topic, entry_partition) == (topic_id, partition):
                    if kind == LOG_MADE:
                        log.clear()
                    if kind == TRUNCATED:
                        for cut in [each for each in log if each >= base]:
                            del log[cut]
                    if kind == BATCH:
                        log[base] = bytes_[at + HEADER:at + HEADER + size]
                at += HEADER + (size + 7) // 8 * 8


def _values(bytes_, nonce):
    """Where the entries of each value begin and end, in the order of their writing."""
    found = {}
    for at in range(2 * PAGE + BEHIND_PAGE_HEADER, len(bytes_), PAGE):
        if bytes_[at:at + 4] == b"SGV1":
            its_nonce, sequence, size = struct.unpack_from("<QQQ", bytes_, at + 8)
            if its_nonce == nonce:
                found[sequence] = (at + HEADER, at + size)
    return [found[sequence] for sequence in sorted(found)]
