"""Observes the public interface of the built programs: options, defaults, output fields, exit codes and metrics."""

import json
import os
import re
import shlex
import subprocess
import tomllib
import urllib.error
import urllib.request

from harness import Sedge, wait_until
from harness.node import BIN, PATIENCE_S, free_base_port

# These run in this order against one node. Each reads INPUT.
COMMANDS = [
    "--json topic create t -p 2 -r 1 -c retention=1d -c min_insync=1 -c retention_bytes=1GB",
    "--json topic create u --partitions 1 --replicas 1 --config durability=os --config cleanup=delete",
    "--json topic alter t max_batch_bytes=1MB",
    "--json produce t -K : -p 0 -H unit=kelvin -z zstd --acks all -v",
    "--json produce t --key k --partition 0 --header a=b --compression lz4 --acks 1 --verbose",
    "--json topic list",
    "--json topic describe t",
    "--json consume t -e",
    "--json consume t -g alarms -e",
    "--json group list",
    "--json group describe alarms",
    "--json group seek alarms --topic t -p 0 --to 1",
    "--json group delete alarms",
    "--json cluster info",
    "--json cluster voters",
    "--json cluster health",
    "--json topic recover t --accept-loss",
    "--json topic delete u",
    "consume t -e",
    r"consume t -o beginning -e -f '%t %p %o %k %v %h\n'",
    "consume t --partition 0 --offset -1 --exit",
    "consume t -p 0 -o 1 -n 2",
    "consume t -o end -e",
    "consume t -o @2020-01-01 -e --label site=oslo",
    "consume t -o @1577836800 -e",
    "consume t -o @1577836800000 -e",
    "topic create t",
    "topic create v -r 3",
    "topic create v -c no_such_key=1",
    "topic describe missing",
    "group describe missing",
    "consume missing -e",
    "topic create",
    "topic create v -p many",
    "no-such-command",
]
# Not every release has these. Only those that succeed are recorded.
LATER_COMMANDS = [
    "--json topic create s -c cleanup=compact",
    "--json topic compact s",
    "--json user add pump --public-key " + "a" * 40,
    "--json acl allow pump read --topic t",
    "--json acl list",
    "--json user list",
    "--json transaction list",
    "--json link list",
    "--json cluster wait",
    "--json mqtt rule add plant/# t",
    "--json mqtt rule list",
    "--json kv put s k v",
    "--json kv get s k",
    "--json kv list s",
    "--json kv delete s k",
    "consume t -e --key boiler",
]
INPUT = b"boiler:71.5\npump:\xff\xfe\n"
HTTP_METHODS = {"get", "put", "post", "patch", "delete"}

# A valid value, other than the default, for each configuration key.
SETTINGS = {
    **dict.fromkeys(("listen", "advertise", "peer_listen", "stream_listen", "http_listen"), "127.0.0.1:9001"),
    **dict.fromkeys(("probe_interval", "broken_connection_timeout"), "400ms"),
    **dict.fromkeys(("digest_interval", "replica_lag", "replace_voter", "retention_check_interval"), "20s"),
    **dict.fromkeys(("producer_expiry", "default_retention", "segment_max_age"), "3d"),
    **dict.fromkeys(("segment_bytes", "cut_off_bytes", "recent_bytes", "max_unsynced_bytes"), "32MB"),
    **dict.fromkeys(("max_reply_bytes", "max_reply_bytes_per_connection"), "20MB"),
    **dict.fromkeys(("max_waiting_fetches", "max_waiting_fetches_per_connection"), 2000),
    **{"max_transactional_ids": 500, "transactional_id_expiry": "3d", "transaction_warning": "20s"},
    **dict.fromkeys(("max_connections", "max_producers_per_partition"), 500),
    **{"data": "/srv/sedge", "name": "edge1", "probe_timeout": "50ms", "log_level": "debug", "voters": 3},
    **{"read_threads": 2, "http": False, "busy_poll": False, "trust_clock": True},
    **{"join": ["127.0.0.1:9101"], "labels": {"site": "oslo"}},
}


def run(program, *words, **variables):
    environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
    environment |= {"SEDGE_CONFIG": "/dev/null"} if program == "sedged" else {}
    command = [BIN / program, *words]
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, env=environment | variables)


def shape_of(value):
    """The fields and types of a JSON value. The first entry of an array stands for all."""
    if isinstance(value, dict):
        return {key: shape_of(each) for key, each in value.items()}
    if isinstance(value, list):
        return {"[]": shape_of(value[0])} if value else {}
    return type(value).__name__


