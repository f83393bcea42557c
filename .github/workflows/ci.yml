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

jobs:
  pipeline:
    name: ${{ github.event_name == 'pull_request' && 'The gate' || 'All tests, compatibility, chaos and fuzzing' }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs Debian's packages as root, and some tests create network namespaces or mount a small file system.
    container:
      # The gate uses the oldest supported version of Node.js, but does not install it.
      image: node:${{ github.event_name == 'pull_request' && 20 || 24 }}-bookworm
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
      - run: .ci/run ${{ github.event_name != 'pull_request' && '--full' || '' }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: ci-reports
          path: ci-reports/*/*.*

  coverage:
    if: ${{ github.event_name != 'pull_request' }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          # Neither pipeline uses this version.
          node-version: 22
          cache: npm
      - run: npm ci
      - run: npm run test:short -- --coverage
      - uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: coverage
