"""Requests of protocol version 2, which a Client does not make by itself."""

import msgpack

from .client import PATIENCE_S, RequestFailed


def request_2(client, api, **fields):
    """Returns the fields of the response."""
    client.socket.send(msgpack.packb([2, api, 0, fields]))
    assert client.socket.poll(PATIENCE_S * 1000), f"no response to {api}"
    _, _, error, response = msgpack.unpackb(client.socket.recv())
    if error != "ok":
        raise RequestFailed(error, response)
    return response
