"""Sites enrol at a hub with an invitation. Most tests share one hub and one site, and use names of their own."""

import contextlib
import shlex
import shutil
import stat
import tarfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import msgpack
import pytest
import zmq

from harness import Client, Keys, Mesh, Node, Nodes, Sedge, wait_until
from harness.node import PATIENCE_S
from harness.users import add_user
from link_support import expect, numbered, wait_caught_up, wait_for_link, wait_stalled, write

SMALL = ["--segment-bytes", "16MB"]
TOPIC, VALUES = "readings", numbered(0, 3)
RETRIABLE = ("busy", "not_leader", "unconfirmed")


@dataclass
class Invitation:
    hub: Node
    name: str
    file: Path

    def shown(self):
        return next(
            each for each in Sedge(self.hub).json("invite", "list")["invitations"] if each["invitation"] == self.name
        )

    def keys(self):
        """With these a client of the tests connects as the invitation."""
        secret = self.file.read_text().split("secret_key = ")[1].strip().encode()
        path = self.hub.keys.folder / f"invitation-{self.name}.key_secret"
        path.write_bytes(b'curve\n    public-key = "%s"\n    secret-key = "%s"\n' % (zmq.curve_public(secret), secret))
        path.chmod(0o600)
        return self.hub.keys.as_user(path.stem)


def invite(hub, name, *options, allow="manage:{user}.*"):
    file = hub.keys.folder / f"{name}.invitation"
    Sedge(hub).run("invite", "create", name, "--allow", allow, "--out", file, *options)
    return Invitation(hub, name, file)


def link(site, file, user, *options, name=None, ok=True):
    """Creates a link, by default with the user's name, that pushes TOPIC to USER.TOPIC."""
    words = ["link", "create", name or user, "--invitation", file, "--user", user, "--push", TOPIC]
    return Sedge(site).run(*words, "--as", user + ".{topic}", "--no-wait", *options, ok=ok)


def expect_pushed(hub, user):
    expect(hub, f"{user}.{TOPIC}", VALUES)


def wait_refused(site, name, words):
    def has_words(shown):
        return shown["stall"] and words in shown["stall"]["message"]

    assert wait_for_link(site, name, has_words, words)["stall"]["reason"] == "invitation_refused"


def users_of(hub):
    with Client(hub) as admin:
        return {each["name"]: each for each in admin.request("list_users").fields["users"]}


def ask(client, api, **fields):
    """In version 2. Returns the error code and the fields."""
    client.socket.send(msgpack.packb([2, api, 1, fields]))
    assert client.socket.poll(PATIENCE_S * 1000), f"no response to {api}"
    return msgpack.unpackb(client.socket.recv_multipart()[0])[2:]


def enrol(client, user, public_key=None):
    """Repeats the request as a link would. Returns the error code and its message."""
    public_key = public_key or zmq.curve_keypair()[0].decode()

    def outcome():
        code, fields = ask(client, "enrol", user=user, public_key=public_key)
        return code not in RETRIABLE and (code, fields.get("message"))

    return wait_until(outcome, f"a lasting response for {user}")


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    nodes = Nodes(tmp_path_factory.mktemp("shared"))
    yield nodes
    nodes.clean_up()


@pytest.fixture(scope="module")
def hub(shared):
    return shared.make("hub", keys=Keys(shared.folder / "hub-keys"), options=SMALL).start()


@pytest.fixture(scope="module")
def site(shared):
    site = shared.make("site", keys=Keys(shared.folder / "site-keys"), options=SMALL).start()
    write(site, TOPIC, VALUES)
    return site


def test_a_site_enrols_and_pushes(hub, site):
    invitation = invite(hub, "fleet", "--uses", "2", "--allow", "read:group={user}-*", "--allow", "read:all:{user}/#")
    assert stat.S_IMODE(invitation.file.stat().st_mode) == 0o600
    link(site, invitation.file, "bergen")
    expect_pushed(hub, "bergen")

    user = users_of(hub)["bergen"]
    assert user["public_key"] == Sedge(site).json("link", "describe", "bergen")["public_key"]
    assert sorted(tuple(each.values()) for each in user["permissions"] + user["key_permissions"]) == [
        ("manage", "topic", "bergen.*"),
        ("read", "group", "bergen-*"),
        ("read", "topic", "all", "{user}/#"),
    ]
    shown = invitation.shown()
    assert (shown["state"], shown["used"], shown["uses"]) == ("valid", 1, 2)


