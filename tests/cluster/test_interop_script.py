"""The parts of scripts/interop that need no Java: its command line, its input, and its comparison."""

import gzip
import os
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1]))
from interop import ROOT
from interop.compare import check_same
from interop.package_logs import MAX_LINES, MIN_LINES, TooFewLines, read_lines


def interop(*words, **variables):
    command, environment = [ROOT / "scripts/interop", *words], {**os.environ, **variables}
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)


def test_the_help_lists_the_scenarios_and_mistakes_are_refused(tmp_path):
    shown = interop("--help")
    assert shown.returncode == 0 and "Kafka Streams word count" in shown.stdout
    refused = interop("streams", "flunk")
    assert refused.returncode == 2 and "no such scenario: flunk; there are" in refused.stderr
    refused = interop("kafka_links", "--link-lines", "10")
    assert refused.returncode == 2 and "--link-lines must be at least" in refused.stderr
    refused = interop("streams", SEDGE_BIN=str(tmp_path))
    assert refused.returncode == 1 and "lacks sedged or sedge" in refused.stderr


def test_a_machine_with_few_logs_adds_its_list_of_packages(tmp_path):
    log, status = tmp_path / "log/dpkg.log.2.gz", tmp_path / "lib/dpkg/status"
    log.parent.mkdir()
    log.write_bytes(gzip.compress(b"status \t installed\r\n\n\xff\n"))
    with pytest.raises(TooFewLines, match=f"need {MIN_LINES} lines of input, and found 2 in"):
        read_lines(tmp_path)
    status.parent.mkdir(parents=True)
    status.write_text("Package: zlib1g\n" * MAX_LINES)
    lines, sources = read_lines(tmp_path)
    assert lines[:3] == ["status installed", "\ufffd", "Package: zlib1g"]
    assert len(lines) == MAX_LINES and sources == [log, status]


def test_a_lost_result_does_not_make_up_for_a_doubled_one():
    check_same("abb", "bab")
    with pytest.raises(AssertionError, match=r"1 results are missing, such as \['b'\]; 1 are wrong or doubled"):
        check_same("aab", "abb")
