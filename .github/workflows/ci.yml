# Runs .ci/run on Debian 12, whose linters define what the stage lint accepts.
# For a tag, it then builds the Debian packages, the archive and the images, and keeps them as artifacts of the run.
# The archive and the images contain GPL and LGPL code. Before you publish them, read docs/reference/dependencies.md#licence-notices.
# This file passes actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
    tags: ['**']
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      image: debian:12
      # The tests use namespaces, control groups, loop devices and io_uring. They mount overlays from /tmp, which
      # therefore cannot be on the container's own overlay.
      options: --privileged --init --shm-size 4g --volume /tmp
    env:
      LANG: C.UTF-8
      CCACHE_DIR: /var/cache/ccache
    steps:
      - name: Install Git, and the library that Node.js needs
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git libatomic1
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - name: Install GCC 16
        run: |
          tools/install-gcc /opt/gcc-16
          echo /opt/gcc-16/bin >>"$GITHUB_PATH"
      - uses: actions/setup-node@v6
        with:
          node-version: 26 # The oldest that integrations/ supports.
      - uses: actions/cache@v5
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          path: build-*/meson-logs/*.txt

  packages:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      matrix:
        debian: [12, 13]
    container: debian:${{ matrix.debian }}
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - name: Install GCC 16
        run: |
          tools/install-gcc /opt/gcc-16
          echo /opt/gcc-16/bin >>"$GITHUB_PATH"
      - run: tools/package --yes
      - uses: actions/upload-artifact@v6
        with:
          name: debian-${{ matrix.debian }}
          path: holdfast*.deb
          if-no-files-found: error
      # An archive from Debian 13 would need a newer glibc.
      - if: matrix.debian == 12
        run: tools/package --archive --yes
      - if: matrix.debian == 12
        uses: actions/upload-artifact@v6
        with:
          name: archive
          path: holdfast-*.tar.gz
          if-no-files-found: error

  images:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the images
        run: |
          docker build -f packaging/container/Containerfile -t holdfast .
          docker build -f packaging/container/Containerfile.checkout -t holdfast-checkout .
          docker run --rm holdfast holdfastctl version
          docker save -o holdfast-images.tar holdfast holdfast-checkout
      - uses: actions/upload-artifact@v6
        with:
          name: images
          path: holdfast-images.tar
          if-no-files-found: error