def test_repeating_link_create_uses_the_invitation_once(hub, site):
    invitation = invite(hub, "repeated", "--uses", "5")
    link(site, invitation.file, "bodo")
    assert b"exists already" in link(site, invitation.file, "bodo").stdout
    expect_pushed(hub, "bodo")
    key = users_of(hub)["bodo"]["public_key"]

    assert b"exists already" in link(site, invitation.file, "bodo").stdout
    assert b"link_exists" in link(site, invitation.file, "bodo", "--rate", "1MB", ok=False).stderr
    newer = invite(hub, "newer")
    for number, file in enumerate((invitation.file, newer.file)):
        link(site, file, "bodo", "--replace", "--push", f"more{number}")
        expect(hub, f"bodo.more{number}", write(site, f"more{number}", VALUES))
        assert Sedge(site).json("link", "describe", "bodo")["public_key"] == key
    for user in ("bdoo", "bodo"):
        link(site, invitation.file, user, "--replace", name="bodo")
        assert Sedge(site).json("link", "describe", "bodo")["public_key"] == key
    without = ["link", "create", "bodo", "--remote", hub.address, "--push", TOPIC, "--replace"]
    assert b"give --invitation again" in Sedge(site).run(*without, ok=False).stderr
    assert (invitation.shown()["used"], newer.shown()["used"]) == (1, 0)
    expect_pushed(hub, "bodo")


def test_a_site_waits_for_a_hub_that_is_down(new_node, keys):
    hub, site = new_node("hub", keys=keys, options=SMALL).start(), new_node("site", options=SMALL).start()
    invitation = invite(hub, "fleet")
    hub.kill()
    write(site, TOPIC, VALUES)
    assert b"unencrypted" in link(site, invitation.file, "oslo").stderr
    wait_stalled(site, "oslo", "unreachable")
    site.restart()
    hub.start()
    expect_pushed(hub, "oslo")

    # Once enrolled, the site needs no invitation.
    Sedge(hub).run("invite", "delete", "fleet")
    hub.restart()
    expect(hub, f"oslo.{TOPIC}", VALUES + write(site, TOPIC, [b"later"]))


def test_a_used_up_an_expired_and_a_deleted_invitation_are_refused(hub, site):
    used, expired, deleted = invite(hub, "used"), invite(hub, "expired", "--expires", "1ms"), invite(hub, "deleted")
    link(site, used.file, "first")
    expect_pushed(hub, "first")
    wait_until(lambda: expired.shown()["state"] == "expired", "the invitation expires")
    Sedge(hub).run("invite", "delete", "deleted")
    assert b"no such invitation" in Sedge(hub).run("invite", "delete", "deleted", ok=False).stderr

    causes = {"second": (used, "is used up"), "late": (expired, "has expired"), "unasked": (deleted, "deleted")}
    for user, (invitation, _) in causes.items():
        link(site, invitation.file, user)
    for user, (_, words) in causes.items():
        wait_refused(site, user, words)
    assert not causes.keys() & users_of(hub).keys()
    assert (used.shown()["state"], used.shown()["used"], expired.shown()["used"]) == ("used_up", 1, 0)

    def is_in_health():
        return any(
            each["kind"] == "link_stalled" and "is used up" in each["message"]
            for each in Sedge(site).health()["problems"]
        )

    wait_until(is_in_health, "health names the cause")
    link(site, invite(hub, "further").file, "second", "--replace")
    expect_pushed(hub, "second")


def test_a_taken_name_is_refused_until_the_user_gets_the_links_key(hub, site):
    invitation = invite(hub, "taken")
    owner = add_user([hub], "molde", [("manage", "topic", "molde.*")])
    link(site, invitation.file, "molde")
    wait_refused(site, "molde", "is taken")
    assert users_of(hub)["molde"]["public_key"] == owner.identity.public.decode()

    key = Sedge(site).json("link", "describe", "molde")["public_key"]
    Sedge(hub).run("user", "alter", "molde", f"--public-key={key}")
    expect_pushed(hub, "molde")
    assert invitation.shown()["used"] == 0


