"""The package's encoders and decoders: against schema/vectors, and against damaged input. Needs no node."""

import base64
import contextlib
import hashlib
import hmac
import json
import random
import re
import struct
from compression import zstd

import lz4.frame
import msgpack
import pytest
import sedge
from crc32c import crc32c
from sedge._admin import decoding
from sedge._admin.passwords import derive_verifier
from sedge._consuming.fetcher import decode_fetched
from sedge._consuming.session import decode_assignment
from sedge._last_values.lookup import decode_found
from sedge._net.addresses import parse_nodes
from sedge._net.keys import load_keys, parse_certificate
from sedge._wire import batches, compression, limits, messages, versions
from sedge.partitioners import murmur2

from harness.keys import KeyPair
from support import ROOT


def vectors(name):
    def unwrap(value):
        return bytes.fromhex(value["bin"]) if value.keys() == {"bin"} else value

    entries = json.loads((ROOT / f"schema/vectors/{name}.json").read_text(), object_hook=unwrap)
    assert entries
    return [(bytes.fromhex(each["hex"]), each["meaning"]) for each in entries]


def stamp(batch):
    """Recomputes the size and both checksums."""
    head = struct.pack("<II", len(batch), crc32c(batch[32:]))
    return head + batch[8:28] + struct.pack("<I", crc32c(batch[8:28])) + batch[32:]


def decode(frame):
    pieces = (piece for batch in batches.split_batches(frame) for piece in batches.decode_records(batch, "t", 0, 0))
    return [record for piece in pieces for record in piece]


def batch_of(data, count=1, codec=0):
    return stamp(batches.encode_batch(batches.Body(data, codec, count, 0, 0), batches.Numbering(), 0))


def sparse_batch(rows, span, flags=0, extension=b""):
    """Of version 2, at offset 100, with timestamps from 1000 to 2000."""
    head = struct.pack("<IIQQIIBBHIQIIQQ", 0, 0, 100, 0, 1, 0, 2, 0, flags, span, 7, 0, 0, 1000, 2000)
    return stamp(head + struct.pack("<II", len(rows), len(extension)) + extension + b"".join(map(msgpack.packb, rows)))


def mutate(generator, data):
    data = bytearray(data)
    for _ in range(generator.randint(1, 3)):
        at = generator.randrange(len(data) + 1)
        patch = generator.choice(
            [generator.randbytes(1), generator.randbytes(4), b"\xdd\xff\xff\xff\xff", b"\xc0", b""]
        )
        data[at : at + generator.choice([0, 1, 1, len(patch), 9])] = patch
    return bytes(data)


def mutate_tree(generator, value):
    if generator.random() < 0.04:
        return generator.choice([None, -1, 2**64 - 1, 1.5, True, "", b"x", [], [[]], {}, {"a": 1}])
    if isinstance(value, dict):
        return {key: mutate_tree(generator, each) for key, each in value.items() if generator.random() > 0.02}
    return [mutate_tree(generator, each) for each in value] if isinstance(value, list) else value


def test_the_version_is_the_projects():
    assert f'"sedge {sedge.__version__}"' in (ROOT / "schema/version.h").read_text()


def test_every_error_of_the_protocol_has_a_class():
    codes = set(re.findall(r'Name\{ErrorCode::\w+, "(\w+)", (true|false)', (ROOT / "schema/status.cc").read_text()))
    assert len(codes) > 25
    for code, is_retriable in codes - {("ok", "false")}:
        _, error = messages.decode_response([msgpack.packb([1, 7, code, {"message": "why"}])])
        assert (type(error).code, str(error)) == (code, "why")
        assert isinstance(error, sedge.RetriableError) == (is_retriable == "true")
        assert type(error).__name__ in sedge.__all__


def test_an_unknown_error_keeps_its_code_and_is_final():
    _, error = messages.decode_response([msgpack.packb([1, 7, "from_the_future", {}])])
    assert (type(error), error.code) == (sedge.SedgeError, "from_the_future")


def test_hash_vectors():
    for data, meaning in vectors("crc32c"):
        assert crc32c(data) == meaning["crc32c"]
    for key, meaning in vectors("key_hash"):
        assert murmur2(key) == meaning["murmur2"]
        for count, partition in meaning["partition_of"].items():
            assert sedge.partition_for_key(key, int(count)) == partition


