"""Links through the admin client."""

import pytest
import sedge

from harness import Keys, wait_until
from harness.node import PATIENCE_S


def test_a_link_is_managed_and_described(admin, node, new_node, topic, tmp_path):
    keys = Keys(tmp_path / "hub")
    hub = new_node("hub", keys=keys, options=["--segment-bytes", "16MB"]).start()
    options = {"push": topic, "as_": "oslo.{topic}", "topic_priorities": {topic: 9}, "keep_until_sent": True}
    options |= {"remote_mesh_key": keys.mesh.public_file, "remote_identity": keys.admin.secret_file}
    link = admin.create_link("hub", hub.address, paused=True, **options)
    assert (link.push, link.pull, link.topic_priorities, link.paused) == ((topic,), (), {topic: 9}, True)
    assert link.public_key == keys.admin.public.decode()
    with pytest.raises(sedge.LinkExistsError):
        admin.create_link("hub", hub.address, rate=1_000, **options)
    assert [(each.link, each.state) for each in admin.list_links()] == [(link, "paused")]

    with sedge.Producer(node.address, timeout=PATIENCE_S) as producer:
        producer.send(topic, b"71.5").result()
    assert admin.alter_link("hub", paused=False, rate=50_000).rate == 50_000
    wait_until(lambda: [each.sent for each in admin.describe_link("hub").topics] == [{0: 1}], "the record is sent")
    (copied,) = admin.describe_link("hub").topics
    assert (copied.target, copied.direction, copied.lag_records, copied.stall) == (f"oslo.{topic}", "push", 0, None)
    hub.kill()
    wait_until(lambda: admin.describe_link("hub").stall, "the link stalls")

    admin.delete_link("hub")
    with pytest.raises(sedge.UnknownLinkError):
        admin.describe_link("hub")


def test_a_link_starts_at_a_time(admin, node, new_node, topic):
    hub = new_node("hub", options=["--segment-bytes", "16MB"]).start()
    with sedge.Producer(node.address, timeout=PATIENCE_S) as producer:
        for value, timestamp_ms in ((b"old", 1_700_000_000_000), (b"new", 1_800_000_000_000)):
            producer.send(topic, value, partition=0, timestamp_ms=timestamp_ms).result()
    admin.create_link("later", hub.address, push=topic, from_ms=1_750_000_000_000)
    wait_until(lambda: admin.describe_link("later").state == "caught_up", "the link catches up")
    assert admin.describe_link("later").copied_records == 1
    admin.delete_link("later")
