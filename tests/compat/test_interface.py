"""The flags, settings, output fields, exit codes and metrics of the last release are still there."""

import json

import interface
from releases import PREVIOUS
from samples import VERSIONS, missing_from

# All that the old default allowed still works.
RAISED_LIMITS = {'"mqtt_max_packet": "1MB"': '"mqtt_max_packet": "4MB"'}
# The changelog has a step for each.
CHANGED_DEFAULTS = {
    '"http_monitoring": "open"': '"http_monitoring": "auto"',
    '"default_replicas": 1': '"default_replicas": "auto"',
}


def test_nothing_was_removed_or_changed(new_node, tmp_path):
    observed = interface.observe(new_node, tmp_path)
    assert set(interface.LATER_COMMANDS) <= observed["commands"].keys()
    for version in sorted({PREVIOUS.samples, VERSIONS[-1]}):
        text = (version / "interface.json").read_text()
        for old, new in (RAISED_LIMITS | CHANGED_DEFAULTS).items():
            text = text.replace(old, new)
        assert missing_from(observed, json.loads(text), version.name) == []


def test_the_comparison_allows_only_additions():
    old = {"exit": 0, "json": [{"topic": "str"}]}
    assert missing_from({"exit": 0, "json": [{"topic": "str", "bytes": "int"}], "more": 1}, old) == []
    assert missing_from({"exit": 1, "json": [{"name": "str"}]}, old) == ["/exit is 1, not 0", "/json/0/topic is gone"]
    assert missing_from({"exit": 0, "json": []}, old) == ["/json has 0 entries, not 1"]
