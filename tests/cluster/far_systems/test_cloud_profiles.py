"""Links to strict mocks of AWS IoT Core, Azure IoT Hub and a broker without MQTT 5."""

import ssl
import time

import pytest

from far_systems.broker_support import (
    client_certificate,
    counted,
    issue,
    link_to,
    secret_file,
    stored_through,
    write_records,
)
from far_systems.mock_brokers import KB, V5, V311, AwsIotCore, AzureIotHub, OldBroker
from harness import Sedge, wait_until
from http_client import Certificates
from link_support import wait_caught_up, wait_for_link, wait_stalled
from mqtt_support import stored

AWS = ("--remote-profile", "aws-iot")
AZURE = ("--remote-profile", "azure-iot")
AZURE_USER = "localhost/oslo/?api-version=2021-04-12"
EVENTS = "devices/oslo/messages/events/"


@pytest.fixture
def certificates(tmp_path):
    return Certificates(tmp_path / "tls")


def service_tls(certificates, client_certificates=ssl.CERT_NONE):
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=certificates.ca)
    context.load_cert_chain(*issue(certificates, "service", "DNS:localhost"))
    context.verify_mode = client_certificates
    return context


@pytest.fixture
def aws(certificates):
    with AwsIotCore(service_tls(certificates, ssl.CERT_REQUIRED)) as mock:
        yield mock


@pytest.fixture
def azure(certificates):
    with AzureIotHub(service_tls(certificates)) as mock:
        yield mock


@pytest.fixture
def as_thing(certificates):
    return ["--remote-ca", certificates.ca, *client_certificate(certificates)]


@pytest.fixture
def as_device(certificates, tmp_path):
    token = secret_file(tmp_path / "token", AzureIotHub.TOKEN)
    return ["--remote-ca", certificates.ca, "--remote-user", AZURE_USER, "--remote-password-file", token]


def expect_messages(mock, records):
    """They arrive once, on one connection that breaks no rule."""
    wait_until(lambda: mock.broken_rules or len(mock.messages) >= len(records), f"{len(records)} messages")
    assert mock.broken_rules == []
    assert [(each.topic, each.payload.decode()) for each in mock.messages] == records
    assert len(mock.sessions) == 1


def expect_dead_letters(node, records):
    wait_for_link(node, "far", lambda link: link["dead_letters"] == len(records), "the dead letters")
    assert stored(node, "refused") == records


def expect_pull(node, mock, topic):
    wait_caught_up(node, "far")
    mock.sessions[0].deliver(topic, b"open", number=7)
    wait_until(lambda: mock.sessions[0].acknowledged == [7], "the PUBACK")
    assert stored(node) == [(topic, "open")]


# --- AWS IoT Core ---


@pytest.mark.parametrize(
    ("records", "least_s"),
    [(counted(0, 200), 199 / 100), ([("image", f"{n}" * 120 * KB) for n in range(8)], 7 * 120 / 512)],
    ids=["messages", "bytes"],
)
def test_a_backlog_keeps_to_the_rates_of_aws(node, aws, as_thing, records, least_s):
    write_records(node, "t", records)
    link_to(node, aws.url, "--push", "t", *AWS, *as_thing)
    expect_messages(aws, records)
    assert time.monotonic() - aws.sessions[0].began >= least_s


@pytest.mark.parametrize("version", ["3.1.1", "5"])
def test_what_exceeds_a_limit_of_aws_is_never_sent(node, aws, as_thing, version):
    fitting = [("large", "x" * 128 * KB), ("t" * 252, "long"), ("2/3/4/5/6/7/8", "deep")]
    beyond = [("large", "x" * (128 * KB + 1)), ("t" * 253, "long"), ("2/3/4/5/6/7/8/9", "deep")]
    write_records(node, "t", [each for pair in zip(beyond, fitting, strict=True) for each in pair])
    options = ["--as", "osl/", "--dead-letter", "refused", "--mqtt-version", version]
    link_to(node, aws.url, "--push", "t", *options, *AWS, *as_thing)
    expect_messages(aws, [(f"osl/{key}", value) for key, value in fitting])
    expect_dead_letters(node, beyond)


def test_aws_gets_its_filters_eight_at_a_time(node, aws, as_thing):
    filters = [f"orders/{number}/#" for number in range(20)]
    link_to(node, aws.url, "--pull", ",".join(filters), *AWS, *as_thing)
    expect_pull(node, aws, "orders/19/valve")
    assert (sorted(aws.sessions[0].filters), aws.broken_rules) == (sorted(filters), [])


def test_aws_on_port_443_gets_alpn_and_its_name(own_network, new_node, certificates, as_thing):
    tls, names = service_tls(certificates, ssl.CERT_REQUIRED), []
    tls.set_alpn_protocols([AwsIotCore.ALPN])
    tls.sni_callback = lambda _socket, name, _context: names.append(name)
    node = new_node().start()
    with AwsIotCore(tls, port=443) as aws:
        records = write_records(node, "t", counted(0, 3))
        link_to(node, aws.url, "--push", "t", *AWS, *as_thing)
        expect_messages(aws, records)
    assert names[0] == "localhost"


