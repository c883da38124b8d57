"""The shell examples of the manual, typed word for word by a reader who has installed Sedge."""

import re

import pytest

from harness.examples import DEFAULT_PORT, ROOT, Reader, client_port, shell_blocks, starts_node

DOCS = ROOT / "docs"
GUIDE = sorted(f"guide/{page.name}" for page in DOCS.glob("guide/*.md"))
# These start from empty machines, and have tests of their own.
OTHER_PAGES = ("guide/devices.md", "guide/install.md")
# The other pages of the reference show only the forms of commands, or have tests of their own.
REFERENCE = [
    f"reference/{name}.md" for name in ("backup", "examples", "groups", "links", "meshes", "recipes", "security")
]

# The blocks that are not typed: the page, a text that only this block has, and the reason.
NOT_RUN = [
    ("guide/mqtt.md", "/etc/mosquitto", "needs the files of an installed Mosquitto"),
    ("guide/operations.md", "force-quorum", "is rejected unless a mesh has lost its majority"),
    ("guide/zeromq.md", "npm install", "needs Node.js; scripts/test_languages runs these programs"),
    ("reference/backup.md", "sudo tar", "needs the installed systemd service"),
    ("reference/links.md", "kafka-acls.sh", "needs a Kafka cluster and its tools"),
    ("reference/meshes.md", "--new-identity", "needs the installed systemd service"),
    ("reference/recipes.md", "follow.sh GROUP", "is a file; scripts/soak fleet runs it"),
    ("reference/recipes.md", "psql", "needs PostgreSQL; scripts/soak fleet runs it"),
    ("reference/recipes.md", "INFLUX_URL", "needs InfluxDB; scripts/soak fleet runs it"),
    ("reference/recipes.md", "cryptsetup", "erases a partition, and needs the kernel's device mapper"),
]


def blocks_to_run(page):
    left_out = [text for name, text, _ in NOT_RUN if name == page]
    return [block for block in shell_blocks(DOCS / page) if not any(text in block for text in left_out)]


PAGES = [page for page in GUIDE if page not in OTHER_PAGES and blocks_to_run(page)] + REFERENCE


@pytest.fixture
def reader(tmp_path):
    reader = Reader(tmp_path)
    yield reader
    reader.clean_up()


@pytest.mark.parametrize("page", PAGES)
def test_examples(own_network, reader, page):
    reader.follow(blocks_to_run(page))


@pytest.mark.parametrize(
    "block",
    [
        "false\ntrue\n",
        "false | true\n",
        "false && true\n",
        'echo a  # prints "b"\n',
        'echo a; echo b  # prints "a"\n',
        'echo a; echo b >&2  # prints "a"\n',
        'echo a; echo b  # prints "b" and "a"\n',
        'echo a\ntrue  # prints "a"\n',
        'echo a\n# prints "b"\n',
        "echo a  # prints nothing\n",
        'echo a  # among its lines: "a"\n',
        'echo ab; echo c  # among its lines: "a"\n',
    ],
)
def test_a_wrong_example_fails(reader, block):
    with pytest.raises(AssertionError):
        reader.type_in(block)


def test_a_right_example_passes(reader):
    reader.type_in(
        "cat > lines <<END  # prints nothing\na\nb\nEND\n"
        'cat \\\n    lines  # prints "a" and "b"\n'
        'for i in 1 2; do\n    echo $i\ndone  # among its lines: "2"\n'
        'mkfifo pipe\ncat pipe &  # prints "late"\n'
        "echo late > pipe\n"
    )
    reader.wait_for_background_output()


def test_each_reason_excuses_one_block():
    for page, text, reason in NOT_RUN:
        assert reason and sum(text in block for block in shell_blocks(DOCS / page)) == 1, (page, text)


def test_only_the_page_on_installing_needs_the_checkout():
    path_in_checkout = re.compile(r"(?<![\w/.-])(?:\./|\$PWD/)?(?:scripts|build|client|node|schema|tests)/\S*")
    found = [
        (page, path)
        for page in GUIDE + REFERENCE
        if page != "guide/install.md"
        for block in shell_blocks(DOCS / page)
        for path in path_in_checkout.findall(block)
    ]
    assert not found


def topics_created_on_the_running_node(blocks):
    """A page leaves that node when it starts one of its own on the same port. `sedge -n` talks to another node."""
    topics = set()
    for line in "".join(blocks).replace("\\\n", "").splitlines():
        if line.strip() and starts_node(line) and client_port(line) == DEFAULT_PORT:
            break
        topics.update(re.findall(r"\bsedge topic create ([\w.-]+)", line))
    return topics


def test_pages_that_share_the_running_node_create_different_topics():
    creators = dict.fromkeys(topics_created_on_the_running_node(shell_blocks(ROOT / "README.md")), "README.md")
    for page in PAGES:
        for topic in topics_created_on_the_running_node(blocks_to_run(page)):
            assert creators.setdefault(topic, page) == page, f"{page} and {creators[topic]} both create {topic}"
