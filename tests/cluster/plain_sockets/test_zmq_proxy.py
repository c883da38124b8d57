"""`sedge zmq proxy`, and what the command line and the API show of its peers and frames."""

import itertools
import os
import tempfile

import msgpack
import zmq

from harness import Mesh, Sedge, wait_until
from harness.node import PATIENCE_S
from harness.plain import add_proxy, free_endpoint, receive, runner_of
from http_client import Api


def test_a_proxy_is_added_twice_refused_whole_and_removed(node, sockets):
    sedge = Sedge(node)
    with tempfile.TemporaryDirectory() as folder:
        front, back = add_proxy(node, "jobs", "push-pull", "-c", "retention=1h", backend=f"ipc://{folder}/back")
        words = ["zmq", "proxy", "jobs", "--pattern", "push-pull", "--frontend", front, "--backend", back]
        assert not sedge.json(*words)["changed"]
        sockets.open(zmq.PUSH, front).send_multipart([b"a", b"b", b"c"])
        assert sockets.open(zmq.PULL, back).recv_multipart() == [b"a", b"b", b"c"]
        assert sedge.json("topic", "describe", "jobs")["config"]["retention"] == "1h"
        assert [sedge.json(*words, "-c", "retention=2h")["changed"] for _ in range(2)] == [True, False]

        words = ["zmq", "proxy", "other", "--pattern", "pub-sub", "--frontend", front, "--backend", free_endpoint()]
        assert b"taken by the entry 'jobs.frontend'" in sedge.run(*words, ok=False).stderr
        names = [each["name"] for each in sedge.json("zmq", "describe", "jobs")["entries"]]
        assert names == ["jobs.frontend", "jobs.backend"]
        assert sedge.json("zmq", "remove", "jobs")["changed"]
        wait_until(lambda: not sedge.json("zmq", "list")["entries"], "all sockets have closed")


def test_large_results_take_turns_and_only_a_caller_that_does_not_read_loses_them(new_node, sockets):
    node = new_node(options=["--max-memory", "64MB"]).start()
    front, back = add_proxy(node, "images", "req-rep", "-c", "retries=0")
    workers = [sockets.open(zmq.REP, back) for _ in range(40)]
    callers = [sockets.open(zmq.REQ, front) for _ in workers]
    for number, caller in enumerate(callers):
        caller.send(b"%d" % number)
    image = bytes(4 << 20)
    for worker, job in [(worker, worker.recv()) for worker in workers]:
        worker.send_multipart([job, image], copy=False)
    assert all(caller.recv_multipart() == [b"%d" % number, image] for number, caller in enumerate(callers))
    assert "hung_up" not in node.log()

    context = zmq.Context()
    stalled = context.socket(zmq.DEALER)
    stalled.rcvhwm, stalled.rcvbuf = 1, 65_536
    stalled.connect(front)
    try:
        for sender, frames in [(stalled, [b"", b"stalled"])] * 20 + [(callers[0], [b"healthy"])]:
            sender.send_multipart(frames)
            worker = zmq.select(workers, [], [], PATIENCE_S)[0][0]
            worker.send_multipart([worker.recv(), image], copy=False)
        assert callers[0].recv_multipart() == [b"healthy", image]
        wait_until(lambda: "does not read its responses" in node.log(), "the stalled caller is named")
    finally:
        context.destroy(0)


def test_callers_get_their_own_results_and_a_busy_worker_is_listed(node, sockets):
    sedge = Sedge(node)
    front, back = add_proxy(node, "sums", "req-rep", "-c", "retries=0")
    callers = [sockets.open(zmq.REQ, front) for _ in range(2)]
    workers = [sockets.open(zmq.REP, back) for _ in range(2)]
    for number, caller in enumerate(callers):
        caller.send_multipart([b"camera", b"%d" % number])
    jobs = [worker.recv_multipart() for worker in workers]

    def listed_jobs():
        [socket] = sedge.json("zmq", "describe", "sums.backend")["sockets"]
        return {(each["job"], each["attempt"]) for each in socket["peer_list"]}

    wait_until(lambda: listed_jobs() == {("sums/0/0", 1), ("sums/0/1", 1)}, "both workers are listed with their jobs")
    assert "sums/0/1" in sedge.run("zmq", "describe", "sums").stdout.decode()
    for worker, job in zip(workers[::-1], jobs[::-1], strict=True):
        worker.send_multipart([b"seen", *job])
    assert [each.recv_multipart() for each in callers] == [[b"seen", b"camera", b"0"], [b"seen", b"camera", b"1"]]
    assert len(sedge.lines("consume", "sums.results", "-e")) == 2

    workers.pop().close()
    wait_until(
        lambda: len(sedge.json("zmq", "describe", "sums.backend")["sockets"][0]["peer_list"]) == 1, "one is left"
    )
    callers[0].send(b"crash")
    workers[0].recv()
    workers[0].close()
    assert callers[0].recv().startswith(b"ERROR the job has failed 1 time(s)")
    assert sedge.lines("consume", "sums.failed", "-e") == ["crash"]


def test_another_node_takes_over_the_sockets_and_nothing_comes_twice(new_node, sockets):
    mesh = Mesh(new_node, 3)
    mesh.start()
    mesh.wait_for_feature_level()
    front, back = add_proxy(mesh.nodes[0], "bus", "pub-sub")
    publisher, subscriber = sockets.open(zmq.PUB, front), sockets.open(zmq.SUB, back, subscribe=b"")
    numbers, seen = itertools.count(), []

    def flows():
        publisher.send(b"%d" % next(numbers))
        while subscriber.poll(20):
            seen.append(int(subscriber.recv()))
        return len(seen)

    wait_until(lambda: flows() > 20, "messages pass")
    mesh.wait_in_sync("bus", 3)
    mesh.named(runner_of(mesh.nodes[0], "bus.frontend")).kill()
    killed_at = next(numbers)
    wait_until(lambda: flows() and seen[-1] > killed_at + 20, "messages pass again")
    assert seen == sorted(set(seen))


def test_each_frame_is_shown_as_what_it_is(node, sockets):
    sedge, image = Sedge(node), b"\x89PNG\r\n\x1a\n" + os.urandom(3_000_000)
    front, back = add_proxy(node, "line", "push-pull")
    frames = [b"cam1", msgpack.packb({"n": 1}), (147).to_bytes(4, "little"), b"", image]
    sockets.open(zmq.PUSH, front).send_multipart(frames)
    assert receive(sockets.open(zmq.PULL, back), 1) == [frames]

    shown = [line.split(None, 4) for line in sedge.lines("consume", "line", "-e", "--output", "frames")[1:]]
    assert [(int(each[1]), each[3]) for each in shown] == list(
        zip(map(len, frames), ["text", "msgpack", "hex", "empty", "hex"], strict=True)
    )
    assert shown[1][4].startswith('{"n":1}') and shown[2][4] == "93 00 00 00"
    job = 'wc -c < "$SEDGE_RECORD_FRAME_5"'
    assert sedge.lines("consume", "line", "-g", "g", "-e", "--exec", job) == [str(len(image))]

    [record] = Api(node).get("/topics/line/records?cut=1KB")["records"]
    assert record["whole_bytes"]["headers"]["zmq.frame"] == [4, 0, len(image)]
    assert len(str(record)) < 10_000
