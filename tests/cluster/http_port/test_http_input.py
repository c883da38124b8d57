"""The JSON API reads a body as `sedge produce` reads a file."""

import pytest

from http_client import Api

RECORDS = "/topics/t/records"


@pytest.fixture
def api(node):
    api = Api(node)
    api.ok("POST", "/topics", {"topic": "t"})
    return api


def test_text_that_is_not_utf_8_is_refused(api):
    for form, body in (("lines", "a\n".encode("utf-16")), ("json", '{"value": "küche"}'.encode("cp1252"))):
        assert "iconv" in api.refusal("POST", f"{RECORDS}?input={form}", body)
    assert api.values(RECORDS) == []


def test_delimiters(api):
    assert r"delimiter=\r" in api.ok("POST", RECORDS + "?input=lines", b"a\rb")["note"]
    assert r"delimiter=\r" in api.refusal("POST", RECORDS + "?input=json", b'{"value": 1}\r{"value": 2}')
    assert "note" not in api.ok("POST", RECORDS + r"?input=lines&delimiter=\r", b"c\rd\r")
    api.ok("POST", RECORDS + "?input=json&delimiter=%00", b'{"value": "e"}\0{"value": "f"}')
    for query in ("?delimiter=x", "?input=lines&delimiter="):
        assert "delimiter" in api.refusal("POST", RECORDS + query, b"a")
    assert api.values(RECORDS) == ["a\rb", "c", "d", "e", "f"]


def test_the_limit_of_headers(api):
    headers = {str(number): "" for number in range(4096)}
    api.ok("POST", RECORDS + "?input=json", {"value": "a", "headers": headers})
    assert "4096" in api.refusal("POST", RECORDS + "?input=json&header=a=b", {"value": "a", "headers": headers})
    assert [record["headers"] for record in api.get(RECORDS)["records"]] == [headers]
