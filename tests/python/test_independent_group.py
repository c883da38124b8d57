"""Consumer groups as section 10 of schema/PROTOCOL.md has them: members that share, leave, fall silent and come too late."""

import itertools

import pytest

from conftest import refused, until, until_ok
from independent_client import Client, SedgeError
from independent_group import GroupMember

PARTITIONS = 4
SHORT_MS = 2000  # a session whose end is awaited, and that outlasts a pause of a busy machine


@pytest.fixture
def topic(client):
    """The one that all members here read."""
    client.create_topic("t", partitions=PARTITIONS)
    until_ok(lambda: client.ask("commit_offsets", group="g", offsets=[]))  # the first word of a group has the node prepare for them
    return "t"


@pytest.fixture
def join(node, topic):
    """Makes members that have joined, each with a connection of its own."""
    clients = []

    def join(**options):
        clients.append(Client(node.address))
        return GroupMember(clients[-1], "g", [topic], **options)
    yield join
    for client in clients:
        client.close()


def produce(client, numbers):
    """As many to each partition. All at once: a sync for each might outlast a short session."""
    for sent in [client.send("produce", topic="t", value=b"%d" % n, partition=n % PARTITIONS) for n in numbers]:
        client.receive(sent)


def read(members, wanted):
    """Polls them in turn until all that is wanted has come. What each of them read, as numbers."""
    came = {member: [] for member in members}

    def is_all_there():
        for member in members:
            came[member] += [int(record.value) for _, _, record in member.poll()]
        return set(wanted) <= set(itertools.chain(*came.values()))
    until(is_all_there)
    return [came[member] for member in members]


