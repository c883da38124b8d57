"""Links to Kafka. The far side is another mesh's Kafka port; `scripts/interop kafka_links` has Apache Kafka there."""

import base64
import json
import os
import shutil
import tarfile
from contextlib import closing

import pytest

from far_systems.event_hubs_mock import CONNECTION_STRING, MAX_REQUEST_BYTES, EventHubsMock
from harness import Client, Keys, Nodes, Sedge, wait_until
from harness.node import PATIENCE_S
from http_client import Certificates
from kafka_support import Kafka, kafka_address, kafka_mesh, with_kafka
from link_support import numbered, stored_count, values_of, wait_caught_up, wait_for_link, wait_stalled, write
from uplink_proxy import UplinkProxy

LINK = "cloud"
PASSWORD = "pä,ss=wörd of the site"


def link(site, remote, *options, password=None):
    secret = [] if password is None else ["--remote-password-file", "-"]
    words = ["link", "create", LINK, "--remote", remote, "--no-wait", "--replace", *secret, *options]
    return Sedge(site).run(*words, stdin=(password or "").encode())


def plain(far):
    return f"kafka://{kafka_address(far)}"


def create_topic(node, topic, *options):
    Sedge(node).run("topic", "create", topic, *options)


def produce(node, topic, records, *options):
    Sedge(node).run("produce", topic, "--input", "json", *options, stdin=json.dumps(records).encode())


def produce_with_kafka(node, topic, records, settings=None):
    producer = Kafka(node).producer(settings)
    producer.list_topics(topic, PATIENCE_S)  # or librdkafka may look for the topic only after a second
    for record in records:
        producer.produce(topic, **record)
    assert producer.flush(PATIENCE_S) == 0


def records_of(node, topic):
    return [json.loads(line) for line in Sedge(node).lines("--json", "consume", topic, "-e")]


def stored(node, topic):
    with Client(node) as client:
        return stored_count(client, topic)


def wait_committed(node, topic, count):
    """Transactions' markers and aborted records take offsets too, so offsets do not tell."""
    wait_until(lambda: stored(node, topic), f"the topic {topic} at {node.data.name}")
    Sedge(node).run("consume", topic, "-n", count)


def expect(site, receiver, topic, values):
    """Of partition 0. Nothing may follow them."""
    wait_committed(receiver, topic, len(values))
    wait_caught_up(site, LINK)
    assert values_of(receiver, topic) == values


def mesh_id(node):
    with Client(node) as client:
        return client.request("hello").fields["mesh_id"]


def incompressible(size):
    return os.urandom(size).replace(b"\n", b".")


@pytest.fixture
def site(new_node):
    return new_node("site").start()


@pytest.fixture
def far(new_node):
    return with_kafka(new_node("far")).start()


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    return Certificates(tmp_path_factory.mktemp("tls"))


# --- Exactly once ---


@pytest.mark.parametrize("direction", ["push", "pull"])
def test_each_record_arrives_once_through_kills_and_lost_responses(new_node, site, direction):
    far = with_kafka(new_node("far"))
    line = UplinkProxy(kafka_address(far))
    far.options += ["--kafka-advertise", line.address]
    create_topic(far.start(), "readings")
    sender, receiver = (site, far) if direction == "push" else (far, site)

    def lose_responses():
        line.loses_responses = True
        values.extend(write(sender, "readings", [b"so that the link is not idle"]))
        wait_until(lambda: line.has_lost_bytes, "a lost response")
        line.cut()
        line.restore()

    values = write(sender, "readings", numbered(0, 5_000, 100))
    link(site, f"kafka://{line.address}", f"--{direction}", "readings", "--rate", "500KB")
    for fault in (site.restart, far.restart, lose_responses, site.restart):
        before = stored(receiver, "readings")
        values += write(sender, "readings", numbered(len(values), len(values) + 3_000, 100))
        wait_until(lambda before=before: stored(receiver, "readings") > before + 1, "the link is at work")
        fault()
    Sedge(site).run("link", "alter", LINK, "--rate", "100MB")
    expect(site, receiver, "readings", values)
    assert wait_caught_up(site, LINK)["delivery"] == "exactly once"
    line.cut()


