name: Nightly

on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  verify:
    name: verify -- ${{ matrix.tier }}
    strategy:
      fail-fast: false
      matrix:
        tier: [all, soak]
    runs-on: ubuntu-latest
    timeout-minutes: 330
    # The tasks install Debian's packages, and create network namespaces, mounts, cgroups and containers.
    container:
      image: node:24-bookworm
      options: --privileged --init --cgroupns=host
      # Podman's overlay storage cannot be on the container's own overlay file system.
      volumes:
        - cache:/cache
    env:
      XDG_CACHE_HOME: /cache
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
      - run: npm ci
      - run: npm run verify -- ${{ matrix.tier }}
        # Leaves time to publish the results.
        timeout-minutes: 300
      - if: ${{ !cancelled() }}
        run: npm run --silent verify -- ${{ matrix.tier }} --report >> "$GITHUB_STEP_SUMMARY"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: verify-results-${{ matrix.tier }}
          path: verify-results

  vulnerabilities:
    name: Known vulnerabilities in the SBOM
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      # Not OSV-Scanner's own action, which succeeds if it finds no packages to scan.
      - run: micromamba create --yes --prefix "$RUNNER_TEMP/osv" --channel conda-forge osv-scanner=2
      # Also builds the SBOM.
      - run: npm ci
      # The scanner recognizes CycloneDX by the extension .cdx.json.
      - name: Scan
        run: |
          "$RUNNER_TEMP/osv/bin/osv-scanner" scan source --lockfile dist/sbom.cdx.json
