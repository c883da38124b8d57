"""What create_link sends about a link's far side: its addresses, its proxy, and the contents of its secret files.

No error repeats what a file holds, or an argument that may be a secret.
"""

import os
from dataclasses import dataclass, field
from urllib.parse import unquote

from .._arguments import check_text, wrong_type
from .._net.keys import KeyPath, is_key, utf8_text
from ..errors import KeyFileError

_DEFAULT_PORTS = {"kafka://": 9092, "kafkas://": 9093, "mqtt://": 1883, "mqtts://": 8883}
_MAX_FILE_BYTES = 1 << 20


@dataclass(frozen=True)
class Invitation:
    """The keys are in Z85."""

    remotes: list[str]
    mesh_key: str
    secret_key: str = field(repr=False)


def scheme_of(remote: str) -> str:
    """Empty for the address of a mesh."""
    return next((scheme for scheme in _DEFAULT_PORTS if remote.startswith(scheme)), "")


def complete_remotes(remotes: list[str]) -> list[str]:
    """Gives all addresses the scheme of the first, and those of Kafka and MQTT their default port."""
    completed = []
    for given in remotes:
        remote = given.removeprefix("tcp://") if "://" in given else scheme_of(remotes[0]) + given
        if scheme := scheme_of(remote):
            remote = remote.removesuffix("/")
            if remote.endswith("]") or ":" not in remote.removeprefix(scheme):
                remote += f":{_DEFAULT_PORTS[scheme]}"
        completed.append(remote)
    return completed


def split_proxy(url: str) -> tuple[str, str, str]:
    """Returns "HOST:PORT", the user and the password of "http://[USER[:PASSWORD]@]HOST:PORT"."""
    rest = check_text("proxy", url).removeprefix("http://").removesuffix("/")
    login, _, endpoint = rest.rpartition("@")
    if not endpoint or "://" in rest:
        raise ValueError("proxy must be http://HOST:PORT")
    user, _, password = login.partition(":")
    return endpoint, unquote(user), unquote(password)


def read_text(argument: str, path: KeyPath) -> str:
    if not isinstance(path, str | os.PathLike):
        raise wrong_type(argument, "the path of a file", path)
    try:
        with open(os.path.expanduser(path), "rb") as file:
            content = file.read(_MAX_FILE_BYTES + 1)
    except OSError as error:
        raise KeyFileError(f"{argument}= needs the path of a file: {error.strerror}") from None
    if len(content) > _MAX_FILE_BYTES:
        raise KeyFileError(f"{argument}=: the file is too large")
    text = utf8_text(f"{argument}=", content)
    if not text.strip("\r\n"):
        raise KeyFileError(f"{argument}=: the file is empty")
    return text


def read_password(argument: str, path: KeyPath) -> str:
    """Spaces are part of a password; line ends are not."""
    password = read_text(argument, path).rstrip("\r\n")
    if any(each in password for each in "\r\n\0"):
        raise KeyFileError(f"{argument}=: the file must have one line of text")
    return password


def read_certificates(ca: KeyPath | None, certificate: KeyPath | None, key: KeyPath | None) -> dict[str, str]:
    """The fields of a link's credentials. One file may hold both the certificate and its key."""
    texts = {}
    for name, argument, path, mark in (
        ("ca", "remote_ca", ca, "BEGIN CERTIFICATE"),
        ("certificate", "remote_cert", certificate, "BEGIN CERTIFICATE"),
        ("key", "remote_key", certificate if key is None else key, "PRIVATE KEY"),
    ):
        if path is None:
            continue
        texts[name] = read_text(argument, path)
        if f"{mark}-----" not in texts[name]:
            raise KeyFileError(f"{argument}= needs a file in PEM, with a line that ends in {mark}-----")
    if ca is not None and len(texts["ca"]) > 24 << 10:  # too large to store, so each node reads its own
        texts["ca"] = "file:" + os.path.abspath(ca)
    return texts


def read_invitation(path: KeyPath) -> Invitation:
    lines = (line.partition("=") for line in read_text("invitation", path).splitlines())
    entries = [(name.strip(), value.strip()) for name, _, value in lines]
    values = dict(entries)
    mesh_key, secret_key = values.get("mesh_key", ""), values.get("secret_key", "")
    if is_key(mesh_key) and is_key(secret_key):
        return Invitation([value for name, value in entries if name == "remote"], mesh_key, secret_key)
    if "invitation" in values:
        raise KeyFileError("invitation=: the file is cut short or damaged; copy it again")
    raise KeyFileError("invitation=: the file is not one of `sedge invite create`")
