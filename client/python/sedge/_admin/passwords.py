"""SCRAM verifiers (RFC 5802). The client derives them, so a password never reaches a node."""

import hashlib
import hmac
import secrets

_MECHANISMS = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}
_ITERATIONS = 16_384  # the most that Kafka's clients accept
_SALT_BYTES = 32


def derive_verifiers(password: str) -> list[dict[str, object]]:
    return [derive_verifier(name, password, secrets.token_bytes(_SALT_BYTES), _ITERATIONS) for name in _MECHANISMS]


def derive_verifier(mechanism: str, password: str, salt: bytes, iterations: int) -> dict[str, object]:
    """Hashes the password's UTF-8 bytes without SASLprep, as Kafka's clients do."""
    digest = _MECHANISMS[mechanism]
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), salt, iterations)
    return {
        "mechanism": mechanism,
        "iterations": iterations,
        "salt": salt,
        "stored_key": hashlib.new(digest, hmac.digest(salted, b"Client Key", digest)).digest(),
        "server_key": hmac.digest(salted, b"Server Key", digest),
    }