def test_a_revoked_site_is_told_to_make_a_new_key(hub, site):
    link(site, invite(hub, "revoked").file, "floro")
    expect_pushed(hub, "floro")
    Sedge(hub).run("user", "revoke", "floro")
    wait_refused(site, "floro", "was revoked at the hub. Delete this link and create it again")


def test_a_site_that_has_lost_its_key_goes_on_where_it_was(hub, site):
    invitation = invite(hub, "lost")
    link(site, invitation.file, "hamar")
    expect_pushed(hub, "hamar")
    Sedge(site).run("link", "delete", "hamar")
    link(site, invitation.file, "hamar")
    wait_refused(site, "hamar", "is taken")

    advice = Sedge(site).json("link", "describe", "hamar")["stall"]["message"].split("run there: sedge ")[1]
    Sedge(hub).run(*shlex.split(advice))
    wait_caught_up(site, "hamar")
    expect_pushed(hub, "hamar")


def test_a_name_must_not_reach_an_existing_topic(hub, site):
    invitation = invite(hub, "topics")
    Sedge(hub).run("topic", "create", "payroll.salaries")
    link(site, invitation.file, "payroll")
    wait_refused(site, "payroll", "would reach a topic that exists")
    assert "salaries" not in Sedge(site).json("link", "describe", "payroll")["stall"]["message"]
    assert "payroll" not in users_of(hub) and invitation.shown()["used"] == 0


@pytest.mark.parametrize(("first", "second"), [("oslo", "oslo.north"), ("vik.north", "vik")])
def test_a_name_must_not_reach_another_users_permissions(hub, first, second):
    add_user([hub], f"reader-of-{first}", [("read", "topic", "*")])  # covers every name, and so refuses none
    invitation = invite(hub, first, "--uses", "9")
    with Client(hub, keys=invitation.keys()) as client:
        assert enrol(client, first)[0] == "ok"
        code, message = enrol(client, second)
        assert code == "not_authorized" and "would reach those of another user" in message
        assert enrol(client, first + "2")[0] == "ok"
    assert second not in users_of(hub) and invitation.shown()["used"] == 2


@pytest.mark.parametrize("name", ["*", "os*", "{user}", "", "admin", "a b", "x" * 65, "aa:bb", "__groups"])
def test_a_name_must_give_valid_permissions(hub, name):
    invitation = invite(hub, f"names-{name.encode().hex()[:16]}")
    with Client(hub, keys=invitation.keys()) as client:
        assert enrol(client, name)[0] == "bad_request"
    assert invitation.shown()["used"] == 0
    Sedge(hub).run("invite", "delete", invitation.name)


def test_a_removed_user_does_not_come_back(hub, site):
    invitation = invite(hub, "removed", "--uses", "5")
    # This link pushes nothing, so no topic of its own stands in its way.
    words = ["link", "create", "narvik", "--invitation", invitation.file, "--user", "narvik", "--push", "nothing.*"]
    Sedge(site).run(*words, "--no-wait")
    wait_until(lambda: "narvik" in users_of(hub), "the site enrols")
    Sedge(hub).run("user", "remove", "narvik")
    wait_refused(site, "narvik", "removed")
    assert "narvik" not in users_of(hub) and invitation.shown()["used"] == 1

    # Only the admin can bring it back, with the command in the message.
    advice = Sedge(site).json("link", "describe", "narvik")["stall"]["message"].split("`")[1]
    Sedge(hub).run(*shlex.split(advice)[1:])
    wait_for_link(site, "narvik", lambda shown: shown["state"] == "caught_up", "it is connected again")


