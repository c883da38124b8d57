"""`sedge ship` stores each line once, whatever happens to the files, to its state or to the topic."""

import json
import lzma
import os
import shutil

import pytest

from harness import Mesh, Sedge, wait_until
from harness.users import add_user
from shipping import Ship, ship_through_kills


@pytest.fixture
def ship(node, tmp_path):
    with Ship(node, tmp_path) as ship:
        ship.sedge.run("topic", "create", "logs")
        yield ship


def shipped(ship, text):
    ship.log.write(text)
    return ship.once()


def refusal(ship, *more):
    done = ship.once(*more, ok=False)
    assert done.returncode in (1, 2), done.stderr
    return done.stderr.decode()


def wait_for_save(ship, change):
    before = ship.state.read_bytes()
    change()
    wait_until(lambda: ship.state.read_bytes() != before, "ship has noticed")


def test_kills_and_rotations(node, ship):
    written = ship_through_kills(node, ship, lines=40_000, kills=4, seed=1)
    assert ship.stored() == written and "lost" not in ship.errors.read_text()


def test_failovers_and_moves_of_the_partition(new_node, tmp_path):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("logs", replicas=2)
    with Ship(mesh.nodes[0], tmp_path) as ship:
        ship.sedge, written = Sedge(*mesh.nodes), []

        def write():
            written.append(b"".join(b"%d.%d\n" % (len(written), line) for line in range(20_000)))
            ship.log.write(written[-1])

        write()
        ship.once()
        ship.start()
        for replicas in ("n1,n2", "n2,n3", "n3,n1"):
            write()
            ship.sedge.run("partition", "move", "logs", 0, "--to", replicas)
            ship.sedge.run("cluster", "wait")
            leader = mesh.leader("logs")
            write()
            ship.log.rotate()
            write()
            leader.kill()
            ship.expect(b"".join(written))
            leader.start()
        assert "lost" not in ship.errors.read_text()


def test_a_file_that_comes_later_grows_without_writes_to_the_state(ship):
    ship.start()
    wait_until(ship.state.exists, "ship has started")
    assert "another `sedge ship`" in refusal(ship)
    ship.log.write(b"a\r\n\nb")
    ship.expect(b"a\r\n\n")
    state = ship.state.read_bytes()
    ship.log.write(b"c\n")
    ship.expect(b"a\r\n\nbc\n")
    assert ship.state.read_bytes() == state
    ship.process.terminate()
    assert ship.process.wait() == 0


@pytest.mark.parametrize("copy", [False, True])
@pytest.mark.parametrize("compress", [False, True])
def test_rotations_while_it_is_down_of_files_that_begin_alike(ship, copy, compress):
    header = b"column," * 60 + b"\n"
    ship.log.write(header)
    ship.start()
    ship.expect(header)
    ship.log.write(b"a\n")
    ship.expect(header + b"a\n")
    ship.kill()
    texts = [b"b\n", header + b"c\n", header + b"d\n", header + b"e\nf\ng\n"]
    for text in texts[:-1]:
        ship.log.write(text)
        ship.log.rotate(copy, compress)
    shipped(ship, texts[-1])
    assert ship.stored() == header + b"a\n" + b"".join(texts)


def test_writers_of_the_renamed_and_the_new_file_take_many_turns(ship):
    shipped(ship, b"first\n")
    ship.log.path.rename(ship.log.rotated("any-name"))
    expected = b"first\n"
    with ship.log.rotated("any-name").open("ab", buffering=0) as old:
        for turn in range(35):  # more runs than the state keeps
            old.write(b"old %d\n" % turn)
            ship.log.write(b"new %d\n" % turn)
            assert ship.once(ok=False).returncode == (5 if turn == 0 else 0)  # it cannot list files of such names
            expected += b"old %d\nnew %d\n" % (turn, turn)
    assert ship.stored() == expected


def test_the_unfinished_line_of_a_rotated_file_keeps_its_place(ship):
    assert b"3 bytes wait" in shipped(ship, b"a\ncut").stderr
    ship.log.rotate()
    shipped(ship, b"b\n")
    assert ship.stored() == b"a\ncut\nb\n"


def test_lines_between_the_copy_and_the_truncation_and_a_hole_after_it(ship):
    shipped(ship, b"a\n")
    shutil.copy(ship.log.path, ship.log.rotated(1))
    shipped(ship, b"b\n")
    ship.log.path.write_bytes(bytes(4))
    shipped(ship, b"c\n")
    assert ship.stored() == b"a\nb\nc\n"