def test_both_directions_follow_the_leaders_of_three_brokers(new_node, site):
    mesh = kafka_mesh(new_node).start()
    for topic in ("up", "down"):
        mesh.create_topic(topic, 3)
    create_topic(site, "up", "-p", 3)
    brokers = ",".join(map(kafka_address, mesh.nodes))
    link(site, f"kafka://{brokers}", "--push", "up", "--pull", "down")
    written = []

    def exchange():
        far = mesh.running()[0]
        records = [{"key": f"k{n % 20}", "value": str(n)} for n in range(len(written), len(written) + 300)]
        written.extend(records)
        for sender, receiver, topic in ((site, far, "up"), (far, site, "down")):
            produce(sender, topic, records)
            wait_committed(receiver, topic, len(written))
            assert by_key(records_of(receiver, topic)) == by_key(written)

    exchange()
    mesh.leader("up").kill()
    exchange()


def by_key(records):
    """The order within each key counts."""
    return sorted(((each["key"], each["value"]) for each in records), key=lambda pair: pair[0])


def test_a_new_link_goes_on_where_the_far_side_says(site, far):
    create_topic(far, "readings")
    values = write(site, "readings", numbered(0, 100))
    link(site, plain(far), "--push", "readings")
    expect(site, far, "readings", values)
    Sedge(site).run("link", "delete", LINK)
    values += write(site, "readings", numbered(100, 200))
    link(site, plain(far), "--push", "readings")
    expect(site, far, "readings", values)


def test_a_link_that_returns_to_a_former_client_id_doubles_nothing(site, far):
    create_topic(far, "readings")
    values = []
    for options in (["--remote-client-id", "oslo"], [], ["--remote-client-id", "oslo"], []):
        link(site, plain(far), "--push", "readings", *options)
        values += write(site, "readings", numbered(len(values), len(values) + 10))
        expect(site, far, "readings", values)
    wait_until(lambda: Sedge(site).advice("link_cursor_forgotten"), "the notice in health")


def test_a_pull_goes_on_where_a_source_that_was_put_back_has_parted(site, far, tmp_path):
    sent = write(far, "t", numbered(0, 10))
    far.stop()
    shutil.copytree(far.data, tmp_path / "older")
    sent += write(far.start(), "t", numbered(10, 20))
    link(site, plain(far), "--pull", "t")
    expect(site, site, "t", sent)
    site.stop()
    far.stop()
    shutil.rmtree(far.data)
    shutil.move(tmp_path / "older", far.data)
    sent += write(far.start(), "t", numbered(100, 130))
    expect(site.start(), site, "t", sent)


def test_a_far_topic_that_is_made_anew_is_filled_once(site, far):
    create_topic(far, "t")
    sent = write(site, "t", numbered(0, 10))
    link(site, plain(far), "--push", "t")
    expect(site, far, "t", sent)
    Sedge(far).run("topic", "delete", "t")
    create_topic(far, "t")
    expect(site, far, "t", sent + write(site, "t", numbered(10, 20)))


def test_a_pull_leaves_out_aborted_transactions(site, far):
    create_topic(far, "orders")
    producer = Kafka(far).producer({"transactional.id": "shop"})
    producer.init_transactions(PATIENCE_S)
    link(site, plain(far), "--pull", "orders")
    for value in (b"first", b"aborted", b"last"):
        producer.begin_transaction()
        producer.produce("orders", value)
        producer.flush(PATIENCE_S)
        (producer.abort_transaction if value == b"aborted" else producer.commit_transaction)(PATIENCE_S)
    expect(site, site, "orders", [b"first", b"last"])


# --- What arrives, and where ---

RECORDS = [
    {
        "key": b"boiler",
        "value": b"71.5",
        "headers": [("unit", b"C"), ("unit", b"\xff")],
        "timestamp": 1_700_000_000_000,
    },
    {"key": None, "value": b"\0\xff", "headers": [], "timestamp": 1_600_000_000_000},
    {"key": b"gone", "value": None, "headers": [("empty", b"")], "timestamp": 1_700_000_000_001},
    {"key": b"", "value": b"", "headers": [], "timestamp": 1_700_000_000_002},
]


def as_produced(message):
    fields = {"key": message.key(), "value": message.value(), "headers": message.headers() or []}
    return {**fields, "timestamp": message.timestamp()[1]}