def test_message_vectors():
    for data, (version, api, correlation_id, fields) in vectors("requests"):
        assert versions.lowest_version(api, fields) <= version
        assert msgpack.unpackb(messages.encode_request(version, api, correlation_id, fields)) == msgpack.unpackb(data)
    for data, (_, correlation_id, code, fields) in vectors("responses"):
        decoded_id, outcome = messages.decode_response([data])
        assert decoded_id == correlation_id
        if code == "ok":
            assert {key: outcome.fields.optional(key, type(value)) for key, value in fields.items()} == fields
        else:
            assert (outcome.code, outcome.next_offset) == (code, fields.get("next_offset"))


def test_batch_vectors():
    for data, meaning in vectors("batches"):
        records = decode(data if meaning["append_time_ms"] else stamp(data))
        assert [(r.offset, r.timestamp_ms, r.key, r.value, list(map(list, r.headers))) for r in records] == [
            (r["offset"], r["timestamp_ms"], r["key"], r["value"], r["headers"]) for r in meaning["records"]
        ]
        if meaning["codec"] == "none" and not meaning["append_time_ms"]:
            base = meaning["base_timestamp_ms"]
            rows = [(r.timestamp_ms - base, r.key, r.value, *([r.headers] if r.headers else [])) for r in records]
            numbering = batches.Numbering(meaning["producer_id"], meaning["producer_epoch"]), meaning["base_sequence"]
            assert batches.encode_batch(batches.encode_rows(msgpack.Packer(), rows, base), *numbering) == data


def test_keys_and_values_may_be_msgpack_strings_that_are_not_utf8():
    assert decode(batch_of(b"\x93\x00\xa1\xff\xa2ok"))[0][3:5] == (b"\xff", b"ok")


def test_sparse_batches_give_each_record_its_offset():
    generator = random.Random(4)
    for _ in range(30):
        span = generator.choice([1, 5, 700])
        deltas = sorted(generator.sample(range(span), generator.randint(1, span)))
        rows = [
            [1, None, b"%d" % delta, *([[["h", None]], delta] if delta != before + 1 else [])]
            for before, delta in zip([-1, *deltas], deltas, strict=False)
        ]
        (batch,) = batches.split_batches(sparse_batch(rows, span, extension=generator.choice([b"", b"\x80"])))
        first = generator.randrange(span)
        records = [each for piece in batches.decode_records(batch, "t", 0, 100 + first) for each in piece]
        assert [(each.offset, each.value) for each in records] == [(100 + d, b"%d" % d) for d in deltas if d >= first]
        assert {each.headers for each in records} <= {(), (("h", None),)}


def test_each_record_of_a_copied_batch_has_its_origin():
    def origins(extension):
        rows = [[0, None, None], [0, None, None, [], 2]]
        return [record.origin for record in decode(sparse_batch(rows, 3, extension=extension))]

    copied = msgpack.packb({"step": [{1: b"\xff"}], "origin": ["m", "s", 4, 70, "later"]})
    assert origins(copied) == [sedge.Origin("m", "s", 4, 70), sedge.Origin("m", "s", 4, 72)]
    for other in (b"", b"\x80", b"\x01", copied[:-1], msgpack.packb({"origin": ["m", "s", 4, "70"]})):
        assert origins(other) == [None, None]


def test_markers_holes_and_append_times():
    commit_marker, hole = sparse_batch([], 1, flags=2 | 8 | 16), sparse_batch([], 2**32 - 1, flags=16)
    assert decode(commit_marker + hole) == []
    assert [decode(sparse_batch([[5, None, None]], 1, flags))[0].timestamp_ms for flags in (0, 64)] == [1005, 2000]


@pytest.mark.parametrize(
    ("rows", "span", "flags"),
    [
        ([[0, None, None, [], 3]], 3, 0),
        ([[0, None, None, [], 2], [0, None, None]], 3, 0),
        ([[0, None, None, [], 1], [0, None, None, [], 1]], 3, 0),
        ([[0, None, None, [], -1]], 3, 0),
        ([[0, None, None]], 1, 16),
        ([[0, None, None]], 1, 32),
        ([], 1, 0),
    ],
)
def test_inconsistent_batches_of_version_2_are_refused(rows, span, flags):
    with pytest.raises(sedge.CorruptBatchError):
        decode(sparse_batch(rows, span, flags))


