"""`sedge link` as an operator uses it, and what becomes of a link's secret key. test_links.py tests the copying."""

import json
import re
import subprocess
import tarfile

from harness import Keys, Mesh, Sedge, wait_until
from harness.node import BIN, PATIENCE_S, free_base_port
from harness.users import add_user


def nowhere():
    return f"127.0.0.1:{free_base_port()}"


def complaint(sedge, code, *words):
    done = sedge.run("link", *words, ok=False)
    assert (done.returncode, done.stdout) == (code, b""), done.stderr
    return done.stderr.decode()


def remote_keys(keys):
    return ["--remote-mesh-key", keys.mesh.public_file, "--remote-identity", keys.identity.secret_file]


def test_a_link_is_managed_through_any_node(new_node):
    mesh = Mesh(new_node, 3)
    mesh.nodes[2].options += ["--label", "uplink=true"]
    first, second, _ = (Sedge(node) for node in mesh.start().nodes)
    remote = nowhere()
    create = ["link", "create", "hub", "--remote", f"tcp://{remote}", "--push", "plant.*, alarms", "--pull", "settings"]
    create += ["--as", "oslo.{topic}", "--rate", "50KB/s", "--priority", "2", "--priority", "alarms=9", "--no-wait"]
    assert first.lines(*create) == ["link hub created"]
    assert second.json(*create)["changed"] is False
    assert first.run(*create).stderr == b"sedge: warning: there is no topic 'alarms' to push yet\n"
    assert "--replace" in complaint(first, 1, *create[1:], "--keep-until-sent")
    assert first.json(*create, "--keep-until-sent", "--replace")["keep_until_sent"]

    wait_until(lambda: "unreachable" in (second.advice("link_stalled") or ""), "health shows the stall")
    shown = dict(line.split("\t") for line in first.lines("link", "describe", "hub") if line.count("\t") == 1)
    assert re.fullmatch(r"stalled for \w+", shown["state"]) and shown["reason"].endswith("[unreachable]")
    assert (shown["runs on"], shown["rate limit"], shown["priority"]) == ("n3", "50KB/s", "2,alarms=9")
    assert mesh.nodes[1].metrics()['sedge_link_stalled{link="hub",reason="unreachable"}'] == 1
    row = dict(zip(*(line.split("\t") for line in first.lines("link", "list")), strict=True))
    assert (row["LINK"], row["STATE"], row["REMOTE"], row["PUSH"]) == ("hub", "stalled", remote, "plant.*,alarms")

    mesh.nodes[2].kill()
    wait_until(lambda: second.json("link", "describe", "hub")["node"] == "n1", "the link fails over")
    assert second.lines("link", "pause", "hub") == ["link hub paused"]
    assert first.lines("link", "pause", "hub") == ["link hub is paused already"]
    assert first.json("link", "list")["links"][0]["state"] == "paused" and not first.advice("link_stalled")
    assert first.json("link", "alter", "hub", "--rate", "0")["rate_limit"] is None
    assert first.json("link", "resume", "hub")["paused"] is False
    words = [BIN / "sedge", "__complete", "-n", first.nodes, "--timeout", first.timeout, "link", "delete", "h"]
    assert b"hub" in subprocess.run(words, capture_output=True, timeout=PATIENCE_S * 2, check=True).stdout
    assert "did you mean 'hub'" in complaint(first, 1, "delete", "hup")
    assert first.json("link", "delete", "hub") == {"link": "hub", "deleted": True}
    assert first.json("link", "list") == {"links": []}


def test_mistakes_are_named_and_store_nothing(node, tmp_path):
    sedge, far = Sedge(node), Keys(tmp_path / "far", "site")
    create = ["create", "hub", "--remote", nowhere()]
    for words, cause in (
        ([], "--push"),
        (["--push", "t", "--remote", "hub"], "HOST:PORT"),
        (["--push", "t\x1b[2J"], "not valid"),
        (["--push", "t", "--as", "{site}"], "{topic}"),
        (["--push", "t", "--as", ""], "--as is empty"),
        (["--push", "t", "--rate", "fast"], "500KB"),
        (["--push", "t", "--priority", "high"], "0 to 1000"),
        (["--pull", "t", "--keep-until-sent"], "topics to push"),
        (["--push", "t", *remote_keys(far)[:2]], "--remote-identity"),
        (["--push", "t", *remote_keys(far)[:3], far.identity.public_file], "only a public key"),
    ):
        said = complaint(sedge, 2, *create, *words)
        assert cause in said and "\x1b" not in said
    assert "its own mesh" in complaint(sedge, 1, "create", "hub", "--remote", node.address, "--push", "t")
    assert "say what to change" in complaint(sedge, 2, "alter", "hub")
    assert sedge.json("link", "list") == {"links": []}
    assert b"unencrypted" in sedge.run("link", *create, "--push", "t", "--no-wait", *remote_keys(far)).stderr
    assert sedge.advice("link_secret_unsealed")


def test_the_secret_key_survives_a_rotation_and_appears_nowhere(new_node, keys, tmp_path):
    hub = new_node("hub", keys=Keys(tmp_path / "far"), options=["--segment-bytes", "16MB"]).start()
    far = add_user([hub], "site", [("manage", "topic", "*")])
    options = ["--segment-bytes", "16MB", "--log-level", "debug"]
    site = new_node("site", keys=keys, options=options).start()
    said = []

    def run(*words, ok=True, user=None):
        done = Sedge(site, keys=user).run(*words, ok=ok)
        assert ok or done.returncode != 0
        said.append(done.stdout + done.stderr)
        return said[-1]

    def restart_until(state, new_keys, *more):
        assert site.stop() == 0
        site.keys, site.options = new_keys, [*options, *map(str, more)]
        site.start()
        wait_until(lambda: json.loads(run("--json", "link", "describe", "hub"))["state"] == state, state)

    create = ["link", "create", "hub", "--remote", hub.address, "--push", "t", *remote_keys(far)]
    assert b"only the admin" in run(*create, ok=False, user=add_user([site], "ann", [("manage", "topic", "*")]))
    run(*create[:-1], far.identity.secret.decode(), ok=False)  # the key in place of its file
    run(*create)
    second = Keys(tmp_path / "second")
    restart_until("caught_up", second, "--previous-mesh-secret", keys.mesh.secret_file)
    wait_until(lambda: "link_secrets_resealed" in site.log_path.read_text(), "the new mesh secret seals it")
    restart_until("caught_up", second)
    restart_until("stalled", Keys(tmp_path / "third"))  # without a rotation
    assert b"secret_unreadable" in run("link", "describe", "hub")
    run(*create)
    wait_until(lambda: b"caught_up" in run("link", "list"), "the link works again")

    run("debug", "bundle", tmp_path / "bundle.tar.gz")
    with tarfile.open(tmp_path / "bundle.tar.gz") as bundle:
        files = {each.name.rpartition("/")[2]: bundle.extractfile(each).read() for each in bundle if each.isfile()}
    assert site.stop() == 0
    stored = [path.read_bytes().rstrip(b"\0") for path in site.data.rglob("*") if path.is_file()]
    # The search does find what is public.
    assert far.identity.public in files["links.json"] and any(far.identity.public in each for each in stored)
    for text in (*said, *files.values(), *stored, site.log_path.read_bytes()):
        assert not any(form in text for form in far.identity.secret_forms())