@pytest.mark.parametrize("compression", ["zstd", "lz4", "none"])
def test_a_push_keeps_keys_headers_and_times_and_names_the_origin(new_node, far, compression):
    site = with_kafka(new_node("site")).start()
    create_topic(site, "readings")
    create_topic(far, "oslo.readings")
    records = RECORDS * 10
    produce_with_kafka(site, "readings", records)
    link(site, plain(far), "--push", "readings", "--as", "oslo.{topic}", "--compression", compression)
    wait_committed(far, "oslo.readings", len(records))
    prefix = f"{mesh_id(site)}/readings/0/"
    assert [as_produced(each) for each in Kafka(far).read("oslo.readings")] == [
        {**each, "headers": [*each["headers"], ("sedge.origin", f"{prefix}{offset}".encode())]}
        for offset, each in enumerate(records)
    ]


def test_a_pull_keeps_keys_headers_and_times_in_each_codec(new_node, far):
    site = with_kafka(new_node("site")).start()
    create_topic(far, "orders")
    codecs = ("none", "gzip", "snappy", "lz4", "zstd")
    for codec in codecs:
        produce_with_kafka(far, "orders", RECORDS * 10, {"compression.type": codec})
    link(site, plain(far), "--pull", "ord*", "--as", "cloud.{topic}")
    wait_committed(site, "cloud.orders", len(RECORDS) * 10 * len(codecs))
    found = [as_produced(each) for each in Kafka(site).read("cloud.orders")]
    origins = [each["headers"].pop() for each in found]
    assert found == RECORDS * 10 * len(codecs)
    assert origins == [("sedge.origin", f"kafka-{mesh_id(far)}/orders/0/{n}".encode()) for n in range(len(found))]


def test_keys_go_to_kafkas_partitions_if_the_numbers_differ(site, far):
    records = [{"key": f"k{n % 30}", "value": str(n)} for n in range(600)]
    counts = {"fewer": 2, "same": 3, "more": 5}
    for topic, count in counts.items():
        create_topic(far, topic, "-p", count)
        create_topic(far, f"model.{topic}", "-p", count)
        model = [{"key": f"k{n}", "value": b""} for n in range(30)]
        produce_with_kafka(far, f"model.{topic}", model, {"partitioner": "murmur2"})
        create_topic(site, topic, "-p", 3)
        produce(site, topic, records)
        produce(site, topic, [{"value": "no key"}], "-p", 2)
    link(site, plain(far), "--push", ",".join(counts))
    for topic, count in counts.items():
        wait_committed(far, topic, len(records) + 1)
        found = records_of(far, topic)
        places = {(each["key"], each["partition"]) for each in records_of(far, f"model.{topic}")}
        assert {(each.get("key"), each["partition"]) for each in found} == {*places, (None, 2 % count)}
        assert by_key(each for each in found if each.get("key")) == by_key(records)


@pytest.mark.parametrize("direction", ["push", "pull"])
def test_only_the_chosen_keys_are_copied(site, far, direction):
    sender, receiver = (site, far) if direction == "push" else (far, site)
    for node in {sender, far}:
        create_topic(node, "readings")
    keys = ["oslo/a", "bergen/a", None, "oslo/b/c", "bergen/b"]
    produce(sender, "readings", [{"key": key, "value": str(key)} for key in keys])
    link(site, plain(far), f"--{direction}", "readings", "--key", "oslo/#")
    expect(site, receiver, "readings", [b"oslo/a", b"oslo/b/c"])


def test_a_topic_that_is_pushed_and_pulled_has_no_echo(new_node, site, far):
    sites = [site, new_node("other").start()]
    for node in (far, *sites):
        create_topic(node, "chat")
    for node in sites:
        link(node, plain(far), "--push", "chat", "--pull", "chat")
    said = []

    def all_have_heard():
        return all(set(values_of(node, "chat")) == set(said) for node in (far, *sites))

    for turn in range(3):  # an echo would come before the next turn's records
        for node in (far, *sites):
            said += write(node, "chat", [f"{node.data.name} {turn}".encode()])
        wait_until(all_have_heard, f"turn {turn} everywhere")
    for node in sites:
        wait_caught_up(node, LINK)
    for node in (far, *sites):
        assert sorted(values_of(node, "chat")) == sorted(said)