def json_documents(text):
    while text := text.lstrip():
        document, end = json.JSONDecoder().raw_decode(text)
        text = text[end:]
        yield document


def observe_commands(node):
    seen = {}
    for command in COMMANDS + LATER_COMMANDS:
        done = Sedge(node).run(*shlex.split(command), stdin=INPUT, ok=False)
        if command in LATER_COMMANDS and done.returncode != 0:
            continue
        seen[command] = {"exit": done.returncode}
        if command.startswith("--json"):
            seen[command]["json"] = [shape_of(each) for each in json_documents(done.stdout.decode())]
        elif command.startswith("consume"):
            seen[command]["stdout"] = done.stdout.decode("latin-1")
    nobody = f"127.0.0.1:{free_base_port()}"
    seen["no node"] = {"exit": run("sedge", "--nodes", nobody, "--timeout", "200ms", "topic", "list").returncode}
    seen["SEDGE_NODES"] = {"exit": run("sedge", "topic", "describe", "t", SEDGE_NODES=node.address).returncode}
    return seen


def observe_flags(*command):
    """The flags in the help of the command, and of all commands below it."""
    done = run(*command, "--help")
    assert done.returncode == 0, done.stderr
    options = re.findall(r"^ +((?:\w+,)?-[-\w]+(?:, ?-[-\w]+)*)", done.stdout, re.MULTILINE)
    seen = {" ".join(command): dict.fromkeys(re.findall(r"(?<![\w-])--?\w[-\w]*", " ".join(options)), True)}
    listed = "".join(re.findall(r"^(?:Commands|Subcommands):\n((?:.+\n)+)", done.stdout, re.MULTILINE))
    for verb in re.findall(r"^  ([a-z][-\w]*)", listed, re.MULTILINE):
        seen |= observe_flags(*command, verb)
    return seen


def spellings(key, value):
    """The setting as a TOML line, as command-line words, and as an environment variable's value."""
    if key == "labels":
        return 'labels = { site = "oslo" }', ["--label", "site=oslo"], "site=oslo"
    text = value[0] if isinstance(value, list) else str(value).lower() if isinstance(value, bool) else str(value)
    flag = "--" + key.replace("_", "-")
    return f"{key} = {json.dumps(value)}", [flag] if key == "trust_clock" else [flag, text], text


def observe_configuration(folder):
    def check(*words, **variables):
        done = run("sedged", "--check", *words, **variables)
        return tomllib.loads(done.stdout) if done.returncode == 0 else {}

    defaults = {key: value for key, value in check().items() if key != "name"}  # the default name is the host's
    seen = {"defaults": defaults, "unknown flag": run("sedged", "--check", "--no-such-flag").returncode}
    seen["bad value"] = run("sedged", "--check", "--voters", "4").returncode
    for key, value in SETTINGS.items():
        line, words, text = spellings(key, value)
        (folder / "sedge.toml").write_text(line + "\n")
        seen[key] = {
            "file": check("--config", folder / "sedge.toml").get(key),
            "flag": check(*words).get(key),
            "variable": check(**{f"SEDGE_{key.upper()}": text}).get(key),
        }
    return seen


def observe_http(node):
    def get(route):
        with urllib.request.urlopen(f"http://127.0.0.1:{node.port + 79}{route}", timeout=PATIENCE_S) as response:
            return response.status, response.read().decode()

    wait_until(lambda: node.metric("sedge_messages_received_total") >= len(COMMANDS), "the metrics are current")
    metrics = get("/metrics")[1]
    routes = json.loads(get("/api/v1/openapi.json")[1])["paths"]
    return {
        "routes": {path: dict.fromkeys(sorted(HTTP_METHODS & each.keys()), True) for path, each in routes.items()},
        "/healthz": get("/healthz")[0],
        "/metrics": dict(re.findall(r"^# TYPE (\S+) (\S+)$", metrics, re.MULTILINE)),
    }


def observe(new_node, folder):
    node = new_node(options=["--name", "n1", "--label", "site=oslo", "--segment-bytes", "8MB"]).start()
    return {
        "ready line": dict.fromkeys(re.findall(r"(\w+)=", node.ready_line), True),
        "commands": observe_commands(node),
        "http": observe_http(node),
        "exit after SIGTERM": node.stop(),
        "flags": observe_flags("sedged") | observe_flags("sedge"),
        "configuration": observe_configuration(folder),
    }
