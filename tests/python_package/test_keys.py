"""A node with keys: users, permissions and quotas, and what a client says when its keys are refused."""

from concurrent.futures import ThreadPoolExecutor

import pytest
import sedge

from harness import Sedge, wait_until
from harness.keys import Keys
from support import PATIENCE_S, numbers, take, values


def files(keys):
    return {"mesh_key": keys.mesh.public_file, "identity": keys.identity.secret_file}


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    return Keys(tmp_path_factory.mktemp("keys"))


@pytest.fixture(scope="module")
def node(new_node, keys):
    return new_node(options=["--segment-bytes", "16MB"], keys=keys).start()


@pytest.fixture(scope="module")
def admin(node, keys):
    with sedge.Admin(node.address, timeout=PATIENCE_S, **files(keys)) as client:
        yield client


@pytest.fixture
def user(admin, keys, name):
    """The key files of a new user, who has the same name as the test's topic and no permissions."""
    own = keys.as_user(name)
    admin.add_user(name, public_key=own.identity.public_file)
    return files(own)


def test_managing_users(admin, keys, name):
    public_key = keys.as_user(name).identity.public.decode()
    added = admin.add_user(name, public_key=public_key, password="pässword", max_connections=9)
    assert added == sedge.UserInfo(name, public_key, True, (), 9, 0, 0)
    with pytest.raises(sedge.UserExistsError):
        admin.add_user(name, password="other")
    assert admin.add_permission(name, "read", topic="plant.*").permissions == (
        sedge.Permission("read", "topic", "plant.*"),
    )
    assert admin.remove_permission(name, "read", topic="plant.*").permissions == ()
    altered = admin.alter_user(name, password="", max_bytes_in=1 << 20)
    assert altered == sedge.UserInfo(name, public_key, False, (), 9, 1 << 20, 0)
    assert altered in admin.list_users()
    assert admin.revoke_user(name) > 0
    assert [each.public_key for each in admin.list_users() if each.name == name] == [None]
    admin.remove_user(name)
    with pytest.raises(sedge.UnknownUserError):
        admin.remove_user(name)


def test_a_refusal_names_the_missing_permission(node, admin, topic, user):
    with sedge.Producer(node.address, **user) as producer:
        with pytest.raises(sedge.NotAuthorizedError, match=f"sedge acl allow {topic} write --topic"):
            producer.send(topic, b"x")
        admin.add_permission(topic, "write", topic=topic)
        assert producer.send(topic, b"x").result().offset == 0
    with pytest.raises(sedge.NotAuthorizedError, match=f"sedge acl allow {topic} read --topic"):
        sedge.Consumer(node.address, topic, **user)
    admin.add_permission(topic, "read", topic=topic)
    with pytest.raises(sedge.NotAuthorizedError, match=f"sedge acl allow {topic} read --group"):
        sedge.Consumer(node.address, topic, group=topic, **user)
    admin.add_permission(topic, "read", group=topic)
    with sedge.Consumer(node.address, topic, group=topic, **user) as consumer:
        assert next(consumer).value == b"x"
        admin.remove_permission(topic, "read", topic=topic)
        with pytest.raises(sedge.NotAuthorizedError):
            consumer.poll(PATIENCE_S)


def test_removing_a_user_fails_its_clients(node, admin, topic, user):
    admin.add_permission(topic, "manage", topic=topic)
    with sedge.Producer(node.address, **user) as producer, sedge.Consumer(node.address, topic, **user) as consumer:
        producer.send(topic, b"x").result()
        take(consumer, 1)
        admin.remove_user(topic)
        assert isinstance(producer.send(topic, b"late").exception(PATIENCE_S), sedge.NotAuthorizedError)
        with pytest.raises(sedge.NotAuthorizedError):
            consumer.poll(PATIENCE_S)


