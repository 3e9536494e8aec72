# Runs .ci/run on Debian 12, whose linters define what the stage lint accepts.
# This file passes actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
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
      - name: Install Git
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 20 # The oldest that integrations/ supports. Debian 12 has 18.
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
