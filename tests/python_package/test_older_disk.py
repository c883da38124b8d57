"""A running member repeats no jobs when its node goes back to a copy. The command stands for libsedge."""

import contextlib
import shutil

import pytest
import sedge

from harness import Sedge, wait_until


@contextlib.contextmanager
def command_member(node, topic, folder):
    with (folder / "jobs").open("w") as stdout:
        process = Sedge(node).spawn("consume", topic, "-g", "g", "--exec", "cat; echo", stdout=stdout)
    try:
        yield lambda: (folder / "jobs").read_text().split()
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def package_member(node, topic, _):
    seen = []
    with sedge.Consumer(node.address, topic, group="g", start="beginning", commit_every_ms=50) as consumer:

        def jobs():
            seen.extend(each.value.decode() for each in consumer.poll(0.1))
            return seen

        yield jobs


@pytest.mark.parametrize("member", [command_member, package_member])
@pytest.mark.parametrize("joins_late", [False, True], ids=["knows_the_epoch", "needs_the_commit"])
def test_a_member_goes_on_at_the_end_of_the_copy(new_node, name, tmp_path, member, joins_late):
    node = new_node(name, options=["--segment-bytes", "16MB"]).start()
    command = Sedge(node)
    command.run("topic", "create", name)
    with contextlib.ExitStack() as stack:
        jobs = None if joins_late else stack.enter_context(member(node, name, tmp_path))

        def work(*values):
            command.run("produce", name, stdin="\n".join(values).encode())
            if jobs:
                wait_until(lambda: values[-1] in jobs(), f"job {values[-1]} has run")
            else:
                command.run("consume", name, "-g", "g", "-e")

        def wait_for_commit(offset):
            row = f"{name}\t0\t{offset}\t"
            wait_until(lambda: jobs() and row in command.lines("group", "describe", "g")[-1], f"the commit of {offset}")

        work("a", "b")
        node.stop()
        shutil.copytree(node.data, tmp_path / "copy")
        node.start()
        work("c")
        jobs = jobs or stack.enter_context(member(node, name, tmp_path))
        work("d")
        wait_for_commit(4)
        node.stop()
        shutil.rmtree(node.data)
        shutil.move(tmp_path / "copy", node.data)
        node.start()
        work("e")
        wait_for_commit(3)  # a member that the copy does not know has joined again by then
        assert jobs() == list("de" if joins_late else "abcde")
