"""`sedge ship` with logs as boxes keep them: logrotate, trims, reserved space, damage and names with dates."""

import gzip
import json
import lzma
import mmap
import os
import shutil
import subprocess

import pytest

from harness import Sedge, wait_until
from shipping import Log, Ship


@pytest.fixture
def ship(node, tmp_path):
    with Ship(node, tmp_path) as ship:
        ship.sedge.run("topic", "create", "logs")
        yield ship


def lines(first, end):
    return b"".join(b"valve %d of the north field is open\n" % number for number in range(first, end))


def records(ship):
    return [
        (each["value"], each["headers"])
        for each in map(json.loads, ship.sedge.lines("--json", "consume", "logs", "-e"))
    ]


@pytest.mark.parametrize(
    "directives",
    [
        "create",
        "compress",
        "compress;delaycompress;create",
        "copytruncate;compress",
        "copy",
        "extension .log;start 0",
        "dateext;compress",
    ],
)
def test_logrotate_while_it_runs_and_while_it_is_down(ship, tmp_path, directives):
    def write_and_rotate(turn):
        ship.log.write(lines(turn * 50, turn * 50 + 50))
        settings = "\n".join(["rotate 9", f"dateformat -%Y%m%d{turn:02}", *directives.split(";")])
        (tmp_path / "rules").write_text(f"{ship.log.path} {{\n{settings}\n}}\n")
        subprocess.run(
            ["/usr/sbin/logrotate", "--force", "--state", tmp_path / "status", tmp_path / "rules"], check=True
        )

    ship.once()
    ship.log.write(b"first\n")
    ship.start()
    ship.expect(b"first\n")
    for turn in range(3):
        write_and_rotate(turn)
    ship.expect(b"first\n" + lines(0, 150))
    ship.kill()
    for turn in range(3, 6):
        write_and_rotate(turn)
    ship.once()
    assert ship.stored() == b"first\n" + lines(0, 300) and "lost" not in ship.errors.read_text()


@pytest.mark.parametrize(
    "trim",
    [
        "sed -i 1,700d app.log",
        "sed -i 2,700d app.log",
        "tail -n 5 app.log >t; cat t >app.log",
        "tail -c 999 app.log >t; mv t app.log",
    ],
)
def test_a_trimmed_file(ship, tmp_path, trim):
    ship.log.write(lines(0, 1_000))
    ship.once()
    ship.log.write(lines(1_000, 1_002))
    subprocess.run(trim, shell=True, cwd=tmp_path, check=True)
    ship.log.write(lines(1_002, 1_010))
    ship.once()
    assert ship.stored() == lines(0, 1_010)


def test_a_logger_that_goes_on_in_the_file_that_sed_has_replaced(ship):
    with ship.log.path.open("ab", buffering=0) as logger:
        logger.write(lines(0, 100))
        ship.start()
        ship.expect(lines(0, 100))
        subprocess.run(["sed", "-i", "1,50d", ship.log.path], check=True)
        wait_until(lambda: "first lines" in ship.errors.read_text(), "ship has noticed")
        logger.write(lines(100, 110))
        ship.expect(lines(0, 110))


def test_an_older_copy_that_returns_is_in_health_without_a_further_line(ship):
    ship.log.write(lines(0, 200))
    ship.once()
    ship.log.path.write_bytes(lines(0, 120))
    assert ship.once(ok=False).returncode == 5  # lines may have been written that it has never seen
    wait_until(lambda: ship.sedge.advice("copy_gap"), "health shows the doubt")
    ship.log.write(lines(200, 210))
    ship.once()
    assert ship.stored() == lines(0, 210)


def test_reserved_space_that_is_filled_through_a_mapping(ship):
    text = lines(0, 90)
    with ship.log.path.open("w+b") as file:
        file.truncate(1 << 30)
        with mmap.mmap(file.fileno(), len(text)) as space:
            ship.start()
            for end in (1_000, 2_000, len(text)):
                space[:end] = text[:end]
                ship.expect(text[: text.rindex(b"\n", 0, end) + 1])


def test_zeros_end_a_torn_line(ship):
    ship.log.write(b"one\0byte\ntor" + bytes(500) + b"after the boot\n")
    assert b"zeros at byte 12" in ship.once().stderr
    assert ship.stored() == b"one\0byte\ntor\nafter the boot\n"
    assert [headers for _, headers in records(ship)] == [{}, {"ship.unfinished": "1"}, {}]


@pytest.mark.parametrize("damage", ["cut", "zeroed", "flipped", "empty"])
def test_a_damaged_archive_of_lines_that_are_not_shipped(ship, damage):
    ship.log.write(lines(0, 100))
    ship.once()
    packed = gzip.compress(lines(0, 5_000))
    rest = {"zeroed": bytes(len(packed) - 5_000), "flipped": bytes([packed[5_000] ^ 4]) + packed[5_001:]}
    ship.log.rotated("1.gz").write_bytes(b"" if damage == "empty" else packed[:5_000] + rest.get(damage, b""))
    ship.log.path.write_bytes(b"new\n")
    done = ship.once(ok=False)
    assert done.returncode == 5 and b"app.log.1.gz is damaged" in done.stderr
    ship.once()
    count = ship.stored().count(b"\n") - 1
    assert ship.stored() == lines(0, count) + b"new\n" and (count > 1_000) == (damage in ("cut", "zeroed"))


