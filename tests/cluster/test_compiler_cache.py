"""A fresh clone finds in the compiler cache what an incremental build has made."""

import os
import subprocess
from pathlib import Path

LAUNCHER = Path(__file__).resolve().parents[2] / "scripts/building/cached_compiler"


def test_a_precompiled_header_is_cached_without_its_predecessor(tmp_path):
    sloppiness = "include_file_ctime,include_file_mtime,pch_defines,time_macros"
    environment = os.environ | {"CCACHE_DIR": str(tmp_path / "cache"), "CCACHE_SLOPPINESS": sloppiness}

    def run(*words):
        return subprocess.run(words, cwd=tmp_path, env=environment, check=True, capture_output=True, text=True).stdout

    def precompile(text):
        (tmp_path / "all.h").write_text(text)
        run(LAUNCHER, "g++", "-x", "c++-header", "-include", "all.h", "-o", "all.h.gch", "-c", "empty.cc")

    (tmp_path / "empty.cc").touch()
    precompile("int before();\n")
    precompile("int after();\n")
    (tmp_path / "all.h.gch").unlink()
    precompile("int after();\n")
    assert "cache_miss\t2" in run("ccache", "--print-stats").splitlines()
