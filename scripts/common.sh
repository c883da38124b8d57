# What the scripts share. Sourced, not run: the caller has set -euo pipefail.
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
cached_compiler="$root/scripts/building/cached_compiler"  # also for a script that points root at another commit's tree

# Nodes that are started here have nothing to do with one that is installed on this machine, nor with its mesh.
export SEDGE_CONFIG="${SEDGE_CONFIG:-/dev/null}"

# scripts/setup installs the tests' libraries and the linters there.
python="$root/.venv/bin/python"
# clang takes GCC's standard library from there.
GCC_INSTALL_DIR="$(realpath -m "$(g++ -print-libgcc-file-name 2>/dev/null)/..")"
export GCC_INSTALL_DIR

# Names, for a person who waits, what is being done.
say() { printf '\n== %s\n' "$*"; }
die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# As many compilers as there are processors, and as fit into memory: one takes up to 1.2 GB.
jobs="$(awk -v most="$(nproc 2>/dev/null || echo 2)" \
    '/^MemAvailable/ { fit = int($2 / 1200000); print fit < 1 ? 1 : fit < most ? fit : most }' /proc/meminfo)"

# configure PRESET [options]: makes the build directory of that preset.
# Debian's ninja is named outright: another one that comes first on PATH may be a broken wrapper.
configure() {
    local preset="$1"; shift
    local ninja=/usr/bin/ninja
    [ -x "$ninja" ] || ninja="$(command -v ninja)" || die "ninja is missing: run scripts/setup"
    local options=("-DCMAKE_MAKE_PROGRAM=$ninja")
    if command -v ccache >/dev/null; then
        options+=("-DCMAKE_CXX_COMPILER_LAUNCHER=$cached_compiler")
        export CCACHE_BASEDIR="$root" CCACHE_NOHASHDIR=1
        export CCACHE_SLOPPINESS=include_file_ctime,include_file_mtime,pch_defines,time_macros  # for precompiled headers
    fi
    (cd "$root" && cmake --preset "$preset" "${options[@]}" "$@" >"$(build_log "$preset" configure)" 2>&1) || {
        cat "$(build_log "$preset" configure)" >&2
        return 1
    }
}

# build PRESET [targets]: builds them, or everything. The output is shown only if it fails.
build() {
    local preset="$1"; shift
    local log; log="$(build_log "$preset" build)"
    local targets=()
    [ $# -eq 0 ] || targets=(--target "$@")
    (cd "$root" && cmake --build --preset "$preset" -j "$jobs" "${targets[@]}" 2>&1 | tee "$log" | show_progress) || {
        # Errors first: with several jobs they are not at the end.
        grep -n -E -A12 'error:|FAILED|undefined reference|ninja:' "$log" | head -n 150 >&2 || true
        tail -n 30 "$log" >&2
        return 1
    }
}

# configure_programs PRESET: needs none of the tests' packages. A build directory that has the tests keeps them.
configure_programs() {
    local dir="$root/build/$1" tests=OFF
    [ "$1" != release ] || dir="$root/build"
    [ ! -f "$dir/tests/CTestTestfile.cmake" ] || tests=ON
    configure "$1" "-DSEDGE_TESTS=$tests"
}

# debian_sources deb|deb-src: a sources.list of the Debian mirrors that this machine's apt uses.
debian_sources() {
    apt-get indextargets --format "$1 \$(REPO_URI) \$(RELEASE) main" 'Origin: Debian' 'Component: main' | sort -u | grep . ||
        die "apt knows no mirror of Debian: run apt-get update"
}

# To a person at a terminal, how far ninja is: "[12/70]".
show_progress() {
    local line
    while read -r line; do
        if [ -t 1 ] && [[ "$line" =~ ^\[[0-9]+/[0-9]+\] ]]; then printf '\r%s ' "${BASH_REMATCH[0]}"; fi
    done
    if [ -t 1 ]; then printf '\n'; fi
}

build_log() { mkdir -p "$root/build/log"; echo "$root/build/log/$1.$2"; }
