"""The JSON API on logs with transactions and compaction. Api checks each response against openapi.json."""

import pytest

from harness import Node, Sedge, wait_until
from http_client import Api
from open_transaction import open_transaction


@pytest.fixture
def api(node: Node) -> Api:
    api = Api(node)
    api.ok("POST", "/topics", {"topic": "t"})
    return api


def test_a_read_ends_at_an_open_transaction_and_passes_an_aborted_one(node: Node, api: Api) -> None:
    sedge = Sedge(node)
    sedge.run("produce", "t", "--transactional-id", "first", stdin=b"a\n")
    wait_until(lambda: api.get("/topics/t/offsets")["partitions"][0]["offset"] == 2, "the commit marker")
    with open_transaction(sedge, "t", "line/1", b"b\nc\n"):
        api.ok("POST", "/topics/t/records", b"d")
        page = api.get("/topics/t/records")
        assert [each["value"] for each in page["records"]] == ["a"]
        assert page["partitions"] == [{"partition": 0, "next_offset": 2, "high_watermark": 5, "stable_end": 2}]
        assert api.get("/topics/t/records?offset=latest")["partitions"] == page["partitions"]
        assert api.values("/topics/t/records?isolation=uncommitted") == ["a", "b", "c", "d"]
        assert api.get("/topics/t/offsets?isolation=uncommitted")["partitions"][0]["offset"] == 5

        wait_until(lambda: api.get("/transactions")["transactions"], "the coordinator knows the transaction")
        [listed] = api.get("/transactions")["transactions"]
        assert (listed["transactional_id"], listed["partitions"]) == ("line/1", [{"topic": "t", "partition": 0}])
        assert api.ok("POST", "/transactions/line%2F1/abort")["aborted"]
        page = api.get(f"/topics/t/records?offset={page['next']}&wait=30s")
        assert [(each["offset"], each["value"]) for each in page["records"]] == [(4, "d")]
        assert page["next"].startswith("0:6.") and "skipped" not in page
    api.ok("POST", "/groups/g/commit", {"topic": "t", "next": page["next"], "metadata": "state 7"})
    assert api.get("/groups/g")["partitions"][0]["metadata"] == "state 7"
    assert not api.ok("POST", "/transactions/first/abort")["aborted"]
    assert api.refusal("POST", "/transactions/missing/abort").startswith("404 unknown_transaction")
    assert api.refusal("GET", "/topics/t/records?isolation=dirty").startswith("400 bad_request")


def test_a_topic_is_compacted_and_read(api: Api) -> None:
    assert api.refusal("POST", "/topics/t/compact").startswith("400 invalid_config")
    api.ok("PATCH", "/topics/t", {"config": {"cleanup": "compact"}})
    assert api.refusal("POST", "/topics/t/records", b"no key").startswith("400 invalid_record")
    records = [{"key": f"k{i % 2}", "value": str(i), "headers": {"h": None}} for i in range(100)]
    api.ok("POST", "/topics/t/records?input=json", [*records, {"key": "k0", "value": None}])
    wait_until(lambda: api.request("POST", "/topics/t/compact")[0] == 200, "the pass is done")
    page = api.get("/topics/t/records?limit=2")
    assert [(each["offset"], each["value"]) for each in page["records"]] == [(99, "99"), (100, None)]
    assert page["records"][0]["headers"] == {"h": None}