def test_an_invitations_key_can_only_enrol(hub):
    invitation = invite(hub, "narrow", "--uses", "3", allow="manage:*")
    Sedge(hub).run("topic", "create", "private")
    key = zmq.curve_keypair()[0].decode()
    permission = {"operation": "manage", "resource": "topic", "pattern": "*"}
    creation = {"name": "mine", "public_key": key, "uses": 1, "lifetime_ms": 60_000, "permissions": [permission]}
    managing = {"create_invitation": creation, "delete_invitation": {"name": "narrow"}, "list_invitations": {}}
    requests = {
        api: {}
        for api in ("hello", "metadata", "cluster_info", "cluster_health", "list_users", "list_groups", "list_links")
    }
    requests |= {
        "describe_topic": {"topic": "private"},
        "produce": {"topic": "private", "value": b"x"},
        "fetch": {"topic": "private", "partition": 0, "offset": 0},
        "create_topic": {"topic": "mine", "partitions": 1},
        "add_user": {"user": "mine", "public_key": key},
        "add_permission": {"user": "tromso", **permission},
        **managing,
    }
    with Client(hub, keys=invitation.keys()) as client:
        assert enrol(client, "tromso")[0] == "ok"  # which does not make this connection the user's
        assert {api: ask(client, api, **fields)[0] for api, fields in requests.items()} == dict.fromkeys(
            requests, "not_authorized"
        )
        for taken in (hub.keys.admin, hub.keys.mesh, invitation.keys().identity):
            assert enrol(client, "mine", taken.public.decode())[0] == "bad_request"

        with Client(hub, keys=add_user([hub], "ordinary")) as user:
            assert {ask(user, api, **fields)[0] for api, fields in managing.items()} == {"not_authorized"}
            assert enrol(user, "mine")[0] == "not_authorized"
        assert invitation.shown()["used"] == 1


def test_the_file_may_have_passed_through_windows(hub, site, tmp_path):
    text = invite(hub, "windows", "--uses", "4").file.read_text()
    crlf = text.replace("\n", "\r\n")
    forms = {
        "crlf": crlf.encode(),
        "bom": text[text.index("mesh_key") :].encode("utf-8-sig") + text[: text.index("mesh_key")].encode(),
    }
    for user, content in forms.items():
        (tmp_path / user).write_bytes(content)
        link(site, tmp_path / user, user)
    for user in forms:
        expect_pushed(hub, user)


def test_a_file_that_is_cut_short_makes_no_link(hub, site, tmp_path):
    text = invite(hub, "cut").file.read_text()
    file = tmp_path / "invitation"
    for content, words in (
        (text[:-2].encode(), b"cut short"),
        (text[: text.index("secret_key")].encode(), b"cut short"),
        (text[: text.index("mesh_key") + 20].encode(), b"cut short"),
        (text.encode("utf-16"), b"iconv -f UTF-16"),
        (b"", b"not one of `sedge invite create`"),
        (hub.keys.admin.secret_file.read_bytes(), b"not one of `sedge invite create`"),
    ):
        file.write_bytes(content)
        refused = link(site, file, "cut", ok=False)
        assert refused.returncode == 2 and words in refused.stderr, refused.stderr
        assert text[-41:-21].encode() not in refused.stderr
    assert "cut" not in [each["link"] for each in Sedge(site).json("link", "list")["links"]]


def test_the_secret_is_only_in_the_file(hub, site, tmp_path):
    file = tmp_path / "invitation"
    created = Sedge(hub).run("invite", "create", "secret", "--allow", "manage:{user}.*", "--out", file)
    secret = Invitation(hub, "secret", file).keys().identity
    runs = [created, link(site, file, "alta"), link(site, file, "vardo", "--paused")]
    expect_pushed(hub, "alta")
    runs.append(Sedge(site).run("link", "resume", "vardo"))
    wait_refused(site, "vardo", "is used up")

    for style in ([], ["--json"]):
        runs += [Sedge(site).run(*style, "link", "describe", name) for name in ("alta", "vardo")]
        runs += [Sedge(site).run(*style, "cluster", "health", ok=False), Sedge(hub).run(*style, "invite", "list")]
    places = {" ".join(each.args): each.stdout + each.stderr for each in runs}
    for node in (hub, site):
        bundle = tmp_path / f"{node.data.name}.tar.gz"
        Sedge(node).run("debug", "bundle", bundle)
        with tarfile.open(bundle) as archive:
            places[bundle] = b"".join(archive.extractfile(each).read() for each in archive if each.isfile())
        for path in (node.log_path, *node.data.rglob("*")):
            with contextlib.suppress(IsADirectoryError, FileNotFoundError):
                places[path] = path.read_bytes()
    assert any(b"vardo" in content for path, content in places.items() if str(path).startswith(f"{site.data}/"))
    assert not [place for place, content in places.items() if any(form in content for form in secret.secret_forms())]