# --- Azure IoT Hub ---


def test_azure_gets_the_key_as_a_property_of_the_device_s_event(node, azure, as_device):
    fitting = [("plant/heat 1+", "warm"), (None, "keyless"), ("image", "x" * 255 * KB), *counted(0, 100, "n")]
    beyond = [("image", "x" * 256 * KB)]
    write_records(node, "t", [*fitting[:3], *beyond, *fitting[3:]])
    orders = "devices/oslo/messages/devicebound/"
    link_to(node, azure.url, "--push", "t", "--pull", f"{orders}#", "--dead-letter", "refused", *AZURE, *as_device)
    bags = ["key=plant%2Fheat%201%2B", "", "key=image", *["key=n"] * 100]
    expect_messages(azure, [(EVENTS + bag, value) for bag, (_, value) in zip(bags, fitting, strict=True)])
    expect_dead_letters(node, beyond)
    expect_pull(node, azure, f"{orders}%24.mid=1")
    assert azure.offered_versions == [V311]


# --- Both ---


def test_without_the_profile_the_services_hang_up(node, aws, as_thing, azure, as_device):
    """This also shows that the mocks are strict."""
    write_records(node, "t", counted(0, 1_000))
    link_to(node, aws.url, "--push", "t", *as_thing, name="aws")
    link_to(node, azure.url, "--push", "t", "--remote-client-id", "oslo", *as_device, name="azure")
    assert wait_until(lambda: aws.broken_rules, "AWS hangs up")[0] == "100 publishes a second"
    assert wait_until(lambda: azure.broken_rules, "Azure hangs up")[0] == "only the device's events"


def test_a_broker_that_takes_nothing_does_not_turn_the_backlog_into_dead_letters(node, azure, as_device):
    records = write_records(node, "t", counted(0, 50))
    link = [azure.url, "--push", "t", "--dead-letter", "refused", "--remote-client-id", "oslo", *as_device]
    link_to(node, *link)
    shown = wait_stalled(node, "far", "bad_request")
    assert "hangs up at every message" in shown["stall"]["message"] and "--remote-profile" in shown["stall"]["message"]
    assert shown["dead_letters"] <= 3

    link_to(node, *link, *AZURE, "--replace")
    wait_until(lambda: b"49" in [each.payload for each in azure.messages], "the last message")
    arrived = {each.payload.decode() for each in azure.messages}
    missing = [record for record in records if record[1] not in arrived]
    assert len(missing) <= 3 and (not missing or set(missing) <= set(stored(node, "refused")))


def test_a_link_that_a_service_would_refuse_is_not_created(node, aws, azure):
    for options, words in (
        ([aws.url, *AWS, "--remote-client-id", "c" * 129], "the client id may have 128 bytes"),
        ([azure.url, *AZURE], "needs a user such as"),
        ([azure.url, *AZURE, "--remote-user", AZURE_USER, "--mqtt-version", "5"], "has only MQTT 3.1.1"),
        ([aws.url, "--remote-profile", "event-hubs"], "only for a link to kafkas://"),
        ([aws.url, "--remote-profile", "aws"], "must be aws-iot, azure-iot or event-hubs"),
    ):
        done = Sedge(node).run("link", "create", "far", "--push", "t", "--remote", *options, ok=False)
        assert done.returncode == 2 and words in done.stderr.decode()
    assert Sedge(node).json("link", "list")["links"] == []


# --- A broker without MQTT 5 ---


def test_the_link_falls_back_to_3_1_1_by_itself(node):
    with OldBroker() as broker:
        records = write_records(node, "t", counted(0, 100))
        link_to(node, broker.url, "--push", "t", "--key", "plant/#", "--pull", "orders/#")
        expect_messages(broker, records)
        assert broker.offered_versions == [V5, V311]
        assert wait_caught_up(node, "far")["delivery"] == "at least once, with MQTT 3.1.1"
        broker.sessions[0].deliver("orders/1", b"open")
        assert stored_through(node, ("orders/1", "open")) == [("orders/1", "open")]


def test_a_broker_that_closes_without_a_response_needs_the_version(node):
    with OldBroker() as broker:
        broker.version_refusal = b""
        records = write_records(node, "t", counted(0, 3))
        link_to(node, broker.url, "--push", "t")
        wait_for_link(node, "far", lambda link: "--mqtt-version 3.1.1" in str(link["stall"]), "the advice")
        link_to(node, broker.url, "--push", "t", "--mqtt-version", "3.1.1", "--replace")
        expect_messages(broker, records)


@pytest.mark.parametrize(
    ("options", "reason", "words"),
    [
        (["--pull", "#"], "would_echo", "lacks MQTT 5"),
        (["--mqtt-version", "5"], "not_mqtt", "does not speak this version of MQTT"),
    ],
    ids=["overlapping_filters", "demanded"],
)
def test_a_link_that_needs_5_stalls(node, options, reason, words):
    with OldBroker() as broker:
        write_records(node, "t", counted(0, 3))
        link_to(node, broker.url, "--push", "t", *options)
        assert words in wait_stalled(node, "far", reason)["stall"]["message"]
        assert broker.messages == []