def test_damaged_batches_raise_only_corrupt_batch():
    generator, samples, rejected = random.Random(1), [stamp(data) for data, _ in vectors("batches")], 0
    samples.append(sparse_batch([[0, b"k", b"v" * 40], [0, None, None, [["h", None]], 4]], 9, 8, b"\x80"))
    for _ in range(3000):
        damaged = mutate(generator, generator.choice(samples))
        try:
            for record in decode(stamp(damaged) if len(damaged) > 32 and generator.random() < 0.9 else damaged):
                assert {type(record.key), type(record.value)} <= {bytes, type(None)}
                assert all(type(name) is str and isinstance(value, bytes | None) for name, value in record.headers)
        except sedge.CorruptBatchError:
            rejected += 1
    assert 500 < rejected < 2900


def test_every_flipped_bit_of_a_batch_is_noticed():
    batch = batch_of(b"\x93\x00\xc0\xc4\x01v")
    for bit in range(8 * len(batch)):
        damaged = bytearray(batch)
        damaged[bit // 8] ^= 1 << bit % 8
        with pytest.raises(sedge.CorruptBatchError):
            decode(bytes(damaged))


def test_compressed_bodies_are_bounded():
    zeros = bytes(limits.DECOMPRESSED_BYTES + 1)
    for codec, bomb in (
        (compression.ZSTD, zstd.compress(zeros, 1)),
        (compression.ZSTD, zstd.compress(zeros, options={zstd.CompressionParameter.content_size_flag: 0})),
        (compression.LZ4, lz4.frame.compress(zeros)),
    ):
        with pytest.raises(sedge.CorruptBatchError):
            compression.decompress(codec, memoryview(bomb))
    for codec in (compression.ZSTD, compression.LZ4):
        assert compression.decompress(codec, memoryview(compression.compress(codec, zeros[1:])[1])) == zeros[1:]


def test_damaged_responses_raise_only_protocol_error():
    decoders = [
        lambda response: decoding.decode_topic(response.fields.child("topic")),
        lambda response: decoding.decode_user(response.fields.child("user")),
        lambda response: decoding.decode_group("g", response.fields),
        lambda response: decoding.decode_cluster(response.fields),
        lambda response: decoding.decode_health(response.fields),
        lambda response: [decoding.decode_transaction(each) for each in response.fields.children("transactions")],
        lambda response: [decoding.decode_recovered(each) for each in response.fields.children("partitions")],
        lambda response: decode_assignment("m", response.fields),
        lambda response: decode_found("t", response.fields),
        decode_fetched,
    ]
    generator, samples, decoded = random.Random(2), vectors("responses"), 0
    for attempt in range(4000):
        data, meaning = generator.choice(samples)
        frame = mutate(generator, data) if attempt % 2 else msgpack.packb(mutate_tree(generator, meaning))
        with contextlib.suppress(sedge.ProtocolError):
            _, outcome = messages.decode_response([frame])
            for decoder in decoders if isinstance(outcome, messages.Response) else ():
                with contextlib.suppress(sedge.ProtocolError):
                    decoder(outcome)
                    decoded += 1
    assert decoded > 1000


@pytest.mark.parametrize("frame", [b"", b"\x91" * 100_000, b"\xdd\x00\x40\x00\x00" * 1_000_000], ids=len)
def test_deep_or_oversized_arrays_are_refused(frame):
    with pytest.raises(sedge.ProtocolError):
        messages.decode_response([frame])


def test_a_verifier_completes_the_exchange_of_rfc_7677():
    salt, nonce = "W22ZaJ0SNY7soEsUEjb6gQ==", "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
    verifier = derive_verifier("SCRAM-SHA-256", "pencil", base64.b64decode(salt), 4096)
    exchange = f"n=user,r={nonce[:20]},r={nonce},s={salt},i=4096,c=biws,r={nonce}".encode()
    signature = hmac.digest(verifier["server_key"], exchange, "sha256")
    assert base64.b64encode(signature) == b"6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="
    proof = base64.b64decode("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")
    client_key = bytes(
        a ^ b for a, b in zip(proof, hmac.digest(verifier["stored_key"], exchange, "sha256"), strict=True)
    )
    assert hashlib.sha256(client_key).digest() == verifier["stored_key"]


def test_addresses():
    assert parse_nodes(["a:1, tcp://b", "[::1]:2,", "ipc:///run/s"]) == [
        "tcp://a:1",
        "tcp://b:7701",
        "tcp://[::1]:2",
        "ipc:///run/s",
    ]
    for wrong in ("", "a:0", "a:65536", "a:b", "http://a:1", "::1:7701", "a b:1", "ipc://"):
        with pytest.raises(ValueError, match="address"):
            parse_nodes(wrong)


def test_key_files_read_alike_however_they_were_saved(tmp_path):
    pair = KeyPair(tmp_path, "alice")
    text = pair.secret_file.read_text()
    for variant in (text.replace("\n", "\r\n"), text.replace('"', "'").replace("    ", "\t"), text.rstrip()):
        for encoding in ("utf-8", "utf-8-sig"):
            keys = parse_certificate("file", variant.encode(encoding))
            assert keys == {"public-key": pair.public, "secret-key": pair.secret}
    with pytest.raises(sedge.KeyFileError, match="line 1 is not UTF-8; .*iconv"):
        parse_certificate("file", text.encode("utf-16"))


def test_damaged_key_files_never_show_the_secret():
    secret = b"JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6"
    generator, messages_seen = random.Random(3), set()
    for _ in range(2000):
        try:
            parse_certificate("file", mutate(generator, b'curve\n    secret-key = "' + secret + b'"\n'))
        except sedge.KeyFileError as error:
            messages_seen.add(re.sub(r"line \d+", "line N", str(error)))
    assert messages_seen == {
        "file, line N: secret-key is not a key of 40 Z85 characters",
        "file: line N is not UTF-8; convert the text with `iconv -f ENCODING -t UTF-8`",
    }


def test_a_missing_path_with_40_characters_of_z85_is_no_pasted_key(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shapes = ["/srv/%", "/srv/%_keys/none", "/srv/a_b/%", "/My Keys/%", "~/%", "keys/%", "/home/Ann@corp/%_1"]
    for shape in [*shapes, "old_Keys+%", "/etc/secret-key/%", "%"]:
        for path in (shape.replace("%", "a" * length) for length in range(1, 46)):
            with pytest.raises(sedge.KeyFileError, match=re.escape(f"{path}: No such file")):
                load_keys(path, path)
    key = "/nJXQ<MkK!>&}x#)cTlf[/u8v].4}L}1:^-@qDS{"
    for text in (key, f'mesh_secret = "{key}",', f"{key} {key}", f"secret-key = {key[3:]}"):
        with pytest.raises(sedge.KeyFileError, match="not the key itself$"):
            load_keys(text, text)


def test_secrets_as_systemd_and_kubernetes_hand_them_over(tmp_path, monkeypatch):
    mesh, alice, bob = KeyPair(tmp_path, "mesh"), KeyPair(tmp_path, "alice"), KeyPair(tmp_path / "..2026_01_31", "bob")
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path.resolve()))
    for user, mode in ((alice, 0o440), (bob, 0o644)):
        user.secret_file.chmod(mode)
        assert load_keys(mesh.public_file, user.secret_file).secret_key == user.secret
    alice.secret_file.chmod(0o444)
    with pytest.raises(sedge.KeyFileError, match="other users can read"):
        load_keys(mesh.public_file, alice.secret_file)


def test_unusable_key_files(tmp_path):
    mesh, alice = KeyPair(tmp_path, "mesh"), KeyPair(tmp_path, "alice")
    assert alice.secret.decode() not in repr(load_keys(mesh.public_file, alice.secret_file))
    with pytest.raises(ValueError, match="needs identity="):
        sedge.Admin(mesh_key=mesh.public_file)
    for identity, message in (
        (alice.public_file, "holds no secret key"),
        (tmp_path / "missing.key_secret", "No such file"),
        (tmp_path, "Is a directory"),
        (alice.secret.decode(), "not the key itself$"),
        (f' "{alice.secret.decode()}"\n', "not the key itself$"),
    ):
        with pytest.raises(sedge.KeyFileError, match=message):
            sedge.Admin(mesh_key=mesh.public_file, identity=identity)
    alice.secret_file.chmod(0o640)
    with pytest.raises(sedge.KeyFileError, match=re.escape(f"chmod 600 {alice.secret_file}")):
        sedge.Admin(mesh_key=mesh.public_file, identity=alice.secret_file)
