"""Prints each job that a plain REP socket gets: plain_worker.py ADDRESS..."""

import sys

import zmq

socket = zmq.Context().socket(zmq.REP)
for address in sys.argv[1:]:
    socket.connect(address)
while True:
    *_, value = socket.recv_multipart()
    print(value.decode(), flush=True)
    socket.send(b"done")
