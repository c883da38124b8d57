"""The installed libsedge, found with find_package and with pkg-config, and the installed manual."""

import re

import pytest

import application
from application import BUILD, CXX, OUTPUT, ROOT, pkg_config, run


@pytest.fixture(scope="module")
def prefix(tmp_path_factory):
    """An installation that was moved afterwards."""
    folder = tmp_path_factory.mktemp("prefix")
    run("cmake", "--install", BUILD, "--prefix", folder / "original")
    return (folder / "original").rename(folder / "moved")


def test_find_package(prefix, tmp_path):
    application.write_application(tmp_path, "find_package(sedge 0.4 REQUIRED)")
    application.build_application(tmp_path, tmp_path / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    assert run(tmp_path / "build/app") == OUTPUT
    assert application.plugin_flags(tmp_path / "build") == {"-Dplugin_EXPORTS", "-fPIC"}


def test_pkg_config(prefix, tmp_path):
    application.write_files(tmp_path, application.SOURCES)
    compile_flags = ["-std=c++20", "-Wall", "-Wextra", "-Wpedantic", "-Werror", *pkg_config(prefix, "--cflags")]
    link_flags = ["-shared", "-fPIC", "-Wl,--no-undefined", *pkg_config(prefix, "--libs")]
    run(CXX, *compile_flags, "-Iown", "plugin.cc", *link_flags, "-o", tmp_path / "plugin.so", cwd=tmp_path)
    run(CXX, "main.cc", tmp_path / "plugin.so", "-o", "app", cwd=tmp_path)
    assert run(tmp_path / "app") == OUTPUT


@pytest.mark.parametrize("flag", ["-I", "-isystem"])
@pytest.mark.parametrize("own_first", [True, False])
def test_an_own_header_wins_and_libsedge_never_includes_it(prefix, tmp_path, flag, own_first):
    headers = prefix / "include/sedge"
    names = [str(path.relative_to(headers)) for path in headers.glob("*/*.h")]
    assert "schema/status.h" in names and "client/producer.h" in names
    application.write_files(tmp_path / "own", dict.fromkeys(names, "own_header\n"))
    folders = [[flag, tmp_path / "own"], pkg_config(prefix, "--cflags")]
    flags = folders[not own_first] + folders[own_first]

    def own_headers_seen(includes):
        source = "".join(f"#include <{name}>\n" for name in includes)
        return run(CXX, "-std=c++20", *flags, "-E", "-P", "-x", "c++", "-", input=source).split().count("own_header")

    assert own_headers_seen(["sedge/sedge.h", *(f"sedge/{name}" for name in names if "serializer_" not in name)]) == 0
    assert own_headers_seen(names) == len(names)


def test_the_manuals_examples_compile(prefix):
    """Each C++ block of docs/reference/library.md is the body of a main()."""
    page = (ROOT / "docs/reference/library.md").read_text()
    blocks = re.findall(r"^```cpp\n(.*?)^```$", page, re.DOTALL | re.MULTILINE)
    assert blocks
    source = "#include <sedge/sedge.h>\n#include <iostream>\n"
    source += "".join(f"int example_{number}() {{\n{block}return 0;\n}}\n" for number, block in enumerate(blocks))
    run(CXX, "-std=c++20", *pkg_config(prefix, "--cflags"), "-fsyntax-only", "-x", "c++", "-", input=source)


def test_the_manual_is_installed_with_working_links(prefix):
    documents = prefix / "share/doc/sedge"
    pages = {page.relative_to(documents) for page in documents.glob("docs/**/*.md")}
    assert pages == {page.relative_to(ROOT) for page in ROOT.glob("docs/**/*.md")}
    assert all((documents / name).exists() for name in ("sedge.toml", "PROTOCOL.md", "prometheus-rules.yml"))
    for page in (documents / "README.md", documents / "docs/README.md"):
        for link in re.findall(r"\]\(([^):#]+)[)#]", page.read_text()):
            assert (page.parent / link).exists(), link