def test_a_bad_path_holds_up_no_other(ship, tmp_path):
    (tmp_path / "a.log").write_bytes("wide\n".encode("utf-16"))
    ship.log.write(lines(0, 20_000))
    done = ship.once(tmp_path / "a.log", ok=False)
    assert done.returncode == 1 and b"UTF-16" in done.stderr and ship.stored() == lines(0, 20_000)


@pytest.mark.parametrize("name", ["app-{}-{}.log", "{}/{}.log"])
def test_files_that_are_named_by_date_on_a_box_that_boots_in_1970(ship, tmp_path, name):
    def write(year, month, line):
        path = tmp_path / name.format(year, month)
        path.parent.mkdir(exist_ok=True)
        with path.open("a") as file:
            file.write(line + "\n")
        os.utime(path, (60, 60))
        expected.append((line, {"ship.file": name.format(year, month)}))
        return path

    expected = []
    ship.log.path = tmp_path / name.format("????", "*")
    write(2026, 9, "a")
    write(2026, 10, "b")
    ship.once()
    subprocess.run(["gzip", write(2026, 10, "c"), write(2026, 11, "d")], check=True)
    write(1970, 1, "e")
    for year, month, line in ((2027, 1, "f"), (1970, 1, "g"), (2027, 1, "h")):
        ship.once()
        write(year, month, line)
    ship.once()
    assert records(ship) == expected


def test_runs_of_a_job_that_differ_only_in_the_middle(ship):
    reports = [lines(0, 10) + b"result %d\n" % run + lines(10, 20) for run in range(3)]
    for report in reports:
        ship.log.write(report)
        ship.once()
        ship.log.rotate(copy=True)
    assert ship.stored() == b"".join(reports)


def test_a_pattern_that_also_matches_rotated_files_and_a_copy(ship, tmp_path):
    log, ship.log = ship.log, Log(tmp_path / "app*")
    for turn in range(3):
        log.write(lines(turn * 20, turn * 20 + 20))
        ship.once()
        shutil.copy(log.path, tmp_path / "app-copy.log")
        ship.once()
        log.rotate(compress=True)
    ship.once()
    assert ship.stored() == lines(0, 60)


def test_a_trimmed_log_of_equal_lines_is_reported(ship):
    ship.log.write(b"ping failed\n" * 50)
    ship.start()
    ship.expect(b"ping failed\n" * 50)
    ship.log.rotated("new").write_bytes(b"ping failed\n" * 50)
    ship.log.rotated("new").rename(ship.log.path)
    wait_until(lambda: ship.sedge.advice("copy_gap"), "health shows the doubt")


@pytest.mark.parametrize("loss", ["deleted", "cut"])
def test_a_file_with_a_wrong_date_hides_no_loss(ship, tmp_path, loss):
    ship.log.path = tmp_path / "2*.log"
    (tmp_path / "2026-03-01.log").write_bytes(lines(0, 50))
    (tmp_path / "2036-01-01.log").write_bytes(lines(50, 100))
    ship.once()
    (tmp_path / "2026-03-01.log").unlink()
    if loss == "deleted":
        (tmp_path / "2026-03-04.log").write_bytes(lines(200, 250))
    else:
        (tmp_path / "2026-03-01.log.gz").write_bytes(gzip.compress(lines(0, 50) + lines(100, 400))[:150])
    assert ship.once(ok=False).returncode == 5


def test_a_hub_knows_the_lines_of_a_trimmed_file_after_a_restore(ship, new_node, tmp_path):
    hub = new_node("hub").start()
    Sedge(hub).run("topic", "create", "logs")
    ship.sedge.run("link", "create", "hub", "--remote", hub.address, "--push", "logs")

    def keep_and_ship(first, end):
        ship.log.path.write_bytes(lines(first, end))
        ship.once()
        assert Sedge(hub).run("consume", "logs", "-n", end).stdout == lines(0, end)

    keep_and_ship(0, 100)
    ship.sedge.run("backup", tmp_path / "backup")
    keep_and_ship(0, 130)
    keep_and_ship(20, 140)
    ship.sedge.run("topic", "delete", "logs")
    ship.sedge.run("restore", tmp_path / "backup")
    keep_and_ship(20, 150)


@pytest.mark.parametrize("names", [("2", None), ("20260301", "20260302.xz")])
def test_a_rotated_file_that_is_missing_in_the_middle(ship, names):
    ship.log.write(lines(0, 10))
    ship.once()
    ship.log.path.rename(ship.log.rotated(names[0]))
    if names[1]:
        ship.log.rotated(names[1]).write_bytes(lzma.compress(lines(10, 20)))
    ship.log.write(lines(20, 30))
    assert ship.once(ok=False).returncode == 5
    ship.once()
