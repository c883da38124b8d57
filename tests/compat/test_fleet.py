"""The last values, logins, invitations and links to other systems of format 3 and later still work."""

import pytest

import fleet
from harness import Keys, Sedge
from http_client import Api
from link_support import expect, write
from samples import VERSIONS, WRITER_HOSTS, WRITER_PORT, machine_text_in, missing_from, unpack
from test_gateways import OPTIONS


@pytest.fixture(params=VERSIONS[2:], ids=lambda version: version.name)
def sample(request):
    return request.param / fleet.SAMPLE_NAME


@pytest.fixture
def written(sample, tmp_path):
    return unpack(sample, tmp_path)


@pytest.fixture
def node(written, tmp_path, new_node, former_addresses):
    return fleet.secured(new_node("n1", options=OPTIONS), tmp_path).start()


def test_the_node_shows_what_its_writer_did(node, written):
    assert missing_from(fleet.read(node), written["shown"]) == []
    assert Sedge(node).lines("kv", "list", "settings") == [f"{key}\tnew" for key in fleet.KEYS]


def test_an_imported_password_opens_only_its_own_key(node):
    for user, key, status in (("k1", "k1", 200), ("k1", "k2", 403), ("stolen", "stolen", 401)):
        assert Api(node, f"{user}:{fleet.PASSWORD}").status(f"/topics/settings/keys/{key}") == status


def test_a_site_enrols_with_the_invitation(node, written, tmp_path, new_node):
    file, former = tmp_path / "sites.invitation", f"{WRITER_HOSTS['n1']}:{WRITER_PORT}"
    file.touch(0o600)
    file.write_text(written["invitation"].replace(former, node.address))
    site = new_node("site", keys=Keys(tmp_path / "site-keys")).start()
    values = write(site, "oslo.readings", [b"enrolled"])
    Sedge(site).run("link", "create", "hub", "--invitation", file, "--user", "oslo", "--push", "oslo.*")
    expect(node, "oslo.readings", values)


def test_links_log_in_at_kafka_and_mqtt(node, tmp_path, new_node):
    options = [word for kind, address in fleet.FAR_ADDRESSES.items() for word in (f"--{kind}-listen", address)]
    far = new_node("far", options=options, keys=Keys(tmp_path / "far-keys")).start()
    Sedge(far).run("user", "add", "site", "--password-stdin", stdin=fleet.PASSWORD.encode())
    for resource in ("--topic", "--group", "--transactional-id"):
        Sedge(far).run("acl", "allow", "site", "manage", resource, "*")
    Sedge(far).run("topic", "create", "readings")
    for link, topic in (("kafka", "readings"), ("mqtt", "mqtt")):
        Sedge(node).run("link", "resume", link)
        expect(far, topic, [b"71.5"])


def test_sample_names_no_machine(sample):
    assert machine_text_in(sample, fleet.PASSWORD.encode()) == []
