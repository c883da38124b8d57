"""franz-go's own tests against real nodes. scripts/test_kafka builds them, and names them in SEDGE_KGO_TESTS."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
from harness import Node, Nodes
from kafka_support import kafka_address, kafka_mesh, with_kafka

# The tests are named, because others connect to addresses of their own.
LONG = ["TestGroupETL", "TestTxnEtl"]
SHORT = [
    "TestIssue(325|337|434|523|648|810|865|769|831)",
    "TestConsumeTopicRetrieval.*",
    "TestConsumeRegex",
    "TestDirectPartitionPurge",
    "TestAddRemovePartitions",
    "TestPauseIssue.*",
    "TestPooling",
    "TestGroupSimple",
    "TestHookPollStart",
    "TestClient_Produce.*",
    "TestLookbackMilli",
    "TestConsumeMaxDecompressBatchBytes",
]


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    made = Nodes(tmp_path)
    yield made
    made.clean_up()


def run_tests(patterns: list[str], brokers: list[Node]) -> None:
    settings = {"KGO_SEEDS": ",".join(map(kafka_address, brokers)), "KGO_TEST_RF": str(len(brokers))}
    environment = {"KGO_TEST_RECORDS": "20000", "KGO_LOG_LEVEL": "none", **os.environ, **settings}
    # The tests mostly wait, so more of them run at once than there are processors.
    options = ["-test.v", "-test.parallel=8", "-test.timeout=10m", f"-test.run=^({'|'.join(patterns)})$"]
    done = subprocess.run(
        [os.environ["SEDGE_KGO_TESTS"], *options], env=environment, capture_output=True, text=True, check=False
    )
    print(done.stdout, done.stderr)
    assert done.returncode == 0
    for pattern in patterns:
        assert re.search(f"^--- PASS: {pattern} ", done.stdout, re.MULTILINE), f"{pattern} did not run"
    assert [broker.stop() for broker in brokers] == [0] * len(brokers)


def test_one_node(nodes: Nodes) -> None:
    run_tests(SHORT + LONG, [with_kafka(nodes.make()).start()])


def test_three_replicas(nodes: Nodes) -> None:
    run_tests(LONG, kafka_mesh(nodes.make).start().nodes)


@pytest.mark.xfail(strict=True, reason="it writes a record of 5 MiB, and a node takes at most 4 MiB")
def test_a_record_above_the_limit(nodes: Nodes) -> None:
    run_tests(["TestIssueFetchLargerThanBrokerMaxReadBytes"], [with_kafka(nodes.make()).start()])
