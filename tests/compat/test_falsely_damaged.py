"""Release 0.1 marks the segments of a later release as damaged, without harming them. Only real damage counts."""

from collections.abc import Callable
from pathlib import Path

import pytest

from harness import Node, Sedge
from harness.batch import crc32c


def mark_as_damaged(manifest: Path, segment: Path) -> None:
    text, line = manifest.read_text(), f"segment {int(segment.stem, 16):x} "
    lines = text[: text.rindex("crc ")].splitlines(keepends=True)
    marked = "".join(each.replace(" sealed ", " damaged ") if each.startswith(line) else each for each in lines)
    assert " damaged " in marked
    manifest.write_text(f"{marked}crc {crc32c(marked.encode()):08x}\n")


@pytest.mark.parametrize("kill", [False, True])
@pytest.mark.parametrize("is_damaged", [False, True])
def test_a_marked_segment_is_checked_again(new_node: Callable[..., Node], kill: bool, is_damaged: bool) -> None:
    node = new_node(options=["--segment-bytes", "8MB"]).start()
    sedge, manifest = Sedge(node), node.data / "journal/manifest"
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"written before\n")
    if kill:
        node.kill()
    else:
        assert node.stop() == 0
    (segment,) = node.data.glob("journal/*.seg")
    Sedge(node.start()).run("produce", "t", stdin=b"written after\n")
    assert node.stop() == 0
    mark_as_damaged(manifest, segment)
    if is_damaged:
        segment.write_bytes(segment.read_bytes().replace(b"written before", bytes(14)))

    for _ in range(2):
        sedge = Sedge(node.start())
        assert ("damaged_segment" in {each["kind"] for each in sedge.health()["problems"]}) == is_damaged
        assert is_damaged or sedge.lines("consume", "t", "-o", "beginning", "-e") == ["written before", "written after"]
        assert node.stop() == 0
    assert (" damaged " in manifest.read_text()) == is_damaged