def test_refused_keys_are_explained_long_before_the_timeout(node, new_node, keys):
    plain = new_node("plain", options=["--segment-bytes", "16MB"]).start()
    stranger = keys.as_user("stranger")
    cases = (
        (node, {}, "needs keys"),
        (plain, files(keys), "has no keys"),
        (node, files(stranger), "does not know this identity"),
        (node, {**files(keys), "mesh_key": stranger.identity.public_file}, "mesh key is probably wrong"),
    )

    def check(target, options, message):
        with pytest.raises(sedge.AuthenticationError, match=message):
            sedge.Producer(target.address, timeout=None, **options).send("t", b"x")
        with pytest.raises(sedge.AuthenticationError, match=message):
            sedge.Consumer(target.address, "t", group="g", timeout=None, **options)

    with ThreadPoolExecutor(len(cases)) as pool:
        list(pool.map(check, *zip(*cases, strict=True), timeout=PATIENCE_S))


def test_a_connection_quota_is_named(node, admin, name, user):
    admin.alter_user(name, max_connections=1)
    with sedge.Admin(node.address, **user) as first, sedge.Admin(node.address, timeout=0.3, **user) as second:
        first.list_topics()

        def refusal():
            with pytest.raises(sedge.UnreachableError) as caught:
                second.list_topics()
            return "quota" in str(caught.value)

        wait_until(refusal, "the second client names the quota")


def test_a_byte_quota_slows_records_but_does_not_fail_them(node, admin, topic, user):
    admin.alter_user(topic, max_bytes_in=100_000, max_bytes_out=200_000)
    admin.add_permission(topic, "manage", topic=topic)
    sent = [value.ljust(1000) for value in numbers(300)]
    with sedge.Producer(node.address, delivery_timeout_ms=500, **user) as producer:
        for value in sent:
            producer.send(topic, value)
    with sedge.Consumer(node.address, topic, **user) as consumer:
        assert values(take(consumer, len(sent))) == sent


def test_key_files_from_the_command_line(node, keys, name, tmp_path):
    Sedge(node).run("user", "add", name, "--out", tmp_path)
    with sedge.Admin(
        node.address, mesh_key=str(keys.mesh.public_file), identity=f"{tmp_path}/{name}.key_secret"
    ) as own:
        assert [each.name for each in own.list_users()] == [name]


def test_one_permission_for_all_users_keeps_their_keys_apart(node, keys, admin, name, user):
    admin.create_topic(name, partitions=2, config={"cleanup": "compact", "partitions_fixed": True})
    own, wanted = f"dev/{name}/state", {"topic": name, "key": "dev/{user}/#"}
    with sedge.KeyValues(node.address, **files(keys)) as store:
        store.put(name, "dev/other/state", "secret")
    everyone = admin.add_permission("*", "write", **wanted)
    assert everyone.key_permissions == (sedge.KeyPermission("write", "topic", name, "dev/{user}/#"),)
    assert everyone.permissions == () and everyone in admin.list_users()
    with sedge.KeyValues(node.address, **user) as store:
        with pytest.raises(sedge.NotAuthorizedError):
            store.put(name, own, "on", if_absent=True)  # a former partition might hold a value
        store.delete(name, own)
        store.put(name, own, "on")
        admin.add_permission(name, "read", **wanted)
        assert store.get(name, own).value == b"on" and values(store.list(name)) == [b"on"]
        for call in (store.get, store.delete):
            with pytest.raises(sedge.NotAuthorizedError):
                call(name, "dev/other/state")
        for _ in range(2):
            assert admin.remove_permission("*", "write", **wanted).key_permissions == ()
        with pytest.raises(sedge.NotAuthorizedError):
            store.put(name, own, "off")
    for wrong in ({"topic": name, "key": ""}, {"topic": name, "key": "a/#/b"}, {"group": name, "key": "a"}):
        with pytest.raises(ValueError, match="key"):
            admin.add_permission(name, "read", **wrong)
