"""Key files: ZeroMQ certificates, as `sedge security init` and `sedge user add` write them."""

import os
import re
import shlex
import struct
from dataclasses import dataclass, field

import zmq
from zmq.utils import z85

from .._arguments import wrong_type
from ..errors import KeyFileError
from .secret_place import others_can_read

KeyPath = str | os.PathLike[str]

_MAX_FILE_BYTES = 64 << 10
_KEY_LINE = re.compile(r"\s*(public-key|secret-key)\s*=\s*(.*)")
_KEY_VALUE = re.compile(r"""(["']?)([0-9a-zA-Z.\-:+=^!/*?&<>()\[\]{}@%$#]{40})\1(\s+#.*|\s*)""")
_Z85_RUN = re.compile(r"[0-9a-zA-Z.\-:+=^!/*?&<>()\[\]{}@%$#]+")
_SECRET_ENTRY = re.compile(r"""secret-key[\s"']*=""")
_PLAIN_PATH = re.compile(r"/[0-9a-zA-Z./-]*|[0-9a-z./-]*")  # fewer than one random key in a million looks like this
_KEY_LENGTH = 40


@dataclass(frozen=True)
class Keys:
    """In Z85."""

    mesh_key: bytes
    public_key: bytes
    secret_key: bytes = field(repr=False)


def load_keys(mesh_key: KeyPath | None, identity: KeyPath | None) -> Keys | None:
    if mesh_key is None and identity is None:
        return None
    if mesh_key is None:
        raise ValueError("identity= needs mesh_key=, the path of the mesh's public key file (mesh.key)")
    if identity is None:
        raise ValueError("mesh_key= needs identity=, the path of a user's secret key file (NAME.key_secret)")
    server_key = read_public_key("mesh_key", mesh_key)
    own = _read_certificate("identity", identity)
    if "secret-key" not in own:
        raise KeyFileError(f"{identity} holds no secret key; identity= needs the file NAME.key_secret")
    public_key = zmq.curve_public(own["secret-key"])
    if own.get("public-key", public_key) != public_key:
        raise KeyFileError(f"{identity}: the public key does not belong to the secret key")
    return Keys(server_key, public_key, own["secret-key"])


def public_key_from(text_or_path: str) -> str:
    if _KEY_VALUE.fullmatch(text_or_path) and not os.path.exists(text_or_path):
        return text_or_path
    return read_public_key("public_key", text_or_path).decode()


def is_key(text: str) -> bool:
    return len(text) == _KEY_LENGTH and _Z85_RUN.fullmatch(text) is not None and _is_z85(text)


def read_public_key(argument: str, path: KeyPath) -> bytes:
    keys = _read_certificate(argument, path)
    if "public-key" not in keys:
        raise KeyFileError(f"{path} holds no public key; {argument}= needs a key file such as `sedge` writes")
    return keys["public-key"]


def _read_certificate(argument: str, path: KeyPath) -> dict[str, bytes]:
    if not isinstance(path, str | os.PathLike):
        raise wrong_type(argument, "the path of a key file", path)
    try:
        with open(os.path.expanduser(path), "rb") as file:
            mode, content = os.fstat(file.fileno()).st_mode, file.read(_MAX_FILE_BYTES + 1)
    except OSError as error:
        if _looks_like_a_key(os.fspath(path)):
            raise KeyFileError(f"{argument}= takes the path of an existing key file, not the key itself") from None
        raise KeyFileError(f"cannot read the key file {path}: {error.strerror}") from None
    if len(content) > _MAX_FILE_BYTES:
        raise KeyFileError(f"{path} is not a key file: it has more than {_MAX_FILE_BYTES} bytes")
    keys = parse_certificate(os.fspath(path), content)
    if "secret-key" in keys and os.name == "posix" and others_can_read(os.path.expanduser(path), mode):
        command = f"chmod 600 {shlex.quote(os.path.expanduser(path))}"
        raise KeyFileError(f"other users can read the secret key in {path}; run: {command}")
    return keys


def _looks_like_a_key(text: str) -> bool:
    if text.rstrip(" \t\r\n\"'").endswith((".key", ".key_secret")):
        return False
    if _SECRET_ENTRY.search(text):
        return True
    # Z85 has "/", "." and "-", so any part of a path can be valid Z85. The text around a run tells which it is.
    rest = _Z85_RUN.sub(lambda run: "" if _may_be_a_key(run) else run[0], text)
    return rest != text and "/" not in rest


def _may_be_a_key(run: re.Match[str]) -> bool:
    is_in_a_name = run.string.endswith("_", 0, run.start()) or run.string.startswith("_", run.end())
    return len(run[0]) == _KEY_LENGTH and _is_z85(run[0]) and not is_in_a_name and not _PLAIN_PATH.fullmatch(run[0])


def utf8_text(name: str, content: bytes) -> str:
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
    raise KeyFileError(f"{name}: line {line} is not UTF-8; convert the text with `iconv -f ENCODING -t UTF-8`")


def parse_certificate(name: str, content: bytes) -> dict[str, bytes]:
    """Returns the "public-key" and "secret-key" that the file has. An error never quotes the file."""
    keys = {}
    for number, line in enumerate(utf8_text(name, content).splitlines(), 1):
        if entry := _KEY_LINE.match(line):
            value = _KEY_VALUE.fullmatch(entry[2])
            if value is None or not _is_z85(value[2]):
                raise KeyFileError(f"{name}, line {number}: {entry[1]} is not a key of 40 Z85 characters")
            keys[entry[1]] = value[2].encode()
    return keys


def _is_z85(text: str) -> bool:
    try:
        z85.decode(text.encode())
    except struct.error:  # five characters can encode more than 32 bits
        return False
    return True