@pytest.mark.parametrize("is_killed", [False, True])
def test_a_file_deleted_in_an_outage_is_shipped_or_reported(node, ship, is_killed):
    ship.once()
    node.kill()
    ship.start()
    wait_for_save(ship, lambda: ship.log.write(b"early\n"))
    wait_for_save(ship, ship.log.path.unlink)
    wait_for_save(ship, lambda: ship.log.write(b"late\n"))
    if not is_killed:
        node.start()
        ship.expect(b"early\nlate\n")
        return
    ship.kill()
    node.start()
    done = ship.once("--json", ok=False)
    assert done.returncode == 5 and json.loads(done.stdout.splitlines()[0])["bytes"] == 6
    wait_until(lambda: ship.sedge.advice("copy_gap"), "health shows the loss")
    ship.once()
    assert ship.stored() == b"late\n"


def test_a_rotation_with_xz_is_named(ship):
    shipped(ship, b"a\n")
    ship.log.write(b"b\n")
    ship.log.rotated("1.xz").write_bytes(lzma.compress(ship.log.path.read_bytes()))
    ship.log.path.write_bytes(b"c\n")
    done = ship.once(ok=False)
    assert done.returncode == 5 and b"app.log.1.xz" in done.stderr and ship.stored() == b"a\nc\n"


def test_other_text_in_the_same_inode(ship):
    shipped(ship, b"a\n")
    ship.log.path.write_bytes(b"longer\n")
    assert b"may have left the disk" in ship.once(ok=False).stderr
    assert ship.stored() == b"a\nlonger\n"


@pytest.mark.parametrize("name", ["app.log.{}.old", "app.log.2025-03-0{}.bak", "kept{}"])
def test_rotations_under_other_names_are_shipped_or_reported(ship, name):
    shipped(ship, b"0\n")
    for number in (1, 2):
        ship.log.path.rename(ship.log.path.with_name(name.format(number)))
        ship.log.write(b"%d\n" % number)
    expected = (5, b"0\n2\n") if name == "kept{}" else (0, b"0\n1\n2\n")
    assert (ship.once(ok=False).returncode, ship.stored()) == expected


@pytest.mark.parametrize("is_lost", [False, True])
def test_rotations_of_a_file_that_it_has_only_seen_empty(ship, is_lost):
    shipped(ship, b"")
    for line in (b"a\n", b"b\n"):
        ship.log.write(line)
        ship.log.rotate()
    if is_lost:
        ship.log.rotated(2).unlink()
    assert (ship.once(ok=False).returncode, ship.stored()) == ((5, b"b\n") if is_lost else (0, b"a\nb\n"))
    if is_lost:
        assert "`sedge ship`" in wait_until(lambda: ship.sedge.advice("copy_gap"), "health shows the doubt")


def test_a_copy_beside_the_log_is_never_shipped(ship):
    shipped(ship, b"a\n")
    shutil.copy(ship.log.path, ship.log.rotated("old"))
    ship.once()
    shipped(ship, b"b\n")
    ship.log.rotate()
    shipped(ship, b"c\n")
    ship.log.rotated(1).unlink()
    shipped(ship, b"d\n")
    assert ship.stored() == b"a\nb\nc\nd\n"


def test_renamed_files_with_the_same_text(ship):
    shipped(ship, b"ok\n")
    for day in (1, 2, 3):
        os.utime(ship.log.path, (0, day * 86_400))
        ship.log.rotate()
        ship.log.write(b"ok\n")
    ship.once()
    assert ship.stored() == b"ok\n" * 4


def test_a_linked_directory_leads_to_the_same_file(ship, tmp_path):
    assert b"-D '\\r'" in shipped(ship, b"a\rb").stderr
    shipped(ship, b"\n")
    (tmp_path / "link").symlink_to(tmp_path)
    ship.once(tmp_path / "link/app.log")
    assert ship.stored() == b"a\rb\n"


def test_a_long_line_is_stored_in_pieces(ship):
    ship.sedge.run("topic", "alter", "logs", "max_batch_bytes=2KB")
    text = "a\n" * 500 + "€" * 3_000 + "\nb\n"
    assert b"in pieces" in shipped(ship, text.encode()).stderr
    records = map(json.loads, ship.sedge.lines("--json", "consume", "logs", "-e"))
    assert "".join(each["value"] + ("" if "ship.continues" in each["headers"] else "\n") for each in records) == text


def test_an_older_a_damaged_and_a_lost_state(ship):
    shipped(ship, b"a\n")
    older = ship.state.read_bytes()
    shipped(ship, b"b\n")
    ship.state.write_bytes(older)
    ship.log.rotate()
    shipped(ship, b"c\nd")
    for content, cause in (
        (older, "older copy"),
        (older[:30] + b"?" + older[31:], "damaged"),
        (older[:8] + b"\x03" + older[9:], "version 3"),
        (b"", "not a state file"),
    ):
        ship.state.write_bytes(content)
        assert cause in refusal(ship)
    ship.state.unlink()
    ship.once("--from", "end")
    shipped(ship, b"e\n")
    assert ship.stored() == b"a\nb\nc\nde\n"


