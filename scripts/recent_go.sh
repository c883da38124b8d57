# shellcheck shell=bash
# Sourced after common.sh, by the scripts that build Go code.

# Debian 12's Go is too old for them. It can fetch a newer one as a module, though, and verifies it like any other.
use_recent_go() {
    local go_release=1.27.5 toolchain="${root:?}/build/go" module
    [ -z "$(go env GOTOOLCHAIN)" ] || return 0  # from 1.21 on Go does so by itself
    if [ ! -x "$toolchain/bin/go" ]; then
        module="golang.org/toolchain@v0.0.1-go$go_release.linux-$(go env GOARCH)"
        mkdir -p "$toolchain"
        (cd "$root/build" && { go mod download "$module" || go mod download "$module"; }) ||
            die "could not fetch Go $go_release"
        cp -rT --no-preserve=mode "$(go env GOMODCACHE)/$module" "$toolchain"
        chmod -R +x "$toolchain/pkg/tool" "$toolchain/bin"
    fi
    export GOROOT="$toolchain" PATH="$toolchain/bin:$PATH"
}
