"""A site and its hub work together while one of them runs the last release, and after its upgrade."""

from collections.abc import Callable
from pathlib import Path

import pytest

from harness import Keys, Node, Sedge, wait_until
from harness.node import BIN
from link_support import add_link_user, create_link, expect, numbered, write
from releases import PREVIOUS


@pytest.mark.parametrize("older", ["site", "hub"])
@pytest.mark.parametrize("is_secured", [False, True])
def test_a_link_copies_each_record_once_through_the_upgrade_of_one_side(
    new_node: Callable[..., Node], tmp_path: Path, older: str, is_secured: bool
) -> None:
    site, hub = new_node("site"), new_node("hub", keys=Keys(tmp_path / "keys") if is_secured else None)
    old = site if older == "site" else hub
    old.program = PREVIOUS.programs / "sedged"
    readings, orders = write(site.start(), "readings", numbered(0, 10)), write(hub.start(), "orders", numbered(0, 10))
    if is_secured:
        add_link_user(hub)
    create_link(site, "up", hub, "--push", "readings", "--pull", "orders")

    def check() -> None:
        expect(hub, "readings", readings)
        expect(site, "orders", orders)
        assert len(wait_until(lambda: Sedge(hub).json("site", "list")["sites"], "the hub lists the site")) == 1

    check()
    assert old.stop() == 0
    old.program = BIN / "sedged"
    old.start()
    readings += write(site, "readings", numbered(10, 20))
    orders += write(hub, "orders", numbered(10, 20))
    check()