# --- Stalls ---


def wait_topic_stalled(site, topic, reason):
    """Returns the message, once health names the link too."""
    shown = wait_stalled(site, LINK, reason)
    assert shown["state"] == "stalled"
    assert [each["topic"] for each in shown["topics"] if each["stall"]] == [topic]
    assert wait_until(lambda: Sedge(site).advice("link_stalled"), "health names the stall")
    return shown["stall"]["message"]


def test_a_missing_far_topic_stalls_alone_until_it_is_created(site, far):
    create_topic(far, "present")
    values = write(site, "missing", write(site, "present", numbered(0, 10)))
    link(site, plain(far), "--push", "missing,present")
    wait_committed(far, "present", len(values))
    assert "Kafka has no topic 'missing'; create it there" in wait_topic_stalled(site, "missing", "unknown_topic")
    create_topic(far, "missing")
    expect(site, far, "missing", values)


def write_around_a_large_record(site, far):
    """Together the small ones are too large for one batch as well."""
    create_topic(far, "images", "-c", "max_batch_bytes=20KB")
    before, large, after = numbered(0, 50, 1_000), incompressible(30_000), numbered(51, 100, 1_000)
    write(site, "images", [*before, large, *after])
    return before, large, after


def test_too_large_a_record_stalls_its_topic_until_the_far_side_takes_it(site, far):
    before, large, after = write_around_a_large_record(site, far)
    link(site, plain(far), "--push", "images")
    message = wait_topic_stalled(site, "images", "record_too_large")
    assert "offset 50 of partition 0" in message and "max.message.bytes" in message and "--dead-letter" in message
    wait_committed(far, "images", len(before))
    assert values_of(far, "images") == before
    Sedge(far).run("topic", "alter", "images", "max_batch_bytes=1MB")
    link(site, plain(far), "--push", "images", "--priority", 1)  # or it would try again only after half a minute
    expect(site, far, "images", [*before, large, *after])


def test_too_large_a_record_goes_to_the_dead_letter_topic(site, far):
    before, large, after = write_around_a_large_record(site, far)
    link(site, plain(far), "--push", "images", "--dead-letter", "refused")
    expect(site, far, "images", before + after)
    assert values_of(site, "refused") == [large]
    headers = Sedge(site).run("consume", "refused", "-e", "-f", "%h").stdout.decode()
    for part in (f"sedge.link={LINK}", f"sedge.source={mesh_id(site)}/images/0/50", "max.message.bytes"):
        assert part in headers
    wait_for_link(site, LINK, lambda shown: shown["dead_letters"] == 1, "one dead letter")


def test_a_link_to_its_own_kafka_port_stalls(far):
    values = write(far, "readings", numbered(0, 10))
    link(far, plain(far), "--push", "readings")
    wait_for_link(far, LINK, lambda shown: shown["state"] == "stalled", "it stalls")
    assert values_of(far, "readings") == values


# --- TLS and SASL ---


@pytest.fixture(scope="module")
def secured(tmp_path_factory, certificates):
    """The user `oslo` has the permissions that the manual names, for the topics `oslo.*`."""
    folder = tmp_path_factory.mktemp("secured")
    nodes = Nodes(folder, Keys(folder / "keys"))
    node = with_kafka(nodes.make("secured", options=certificates.node_options())).start()
    sedge = Sedge(node)
    sedge.run("user", "add", "oslo", "--password-stdin", stdin=PASSWORD.encode())
    sedge.run("acl", "allow", "oslo", "read", "--topic", "oslo.*", "--group", "sedge.*")
    sedge.run("acl", "allow", "oslo", "write", "--topic", "oslo.*", "--transactional-id", "sedge.*")
    yield node
    nodes.clean_up()


def push_securely(site, secured, topic, *options, password=PASSWORD):
    user = [] if password is None else ["--remote-user", "oslo"]
    return link(site, f"kafkas://{kafka_address(secured)}", "--push", topic, *user, *options, password=password)


def prepare(site, secured, topic):
    create_topic(secured, topic)
    return write(site, topic, numbered(0, 10))