def test_a_cloned_machine_skips_no_lines_and_is_noticed(ship):
    shipped(ship, b"image\n")
    image = ship.state.read_bytes()
    shipped(ship, b"one\n")
    first = ship.state.read_bytes()
    ship.state.write_bytes(image)
    ship.log.path.write_bytes(b"image\ntwo\n")
    ship.once(ok=False)
    assert ship.stored() == b"image\none\nimage\ntwo\n"
    ship.state.write_bytes(first)
    ship.log.path.write_bytes(b"image\none\n")
    assert "another machine" in refusal(ship)


def test_a_topic_that_grows_is_restored_and_is_created_anew(ship, tmp_path):
    shipped(ship, b"a\n")
    ship.sedge.run("backup", tmp_path / "backup")
    ship.sedge.run("topic", "alter", "logs", "partitions=16")
    ship.log.write(b"b\n")
    ship.log.rotate()
    shipped(ship, b"c\n")
    assert ship.stored() == b"a\nb\nc\n"
    for again in (("restore", tmp_path / "backup"), ("topic", "create", "logs")):
        ship.sedge.run("topic", "delete", "logs")
        ship.sedge.run(*again)
        ship.once()
        assert ship.stored() == b"a\nb\nc\n"


def test_a_full_disk_under_the_state(ship, new_small_disk):
    disk = new_small_disk(1)
    ship.state = disk.path / "state"
    shipped(ship, b"a\n")
    with pytest.raises(OSError):
        (disk.path / "filler").write_bytes(bytes(2 << 20))
    ship.log.rotate()
    shipped(ship, b"b\n")
    assert ship.stored() == b"a\nb\n"


def test_power_cuts_under_the_log_and_the_state(node, cut_disk):
    with Ship(node, cut_disk.path) as ship:
        ship.sedge.run("topic", "create", "logs")
        expected = b""
        for turn in range(6):
            ship.start()
            ship.log.write(b"%d\n" % turn)
            expected += b"%d\n" % turn
            ship.expect(expected)
            if turn % 3 == 2:
                ship.log.rotate()
            cut_disk.cut()
            ship.kill()
            cut_disk.restore()
        assert "lost" not in ship.errors.read_text()


def test_two_files_with_only_the_permission_to_write(new_node, keys, tmp_path):
    node = new_node(keys=keys).start()
    ship, other = Ship(node, tmp_path), tmp_path / "app-1.log"
    ship.sedge.run("topic", "create", "logs")
    ship.sedge = Sedge(node, keys=add_user([node], "box", [("write", "topic", "logs")]))
    ship.log.write(b"a\r\n")
    other.write_bytes(b"b\r\n")
    ship.once(other, "-H", "host=pi", "-D", r"\r\n")
    lines = Sedge(node).lines("consume", "logs", "-e", "-f", r"%v %k %h\n")
    assert sorted(lines) == [f"a {ship.log.path} host=pi", f"b {other} host=pi"]


def test_a_hub_with_two_routes_stores_a_line_once(node, ship, new_node):
    relay, hub = new_node("relay").start(), new_node("hub").start()
    shipped(ship, b"a\n")
    shipped(ship, b"b\n")
    for far in (hub, relay):
        Sedge(far).run("topic", "create", "logs")
        ship.sedge.run("link", "create", far.data.name, "--remote", far.address, "--push", "logs")
        assert Sedge(far).lines("consume", "logs", "-n", 2) == ["a", "b"]
    Sedge(relay).run("produce", "logs", stdin=b"end")
    Sedge(relay).run("link", "create", "hub", "--remote", hub.address, "--push", "logs")
    assert Sedge(hub).lines("consume", "logs", "-n", 3) == ["a", "b", "end"]


def test_mistakes_are_named(ship, tmp_path):
    words = (ship.log.path, "--state", ship.state)
    assert b"unknown_topic" in ship.sedge.run("ship", "lgos", *words, ok=False).stderr
    ship.once()
    assert b"belongs to topic 'logs'" in ship.sedge.run("ship", "other", *words, ok=False).stderr
    assert "rotated file of" in refusal(ship, ship.log.rotated("2.gz"))
    assert "not a regular file" in refusal(ship, tmp_path)
    for name in ("pump.txt", "fan.txt"):
        (tmp_path / name).touch()
    assert "is a pattern for the dated files of one log" in refusal(ship, tmp_path / "*.txt")
    assert "matches the rotated files" in refusal(ship, tmp_path / "app.log.*")
    (tmp_path / "link").symlink_to(tmp_path / "pump.txt")
    assert b"share a file" in ship.once(tmp_path / "link", tmp_path / "pump.txt").stderr
    assert "name only the latter" in refusal(ship, tmp_path / "*.log")
    ship.log.write("wide\n".encode("utf-16"))
    assert "UTF-16" in refusal(ship)
    ship.sedge.run("topic", "alter", "logs", "cleanup=compact")
    assert "compacted" in refusal(ship)
