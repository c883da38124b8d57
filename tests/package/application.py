"""An application that depends on libsedge and has its own schema/status.h and client/producer.h."""

import json
import os
import shlex
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("SEDGE_BUILD", ROOT / "build"))
CXX = os.environ.get("CXX", "g++")
NINJA = ["-G", "Ninja", "-DCMAKE_MAKE_PROGRAM=/usr/bin/ninja"]

SOURCES = {
    "own/schema/status.h": "#pragma once\nnamespace own { inline constexpr int kStatus = 40; }\n",
    "own/client/producer.h": "#pragma once\nnamespace own { inline constexpr int kProducer = 2; }\n",
    # One own header comes before libsedge's and one after. The old-style cast fails under Sedge's own flags.
    "plugin.cc": """
        #include "schema/status.h"
        #include <sedge/sedge.h>
        #include <sedge/client/producer.h>

        int plugin() {
            sedge::Producer producer({.nodes = {"127.0.0.1:1"}, .connect_timeout_ms = 10});
            const auto status = producer.send({.topic = "greetings", .value = sedge::as_bytes("hello")});
            return status.code == sedge::ErrorCode::unreachable ? (int)(own::kStatus + own::kProducer + 0.0) : 0;
        }
    """,
    "main.cc": '#include <cstdio>\nint plugin();\nint main() { std::printf("%d\\n", plugin()); }\n',
}
OUTPUT = "42\n"

# The application's headers are a system folder that comes after libsedge's folders: the worst order.
TARGETS = """
    add_library(own INTERFACE)
    target_include_directories(own SYSTEM INTERFACE own)
    add_library(plugin SHARED plugin.cc)
    target_link_libraries(plugin PRIVATE sedge::client own)
    target_link_options(plugin PRIVATE -Wl,--no-undefined)
    add_executable(app main.cc)
    target_link_libraries(app PRIVATE plugin)
    install(TARGETS app)
"""


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=500, **options)
    assert done.returncode == 0, f"{shlex.join(map(str, command))}\n{done.stdout}{done.stderr}"
    return done.stdout


def write_files(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def write_application(folder, dependency):
    """`dependency` is the CMake code that defines sedge::client."""
    project = "cmake_minimum_required(VERSION 3.25)\nproject(app LANGUAGES CXX)\n"
    write_files(folder, {**SOURCES, "CMakeLists.txt": project + dependency + TARGETS})


def build_application(source, build, *options):
    run("cmake", "-S", source, "-B", build, *NINJA, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *options)
    return run("cmake", "--build", build, "-j", 2)


def plugin_flags(build):
    """The compiler flags of the application's file, apart from include folders and the language standard."""
    commands = json.loads((build / "compile_commands.json").read_text())
    (command,) = [each["command"] for each in commands if each["file"].endswith("/plugin.cc")]
    flags = {word for word in shlex.split(command) if word.startswith("-")}
    return {flag for flag in flags - {"-o", "-c"} if not flag.startswith(("-I", "-isystem", "-std="))}


def pkg_config(prefix, *options):
    folder = next(prefix.rglob("sedge.pc")).parent
    return shlex.split(run("pkg-config", *options, "sedge", env={**os.environ, "PKG_CONFIG_PATH": str(folder)}))