@pytest.mark.parametrize("method", ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "certificate"])
def test_each_way_to_log_in(site, secured, certificates, method):
    values = prepare(site, secured, topic := f"oslo.{method}")
    if method == "certificate":
        certificate, key = certificates.pair("oslo")
        options, password = ["--remote-cert", certificate, "--remote-key", key], None
    else:
        options, password = ["--remote-mechanism", method], PASSWORD
    push_securely(site, secured, topic, "--remote-ca", certificates.ca, *options, password=password)
    expect(site, secured, topic, values)


def test_each_mistake_in_the_login_is_named_and_can_be_mended(site, secured, certificates, tmp_path):
    values = prepare(site, secured, topic := "oslo.mistakes")
    trusted, stranger = ["--remote-ca", certificates.ca], ["--remote-ca", Certificates(tmp_path / "stranger").ca]
    for options, password, reason, advice in (
        (trusted, "wrong", "not_authorized", "refuses the user 'oslo': the user or the password is wrong"),
        (stranger, PASSWORD, "certificate_unknown", "check --remote-ca"),
        (trusted, None, "not_authorized", "--remote-user"),
        ([], PASSWORD, "certificate_unknown", "does not know its CA, so give that with --remote-ca"),
    ):
        push_securely(site, secured, topic, *options, password=password)
        assert advice in wait_stalled(site, LINK, reason)["stall"]["message"]
    assert stored(secured, topic) == 0
    push_securely(site, secured, topic, *trusted)
    expect(site, secured, topic, values)


def test_without_tls_a_password_is_sent_only_if_plain_is_named(site, secured):
    values = prepare(site, secured, topic := "oslo.clear")
    options = ["--push", topic, "--remote-user", "oslo"]
    link(site, plain(secured), *options, password="wrong")
    refusal = wait_stalled(site, LINK, "not_authorized")["stall"]["message"]
    assert "wrong for SCRAM-SHA-256; PLAIN would" in refusal and "--remote-mechanism PLAIN" in refusal
    link(site, plain(secured), *options, "--remote-mechanism", "PLAIN", password=PASSWORD)
    expect(site, secured, topic, values)


def test_a_missing_permission_is_named(site, secured, certificates):
    prepare(site, secured, "bergen.readings")
    push_securely(site, secured, "bergen.readings", "--remote-ca", certificates.ca)
    assert "Write" in wait_topic_stalled(site, "bergen.readings", "not_authorized")


def test_a_secured_mesh_shows_and_stores_no_password(new_node, keys, secured, certificates, tmp_path):
    site = new_node("site", keys=keys, options=["--log-level", "debug", "--segment-bytes", "8MB"]).start()
    sedge, wrong = Sedge(site), "an outdated password"
    values = prepare(site, secured, topic := "oslo.secrets")
    options = ["--remote-ca", certificates.ca, "--remote-mechanism", "PLAIN"]
    commands = [push_securely(site, secured, topic, *options, password=wrong)]
    wait_stalled(site, LINK, "not_authorized")
    commands += [sedge.run("link", "describe", LINK), sedge.run("cluster", "health", ok=False)]
    commands.append(push_securely(site, secured, topic, *options))
    expect(site, secured, topic, values)
    values += write(site.restart(), topic, numbered(10, 20))
    expect(site, secured, topic, values)

    for form in ([], ["--json"]):
        commands += [sedge.run(*form, "link", "describe", LINK), sedge.run(*form, "link", "list")]
    sedge.run("debug", "bundle", tmp_path / "bundle.tar.gz")
    sedge.run("backup", tmp_path / "backup")
    places = {"the commands": b"".join(done.stdout + done.stderr for done in commands)}
    with tarfile.open(tmp_path / "bundle.tar.gz") as bundle:
        places |= {each.name: bundle.extractfile(each).read() for each in bundle if each.isfile()}
    assert site.stop() == 0
    files = [site.log_path, secured.log_path, *site.data.rglob("*"), *(tmp_path / "backup").rglob("*")]
    places |= {str(path): path.read_bytes() for path in files if path.is_file()}
    assert any(kafka_address(secured).encode() in places.get(str(path), b"") for path in site.data.rglob("*"))
    for secret in (PASSWORD.encode(), wrong.encode()):
        forms = [secret, secret.hex().encode(), base64.b64encode(secret)[:-4], secret[-11:]]
        assert [place for place, content in places.items() if any(form in content for form in forms)] == []


