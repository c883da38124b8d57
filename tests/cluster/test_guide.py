"""The shell examples of each page of the guide, typed word for word after the README's quick start."""

import pytest

from harness.examples import ROOT, Reader, shell_blocks
from harness.net import Net, network_missing

GUIDE = ROOT / "docs/guide"
# These start from empty machines, and have tests of their own.
OTHER_PAGES = ("tutorial.md", "install.md")

# The blocks that are not typed: the page, a text that only this block has, and the reason.
NOT_RUN = [
    ("backup.md", "sudo tar", "needs the installed systemd service"),
    ("from-mosquitto.md", "/etc/mosquitto", "needs the files of an installed Mosquitto"),
    ("operations.md", "--new-identity", "needs the installed systemd service"),
    ("operations.md", "force-quorum", "is rejected unless a mesh has lost its majority"),
    ("recipes.md", "cryptsetup", "erases a partition, and needs the kernel's device mapper"),
]


def blocks_to_run(page):
    left_out = [text for name, text, _ in NOT_RUN if name == page]
    return [block for block in shell_blocks(GUIDE / page) if not any(text in block for text in left_out)]


PAGES = sorted(page.name for page in GUIDE.glob("*.md") if page.name not in OTHER_PAGES and blocks_to_run(page.name))


@pytest.fixture
def own_network():
    """The default ports are free in it, and nothing else is within reach."""
    if reason := network_missing():
        pytest.skip(reason)
    net = Net(0)
    yield
    net.clean_up()


@pytest.fixture
def reader(own_network, tmp_path):
    reader = Reader(tmp_path)
    yield reader
    reader.clean_up()


@pytest.mark.parametrize("page", PAGES)
def test_examples(reader, page):
    *quick_start, _run_tests = shell_blocks(ROOT / "README.md")
    for block in quick_start + blocks_to_run(page):
        reader.type_in(block)


@pytest.mark.parametrize("block", ["false\ntrue\n", "false | true\n", 'echo a  # prints "b"\n'])
def test_a_wrong_example_fails(reader, block):
    with pytest.raises(AssertionError):
        reader.type_in(block)


def test_each_reason_excuses_one_block():
    for page, text, reason in NOT_RUN:
        assert reason and sum(text in block for block in shell_blocks(GUIDE / page)) == 1, (page, text)
