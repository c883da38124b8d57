name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  downloads:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/package --wheel
      - run: scripts/package --image
      # Debian 14 has GCC 16, also for ARM.
      - run: |
          for arch in amd64 arm64 armhf; do
            docker run --rm --volume "$PWD:/sedge" --workdir /sedge --env "SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)" \
              debian:forky sh -c "scripts/packaging/install_toolchain && scripts/package --portable --arch $arch"
          done
      - run: cd build/packages && sha256sum sedge* libsedge* >SHA256SUMS
      - run: |
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'See CHANGELOG.md.'
          gh release upload --clobber "$GITHUB_REF_NAME" build/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
