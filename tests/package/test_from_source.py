"""libsedge built inside an application's build, by FetchContent and by add_subdirectory. It is compiled once."""

import shutil

import pytest

import application
from application import OUTPUT, ROOT, run

# The application's settings reach Sedge's files too: its include folder, and warnings that our code would trigger.
SETTINGS = """
    set(CMAKE_CXX_STANDARD 17)
    set(CMAKE_INCLUDE_CURRENT_DIR ON)
    set(BUILD_SHARED_LIBS ON)
    include_directories(own forbidden)
    add_compile_options(-Wpadded -Werror)
    enable_testing()
"""
FORBIDDEN_HEADERS = ["lmdb.h", "spdlog/spdlog.h", "fmt/format.h", "CLI/CLI.hpp", "catch2/catch.hpp", "toml++/toml.h"]
OPTIONS = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("spdlog", "fmt", "CLI11", "Catch2")]


def make_repository(folder):
    """A git repository with the working tree's library, without the node and the tests."""
    for name in ("schema", "client"):
        shutil.copytree(ROOT / name, folder / name)
    shutil.copy(ROOT / "CMakeLists.txt", folder)
    git = ["git", "-C", folder, "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false"]
    run(*git, "init", "--initial-branch=main")
    run(*git, "add", ".")
    run(*git, "commit", "--no-verify", "-m", "Sedge")
    return folder.as_uri()


def write_application(source, add_sedge):
    # A unity build of the library halves the time of this test.
    unity = f"set(CMAKE_UNITY_BUILD ON)\n{add_sedge}\nset(CMAKE_UNITY_BUILD OFF)\n"
    application.write_application(source, SETTINGS + unity)


@pytest.fixture(scope="module")
def build(tmp_path_factory):
    folder = tmp_path_factory.mktemp("fetched")
    fetch = f"""
        include(FetchContent)
        FetchContent_Declare(sedge GIT_REPOSITORY {make_repository(folder / "repository")} GIT_TAG main)
        FetchContent_MakeAvailable(sedge)
    """
    write_application(folder / "app", fetch)
    application.write_files(folder / "app/forbidden", dict.fromkeys(FORBIDDEN_HEADERS, "#error libsedge needs this\n"))
    application.build_application(folder / "app", folder / "build", *OPTIONS)
    return folder / "build"


def test_fetch_content_links_into_a_shared_library(build):
    assert run(build / "app") == OUTPUT


def test_the_application_gets_no_flags_from_sedge(build):
    assert application.plugin_flags(build) == {"-Dplugin_EXPORTS", "-fPIC", "-Wpadded", "-Werror"}


def test_the_application_keeps_its_settings(build):
    cache = (build / "CMakeCache.txt").read_text()
    assert "\nCMAKE_BUILD_TYPE:STRING=\n" in cache
    assert "LMDB_LIBRARY" not in cache
    assert not (build / "bin").exists()
    assert "Total Tests: 0" in run("ctest", "--test-dir", build, "-N")


def test_the_application_installs_only_its_own_files(build, tmp_path):
    run("cmake", "--install", build, "--prefix", tmp_path)
    assert [path.name for path in tmp_path.rglob("*") if path.is_file()] == ["app"]


def test_add_subdirectory(build):
    """Uses the folders that FetchContent chose, so that the library's object files stay valid."""
    source = build.parent / "app"
    write_application(source, f'add_subdirectory("{build}/_deps/sedge-src" "{build}/_deps/sedge-build")')
    (build / "libplugin.so").unlink()
    application.build_application(source, build)
    assert run(build / "app") == OUTPUT
    assert application.plugin_flags(build) == {"-Dplugin_EXPORTS", "-fPIC", "-Wpadded", "-Werror"}
