"""Each public struct of each release still unpacks into the fields that it had then, at that release's API level."""

import subprocess
from pathlib import Path

import pytest

from application import CXX, ROOT, run
from public_structs import HEADERS, public_structs
from releases import RELEASES, Release

Structs = dict[str, list[str]]


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> dict[Release, Structs]:
    return {each: public_structs(each.unpack(tmp_path_factory.mktemp("tree"), "client", "schema")) for each in RELEASES}


@pytest.fixture(scope="module")
def include(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("include")
    run("cmake", f"-DSEDGE_INCLUDE_DIR={folder}", "-P", ROOT / "client/package/stage_headers.cmake")
    return folder


def check_of(number: int, struct: str, fields: list[str]) -> str:
    """C++ that compiles only if the struct unpacks into exactly these fields, by reference and by value."""
    names = ", ".join(fields)
    same_types = " && ".join(f"std::is_same_v<decltype({each}), decltype(whole.{each})>" for each in fields)
    same_places = " && ".join(f"&{each} == &whole.{each}" for each in fields)
    return f"""
        extern {struct} object{number};
        constexpr bool unpacks({struct}& whole) {{ auto& [{names}] = whole; return {same_types} && {same_places}; }}
        constexpr bool unpacks(const {struct}& whole) {{ auto& [{names}] = whole; return {same_places}; }}
        static_assert(unpacks(object{number}) && unpacks(std::as_const(object{number})), "{struct}");
        void unpack({struct} whole) {{ auto [{names}] = std::move(whole); static_assert({same_types}); }}
    """


def checks_of(structs: Structs) -> str:
    includes = "".join(f"#include <sedge/{name.replace('client/sedge', 'sedge')}>\n" for name in HEADERS)
    return includes + "".join(check_of(number, *struct) for number, struct in enumerate(structs.items()))


def errors_of(compiler: str, include: Path, source: str, level: int | None) -> list[str]:
    options = ["-std=c++20", "-fsyntax-only", f"-I{include}", *([f"-DSEDGE_API_LEVEL={level}"] if level else [])]
    done = subprocess.run([compiler, *options, "-x", "c++", "-"], input=source, capture_output=True, text=True)
    errors = [line for line in done.stderr.splitlines() if "error" in line]
    assert bool(errors) == bool(done.returncode), done.stderr
    return errors


@pytest.mark.parametrize("release", RELEASES, ids=str)
def test_every_struct_unpacks_as_it_did(release: Release, released: dict[Release, Structs], include: Path) -> None:
    structs = released[release]
    assert {"::sedge::RecordHeader", "::sedge::Consumer::Trouble", "::sedge::FetchRequest"} <= structs.keys()
    assert errors_of("clang++", include, checks_of(structs), release.api_level) == []
    if release.api_level == 1:
        assert errors_of(CXX, include, checks_of(structs), 1) == []
    else:  # without a level, a struct unpacks as in the first release that had it, from 0.2 on
        for earlier in reversed(RELEASES[1 : RELEASES.index(release)]):
            structs = structs | released[earlier]
        assert errors_of(CXX, include, checks_of(structs), None) == []


def test_a_header_alone_has_the_level(include: Path) -> None:
    source = "#include <sedge/schema/record_batch.h>\n" + check_of(0, "sedge::RecordHeader", ["name", "value"])
    assert errors_of(CXX, include, source, 1) == []
    assert errors_of(CXX, include, source, None)
    assert "SEDGE_API_LEVEL is 1" in errors_of(CXX, include, source, 99)[0]
