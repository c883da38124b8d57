"""A hub sees the sites of older releases, which send no reports."""

import pytest

from harness import Keys, Sedge, wait_until
from link_support import add_link_user, create_link, write
from releases import RELEASES


@pytest.mark.parametrize("release", [each for each in RELEASES if each.storage_format in (2, 3)], ids=str)
@pytest.mark.parametrize("is_secured", [False, True])
def test_an_older_site_is_listed_and_returns_after_it_is_forgotten(new_node, tmp_path, release, is_secured):
    site, hub = new_node("site"), new_node("hub", keys=Keys(tmp_path / "keys") if is_secured else None).start()
    site.program = release.programs / "sedged"
    write(site.start(), "readings", [b"first"])
    if is_secured:
        add_link_user(hub)
    create_link(site, "up", hub, "--push", "readings")

    def idle_sites():
        return [each for each in Sedge(hub).json("site", "list")["sites"] if each["silent_ms"] >= 1_500]

    [listed] = wait_until(idle_sites, "the hub lists the site")
    assert listed["state"] == "heard"
    Sedge(hub).run("site", "forget", listed["name"])
    write(site, "readings", [b"second"])
    assert [each["name"] for each in wait_until(idle_sites, "the site returns")] == [listed["name"]]