def test_an_invitation_outlives_a_restore(new_node, keys, site, tmp_path):
    lost = new_node("lost", keys=keys, options=SMALL).start()
    invitation = invite(lost, "fleet", "--uses", 3)
    link(site, invitation.file, "mosjoen")
    expect_pushed(lost, "mosjoen")
    Sedge(lost).run("backup", tmp_path / "backup")
    link(site, invitation.file, "rognan")
    expect_pushed(lost, "rognan")
    before = invitation.shown()
    lost.kill()

    shutil.rmtree(lost.data)
    restored = lost.start()
    Sedge(restored).run("restore", tmp_path / "backup")
    expect_pushed(restored, "rognan")
    after = invitation.shown()
    assert (after["uses"], after["used"]) == (2, 1) and after["allow"] == before["allow"]
    assert users_of(restored).keys() == {"mosjoen", "rognan"}


def test_a_removed_site_stays_out_after_a_restore(new_node, keys, tmp_path):
    hub, key = new_node("lost", keys=keys, options=SMALL).start(), zmq.curve_keypair()[0].decode()
    invited = invite(hub, "fleet", "--uses", 3).keys()
    with Client(hub, keys=invited) as client:
        assert enrol(client, "stolen", key)[0] == "ok"
    Sedge(hub).run("user", "remove", "stolen")
    Sedge(hub).run("backup", tmp_path / "backup")
    hub.kill()
    shutil.rmtree(hub.data)
    Sedge(hub.start()).run("restore", tmp_path / "backup")
    with Client(hub, keys=invited) as client:
        assert enrol(client, "stolen", key)[0] == "not_authorized"
        assert enrol(client, "honest")[0] == "ok"


def test_a_site_with_some_keys_reaches_no_others_and_learns_no_sources(new_node, keys):
    hub = new_node("keyed", keys=keys, options=SMALL).start()
    Sedge(hub).run("topic", "create", "shared")
    reader = add_user([hub], "reader", [])
    Sedge(hub).run("acl", "allow", "*", "read", "--topic", "shared", "--key", "dev/{user}/#")
    Sedge(hub).run("acl", "allow", "reader", "read", "--topic", "shared", "--key", "dev/boiler/heat")
    with Client(hub, keys=invite(hub, "fleet").keys()) as client:
        assert enrol(client, "boiler")[0] == "not_authorized"
        assert enrol(client, "pump")[0] == "ok"
    with Client(hub, keys=reader) as client:
        assert ask(client, "origin_cursors", topic="shared", partition=0)[0] == "not_authorized"


def test_sites_at_three_nodes_never_exceed_the_count(new_node, keys):
    uses, names = 10, [f"site{number:02}" for number in range(30)]
    mesh = Mesh(new_node, 3, keys=keys).start()
    invitation = invite(mesh.nodes[0], "fleet", "--uses", uses)
    for node in mesh.nodes:
        wait_until(
            lambda node=node: Sedge(node).json("invite", "list")["invitations"], "each node knows the invitation"
        )

    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(names)) as pool:
        invited = invitation.keys()
        clients = [stack.enter_context(Client(mesh.nodes[number % 3], keys=invited)) for number in range(len(names))]
        outcomes = dict(zip(names, pool.map(enrol, clients, names), strict=True))
    enrolled = {name for name, (code, _) in outcomes.items() if code == "ok"}
    assert len(enrolled) == uses
    assert all("is used up" in outcomes[name][1] for name in outcomes.keys() - enrolled)
    for node in mesh.nodes:
        wait_until(lambda node=node: users_of(node).keys() == enrolled, "each node knows these users, and no others")
    assert invitation.shown()["used"] == uses


def test_a_site_from_an_image_enrols_under_its_own_name(hub, new_node):
    invitation = invite(hub, "image", "--uses", "2")
    site = new_node("copy").start()
    write(site, TOPIC, VALUES)
    link(site, invitation.file, "master", name="up")
    expect_pushed(hub, "master")
    assert b"stays the user 'master'" in link(site, invitation.file, "typo", "--replace", name="up").stderr
    site.stop()
    assert site.run_to_end("--new-identity").returncode == 0
    link(site.start(), invitation.file, "copy", "--replace", name="up")
    expect_pushed(hub, "copy")