# --- Event Hubs ---


@pytest.fixture
def hubs(certificates):
    with closing(EventHubsMock(certificates)) as mock:
        yield mock


@pytest.fixture
def store(new_node, hubs):
    """The node behind the mock. It would take more than the mock does."""
    node = with_kafka(new_node("store"), "--kafka-advertise", hubs.address).start()
    create_topic(node, "readings", "-c", "max_batch_bytes=4MB")
    hubs.start(kafka_address(node))
    return node


@pytest.fixture
def link_to_hubs(site, hubs, certificates):
    def create(*options, password=CONNECTION_STRING):
        link(site, f"kafkas://{hubs.address}", "--remote-ca", certificates.ca, *options, password=password)

    return create


PROFILE = ("--remote-profile", "event-hubs")


def test_the_profile_keeps_to_the_limits_of_event_hubs(site, hubs, store, link_to_hubs):
    create_topic(site, "readings", "-c", "max_batch_bytes=4MB")
    values = [b"%d " % n + b"compressible " * 80 for n in range(4_000)]
    largest, too_large = b"x" * (MAX_REQUEST_BYTES - 2_000), b"y" * MAX_REQUEST_BYTES
    write(site, "readings", [*values, largest, too_large, b"last"])
    orders = write(store, "orders", numbered(0, 10))
    link_to_hubs(*PROFILE, "--push", "readings", "--pull", "orders", "--dead-letter", "refused")
    values += [largest, b"last"]
    expect(site, store, "readings", values)
    expect(site, site, "orders", orders)
    assert values_of(site, "refused") == [too_large]
    (delivery,) = [line for line in Sedge(site).lines("link", "describe", LINK) if line.startswith("delivery")]
    assert "at least once" in delivery

    for interruption in (hubs.close_connections, site.restart):
        interruption()
        values += write(site, "readings", numbered(len(values), len(values) + 10))
        expect(site, store, "readings", values)
    assert hubs.violations == []


def test_without_transactions_a_lost_response_loses_nothing(site, hubs, store, link_to_hubs):
    hubs.responses_to_lose = 2
    values = write(site, "readings", numbered(0, 3_000, 1_000))
    link_to_hubs(*PROFILE, "--push", "readings")
    wait_until(lambda: values[-1] in values_of(store, "readings"), "the last record")
    wait_caught_up(site, LINK)
    assert list(dict.fromkeys(values_of(store, "readings"))) == values
    assert hubs.responses_to_lose == 0 and hubs.violations == []


def test_a_cluster_that_lists_no_transactions_needs_no_profile(site, hubs, store, link_to_hubs):
    hubs.lists_transactions = False
    values = write(site, "readings", numbered(0, 10))
    link_to_hubs("--push", "readings", "--remote-user", "$ConnectionString", "--compression", "none")
    expect(site, store, "readings", values)
    assert wait_caught_up(site, LINK)["delivery"].startswith("at least once") and hubs.violations == []


@pytest.mark.parametrize("violation", ["a transaction", "compression"])
def test_the_mock_refuses_a_link_without_the_profile(site, hubs, store, link_to_hubs, violation):
    hubs.lists_transactions = violation == "a transaction"
    write(site, "readings", [b"compressible " * 80])
    link_to_hubs("--push", "readings", "--remote-user", "$ConnectionString")
    wait_until(lambda: violation in hubs.violations, violation)
    assert stored(store, "readings") == 0


def test_a_missing_tls_and_a_wrong_connection_string_are_named(site, hubs, store, link_to_hubs):
    link(site, f"kafka://{hubs.address}", "--push", "readings")
    assert "kafkas://" in wait_for_link(site, LINK, lambda shown: shown["stall"], "it stalls")["stall"]["message"]
    link_to_hubs(*PROFILE, "--push", "readings", password="Endpoint=sb://mock.test/;SharedAccessKey=wrong")
    assert "refuses the user '$ConnectionString'" in wait_stalled(site, LINK, "not_authorized")["stall"]["message"]
