name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

# Both pipelines run all short tests on Node.js 24. The full one also runs those that depend on the runtime on 20 and 26.
jobs:
  test:
    name: Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        node: ${{ fromJSON(github.event_name == 'pull_request' && '[20, 22, 26]' || '[22]') }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm run test:short -- ${{ matrix.node == 22 && '--coverage' || '' }}
        # The tests must ignore a developer's proxy. Nothing listens at this one.
        env:
          http_proxy: http://127.0.0.1:1
          https_proxy: http://127.0.0.1:1
      - if: ${{ matrix.node == 22 }}
        uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: coverage

  short:
    name: The ten-minute check
    if: ${{ github.event_name == 'pull_request' }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility checks build the last release from history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: npm run ci:short

  full:
    name: All tests, compatibility, chaos and fuzzing
    if: ${{ github.event_name != 'pull_request' }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs Debian's packages as root, and some tests mount a small file system.
    container:
      image: node:24-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility checks build the releases from history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: ci-reports
          path: ci-reports/full/*.*
