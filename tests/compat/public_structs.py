"""The structs in a release's public headers that a structured binding can unpack, as clang sees them."""

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# Every other public header is included by one of these.
HEADERS = ["client/sedge.h", "schema/msgpack.h", "schema/record_batch.h", "schema/request.h", "schema/response.h"]
Declaration = dict[str, Any]


def declarations_in(tree: Path) -> Iterator[Declaration]:
    source = "".join(f"#include <{name}>\n" for name in HEADERS)
    dump = ["-Xclang", "-ast-dump=json", "-Xclang", "-ast-dump-filter=sedge"]
    command = ["clang++", "-std=c++20", "-fsyntax-only", f"-I{tree}", *dump, "-x", "c++", "-"]
    text = subprocess.run(command, input=source, stdout=subprocess.PIPE, text=True, check=True).stdout
    decoder, position = json.JSONDecoder(), 0
    while (position := text.find("{", position)) >= 0:
        declaration, position = decoder.raw_decode(text, position)
        yield declaration


def members_of(declaration: Declaration) -> Iterator[tuple[Declaration, bool]]:
    """Each member of a class or namespace, and whether it is public."""
    is_public = declaration.get("tagUsed") != "class"
    for member in declaration.get("inner", []):
        if member["kind"] == "AccessSpecDecl":
            is_public = member["access"] == "public"
        else:
            yield member, is_public


def fields_of(record: Declaration) -> list[str]:
    """Empty unless a structured binding can unpack the class."""
    fields = [(member["name"], is_public) for member, is_public in members_of(record) if member["kind"] == "FieldDecl"]
    return [name for name, _ in fields] if "bases" not in record and all(public for _, public in fields) else []


def structs_below(declaration: Declaration, scope: str) -> Iterator[tuple[str, list[str]]]:
    if declaration["kind"] != "NamespaceDecl" and not declaration.get("completeDefinition"):
        return
    name = f"{scope}::{declaration['name']}"
    if fields := fields_of(declaration):
        yield name, fields
    for member, is_public in members_of(declaration):
        if is_public and member["kind"] in ("NamespaceDecl", "CXXRecordDecl"):
            yield from structs_below(member, name)


def tuple_sizes(tree: Path) -> dict[str, int]:
    """The structs that unpack into only their first fields at every API level, and the number of those fields."""
    text = "".join(header.read_text() for header in tree.rglob("*.h"))
    found = re.findall(r"std::tuple_size<(sedge::\w+)> : std::integral_constant<std::size_t, (\d+)>", text)
    return {f"::{struct}": int(size) for struct, size in found}


def public_structs(tree: Path) -> dict[str, list[str]]:
    """The names of the fields, by the qualified name of their struct. `tree` has the folders client and schema."""
    namespaces = [each for each in declarations_in(tree) if each["kind"] == "NamespaceDecl" and each["name"] == "sedge"]
    sizes = tuple_sizes(tree)
    return {name: fields[: sizes.get(name)] for each in namespaces for name, fields in structs_below(each, "")}
