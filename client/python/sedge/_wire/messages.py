"""Request and response frames."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import msgpack

from .. import errors
from .fields import Fields, expect

_SMALL_HEADER_BYTES = 1024

_ERROR_CLASSES = {
    kind.code: kind
    for kind in vars(errors).values()
    if isinstance(kind, type) and issubclass(kind, errors.SedgeError) and "code" in vars(kind)
}


class Response(NamedTuple):
    fields: Fields
    bodies: Sequence[bytes]


Outcome = Response | errors.SedgeError


def encode_request(version: int, api: str, correlation_id: int, fields: Mapping[str, object]) -> bytes:
    header: bytes = msgpack.packb([version, api, correlation_id, fields])
    return header


def decode_response(frames: Sequence[bytes]) -> tuple[int, Outcome]:
    """Returns the correlation id, and the response or the error that it reports. Raises ProtocolError."""
    header = expect(_unpack(frames[0]), list, "header")
    if len(header) < 4:
        raise errors.ProtocolError("the node's response has an incomplete header")
    correlation_id, code, fields = expect(header[1], int, "id"), expect(header[2], str, "error"), Fields(header[3])
    if code == "ok":
        return correlation_id, Response(fields, frames[1:])
    error = _ERROR_CLASSES.get(code, errors.SedgeError)(fields.get("message", str, code))
    error.reason = fields.get("reason", str, "")
    error.code = code
    error.next_offset = fields.optional("next_offset", int)
    if isinstance(error, errors.ConditionFailedError):
        error.present_offset = fields.optional("present_offset", int)
    error.outcome_unknown = isinstance(error, errors.TimedOutError | errors.UnconfirmedError)
    return correlation_id, error


def _unpack(frame: bytes) -> object:
    try:
        if len(frame) > _SMALL_HEADER_BYTES:
            # msgpack allocates each array at its declared length. skip() allocates nothing and verifies the lengths.
            probe = msgpack.Unpacker(max_buffer_size=len(frame))
            probe.feed(frame)
            probe.skip()
        return msgpack.unpackb(frame, unicode_errors="replace")
    except (ValueError, TypeError, OverflowError, msgpack.UnpackException) as error:
        raise errors.ProtocolError("the node's response is not valid msgpack") from error


def restate(error: errors.SedgeError, message: str | None = None) -> errors.SedgeError:
    """A copy of the error. Each raise needs its own, because Python adds the traceback to the raised object."""
    copy = type(error)(str(error) if message is None else message)
    vars(copy).update(vars(error))
    return copy