def share(*members):
    """Polls them in turn until each has as many partitions as the others."""
    def is_shared():
        for member in members:
            assert member.poll() == []
        return [len(member.positions) for member in members] == [PARTITIONS // len(members)] * len(members)
    until(is_shared)


def share_of(member, numbers):
    return [n for n in numbers if ("t", n % PARTITIONS) in member.positions]


def committed(client):
    return {partition: offset for _, partition, offset, *_ in client.ask("describe_group", group="g")["offsets"]}


def names(client):
    return {member["member"] for member in client.ask("describe_group", group="g")["members"]}


def heartbeat(client, member, epoch=0, **fields):
    """(epoch, {partition: offset}) of the answer."""
    answer = client.ask("group_heartbeat", group="g", member=member, epoch=epoch, topics=None if epoch else ["t"], **fields)
    return answer["epoch"], {partition: offset for _, partition, offset, *_ in answer["partitions"]}


def commit(client, offsets, member=None, **fields):
    return client.ask("commit_offsets", group="g", member=member, offsets=[["t", *entry] for entry in offsets.items()], **fields)


# --- members that share ---

@pytest.mark.parametrize("long_poll", [True, False])
def test_two_members_read_every_record(client, join, long_poll):
    first, second = join(long_poll=long_poll), join(long_poll=long_poll)
    produce(client, range(100))
    (alone,) = read([first], range(100))
    assert sorted(alone) == list(range(100)) and len(first.positions) == PARTITIONS

    share(first, second)  # what the first lets go of it commits: the second goes on from there
    assert not set(first.positions) & set(second.positions)
    produce(client, range(100, 200))
    shares = read([first, second], range(100, 200))
    assert sorted(shares[0] + shares[1]) == list(range(100, 200)) and len(shares[0]) == len(shares[1])
    assert names(client) == {first.name, second.name}


def test_a_partition_is_given_to_the_next_when_the_one_before_has_acted(client, topic):
    epoch, mine = heartbeat(client, "first")
    assert mine == dict.fromkeys(range(PARTITIONS))
    waiting = client.send("group_heartbeat", group="g", member="first", epoch=epoch, max_wait_ms=10000)
    second_epoch, none = heartbeat(client, "second")
    assert none == {}
    news, _ = client.receive(waiting, timeout_s=2)  # at once, and not after a third of the session
    kept = {partition for _, partition, *_ in news["partitions"]}
    assert news["epoch"] != epoch and len(kept) == PARTITIONS // 2

    assert heartbeat(client, "second", second_epoch)[1] == {}
    taken = set(range(PARTITIONS)) - kept
    commit(client, dict.fromkeys(taken, 5), "first", epoch=epoch)  # still in time
    heartbeat(client, "first", news["epoch"])
    assert heartbeat(client, "second", second_epoch)[1] == dict.fromkeys(taken, 5)
    refused("not_assigned", commit, client, dict.fromkeys(taken, 6), "first")


# --- members that go ---

def test_the_others_go_on_where_one_left(client, join):
    leaving, staying = join(), join()
    share(leaving, staying)
    produce(client, range(100))
    read([leaving, staying], range(100))
    leaving.leave()
    assert names(client) == {staying.name}
    produce(client, range(100, 200))
    assert sorted(*read([staying], range(100, 200))) == list(range(100, 200))


def test_the_others_go_on_from_what_a_silent_one_has_committed(client, join):
    silent, staying = join(session_ms=SHORT_MS), join()
    share(silent, staying)
    its_own = share_of(silent, range(40, 80))
    produce(client, range(40))
    read([silent, staying], range(40))
    silent.commit()
    produce(client, range(40, 80))
    read([silent, staying], range(40, 80))  # without a commit: to be read again

    until(lambda: not silent.holds())
    assert sorted(*read([staying], its_own)) == its_own
    assert len(staying.positions) == PARTITIONS


def test_one_that_was_put_out_cannot_commit_and_joins_anew(client, join):
    late, other = join(session_ms=SHORT_MS), join()
    share(late, other)
    produce(client, range(40))
    read([late, other], range(40))
    before, old_name, its_own = committed(client), late.name, share_of(late, range(40))
    until(lambda: names(client) == {other.name})
    refused("unknown_member", late.commit)
    assert committed(client) == before

    assert late.poll() == []
    assert sorted(*read([other], its_own)) == its_own
    share(late, other)
    assert late.name != old_name and names(client) == {late.name, other.name}


def test_a_member_that_does_not_hear_from_the_group_stops_reading(client, join, monkeypatch):
    member = join(session_ms=SHORT_MS)
    share(member)
    with monkeypatch.context() as patch:
        patch.setattr(Client, "has_answer", lambda *_: False)  # it may still fetch, but no heartbeat is answered
        produce(client, range(40))
        read([member], range(40))
        member.commit()
        until(lambda: not member.holds())
        produce(client, range(40, 80))
        assert member.poll() == []
    assert sorted(*read([member], range(40, 80))) == list(range(40, 80))


def test_a_group_goes_on_over_a_restart(node, client, join):
    members = [join(), join()]
    share(*members)
    produce(client, range(40))
    read(members, range(40))
    for member in members:
        member.commit()
    node.stop()
    node.start()
    assert until_ok(lambda: committed(client)) == dict.fromkeys(range(PARTITIONS), 10)
    produce(client, range(40, 80))
    assert sorted(itertools.chain(*read(members, range(40, 80)))) == list(range(40, 80))


@pytest.mark.parametrize("fetches_first", [True, False])
def test_a_topic_that_is_made_anew_is_read_from_its_start(client, join, monkeypatch, fetches_first):
    member = join()
    produce(client, range(40))
    read([member], range(40))
    client.delete_topic("t")
    client.create_topic("t", partitions=PARTITIONS)
    produce(client, range(100, 180))
    if fetches_first:
        with monkeypatch.context() as patch:
            patch.setattr(Client, "has_answer", lambda *_: False)  # it finds the new topic before the group has told it anything
            assert member.poll() + member.poll() == []
    assert sorted(*read([member], range(100, 180))) == list(range(100, 180))
    member.leave()
    assert committed(client) == dict.fromkeys(range(PARTITIONS), 20)


# --- errors and offsets ---

def test_errors_of_groups(client, topic):
    for api in ("describe_group", "delete_group"):
        refused("unknown_group", client.ask, api, group="g")
    refused("unknown_member", heartbeat, client, "never seen", 5)
    refused("unknown_member", commit, client, {0: 1}, "never seen")

    epoch, _ = heartbeat(client, "one")
    heartbeat(client, "two")
    epoch, mine = heartbeat(client, "one", epoch)
    heartbeat(client, "one", epoch)
    other = next(partition for partition in range(PARTITIONS) if partition not in mine)
    refused("not_assigned", commit, client, {**dict.fromkeys(mine, 3), other: 3}, "one", epoch=epoch)
    assert committed(client) == {}  # not even what is its own
    refused("group_in_use", commit, client, {0: 1})
    refused("group_in_use", client.ask, "delete_group", group="g")

    commit(client, dict.fromkeys(mine, 3), "one", epoch=epoch)
    for member in ("one", "two"):
        heartbeat(client, member, leave=True)
    refused("unknown_member", heartbeat, client, "one", epoch)
    client.ask("delete_group", group="g")
    refused("unknown_group", client.ask, "describe_group", group="g")


def test_committed_offsets_go_back_only_on_demand(client, topic):
    commit(client, {0: 5, 1: 5})  # by no member: it makes the group
    assert client.ask("list_groups")["groups"] == [{"group": "g", "members": 0}]
    commit(client, {0: 3, 1: 7})
    assert committed(client) == {0: 5, 1: 7}
    commit(client, {0: 3}, rewind=True)
    assert committed(client) == {0: 3, 1: 7}
    assert heartbeat(client, "one")[1] == {0: 3, 1: 7, 2: None, 3: None}


def test_the_topic_of_the_groups_can_be_read_and_deleted_but_not_changed(client, topic):
    commit(client, {0: 5})
    assert client.fetch("__groups", 0, 0)[0]
    refused("invalid_topic_name", client.produce, "__groups", b"v")
    refused("invalid_topic_name", client.alter_topic, "__groups", retention="1d")
    client.delete_topic("__groups")
    assert until_ok(lambda: client.ask("list_groups"))["groups"] == []
