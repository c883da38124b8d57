"""A plain REQ sender and a plain REP worker at a site. A mesh connects to them, so that its entries fail over."""

import threading

import zmq

from harness.plain import Sockets, add_entry, free_endpoint

from .streams import KEYS, PATIENCE_S, PAUSE_S, Stream, check_once, first_lacking
from .waiting import settle


class PlainJobs:
    def __init__(self, place):
        self.place, self.stream, self.finished = place, Stream("job"), []
        self.sockets, self.stopping = Sockets(), threading.Event()
        place.sedge.run("topic", "create", "jobs", "-p", 2, "-r", len(place.nodes))
        sender = self._open(zmq.REQ, "senders", "rep in", req_relaxed=1, req_correlate=1)
        worker = self._open(zmq.REP, "workers", "req")
        self.threads = [
            threading.Thread(target=work, args=[socket], daemon=True)
            for work, socket in ((self._send, sender), (self._work, worker))
        ]
        for thread in self.threads:
            thread.start()

    def _open(self, kind, name, socket, **options):
        address = free_endpoint()
        of_node, own = ("connect", "bind") if len(self.place.nodes) > 1 else ("bind", "connect")
        timeouts = {"rcvtimeo": PATIENCE_S * 1000, "sndtimeo": PATIENCE_S * 1000}
        opened = self.sockets.open(kind, **{own: address}, **timeouts, **options)
        add_entry(self.place.nodes[0], name, socket, topic="jobs", **{of_node: address})
        return opened

    def _send(self, socket):
        while not self.stopping.wait(PAUSE_S):
            number = self.stream.take()
            try:
                socket.send_multipart([b"%d" % (number % KEYS), b"job-%d" % number])
                if socket.recv() == b"OK":
                    self.stream.acknowledge(number)
            except zmq.Again:
                continue

    def _work(self, socket):
        while not self.stopping.is_set():
            if socket.poll(200):
                self.finished.append(socket.recv_multipart()[1].decode())
                socket.send(b"done")

    def check(self, patience_s):
        name, owed = self.place.name, {self.stream: self.stream.owed()}
        settle(lambda: first_lacking("the worker", name, owed, [self.finished[:]]), patience_s)
        check_once("the topic of jobs", name, self.place.logs(["jobs"]).values())

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        self.sockets.close()
