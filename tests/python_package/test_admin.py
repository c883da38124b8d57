"""The blocking admin client, and what all clients say when they cannot connect."""

import socket
import tempfile

import pytest
import sedge

from support import fill, numbers


def test_topics(admin, name):
    created = admin.create_topic(name, partitions=2, config={"retention": "2h", "min_insync": 1})
    assert (len(created.partitions), created.config["retention"]) == (2, "2h")
    with pytest.raises(sedge.TopicExistsError):
        admin.create_topic(name)
    assert admin.create_topic(name, exist_ok=True).id == created.id
    with pytest.raises(sedge.InvalidConfigError, match="retentoin"):
        admin.alter_topic(name, {"retentoin": "1h"})
    assert admin.alter_topic(name, {"retention": "3h"}).config["retention"] == "3h"
    with pytest.raises(sedge.InvalidConfigError):
        admin.recover_topic(name, accept_loss=True)
    assert name in admin.list_topics()
    admin.delete_topic(name)
    with pytest.raises(sedge.UnknownTopicError) as caught:
        admin.describe_topic(name)
    assert caught.value.code == "unknown_topic"


def test_groups(node, admin, topic):
    fill(node.address, topic, numbers(10))
    admin.seek_group(topic, admin.list_offsets(topic))
    admin.seek_group(topic, {(topic, 0): -3})
    assert sedge.GroupSummary(topic, 0) in admin.list_groups()
    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        assert next(consumer).offset == 7
        assert admin.describe_group(topic).members[0].partitions == ((topic, 0),)
        with pytest.raises(sedge.GroupInUseError):
            admin.delete_group(topic)
    admin.delete_group(topic)
    with pytest.raises(sedge.UnknownGroupError):
        admin.describe_group(topic)


def test_cluster(node, admin):
    assert [each.address for each in admin.cluster_info().nodes] == [f"tcp://{node.address}"]
    assert admin.cluster_health().healthy


def test_a_lost_response_does_not_turn_success_into_an_error(proxy, name):
    losing = {"create_topic", "delete_topic"}
    proxy.on_response = lambda api, frames: losing.remove(api) or "unconfirmed" if api in losing else frames
    with sedge.Admin(proxy.address) as admin:
        assert admin.create_topic(name).name == name
        admin.delete_topic(name)
        assert not losing and name not in admin.list_topics()


def test_a_request_without_a_response_times_out(proxy, name):
    proxy.on_request = lambda api, _: "drop" if api == "create_topic" else None
    with sedge.Admin(proxy.address, timeout=0.5) as admin, pytest.raises(sedge.RetriableError) as caught:
        admin.create_topic(name)
    assert caught.value.outcome_unknown == isinstance(caught.value, sedge.TimedOutError)


def test_an_address_where_nobody_listens_is_named():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{reserved.getsockname()[1]}"
        for connect in (
            lambda: sedge.Admin(address, timeout=0.2).list_topics(),
            lambda: sedge.Producer(address, timeout=0.2).send("t", b"x"),
            lambda: sedge.Consumer(address, "t", timeout=0.2),
            lambda: sedge.Consumer(address, "t", group="g", timeout=0.2),
        ):
            with pytest.raises(sedge.UnreachableError, match=address):
                connect()


def test_a_host_name_and_a_socket_file(new_node):
    with tempfile.TemporaryDirectory() as folder:  # a socket's path must be short
        node = new_node("local", options=["--segment-bytes", "16MB", "--ipc-listen", f"{folder}/socket"]).start()
        for address in (f"localhost:{node.port}", f"ipc://{folder}/socket"):
            with sedge.Admin(address) as admin:
                assert admin.list_topics() == []
