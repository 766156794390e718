name: Tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        # Every change runs the quick and CI tiers. The nightly run adds one job for each stage of the long tier, and one for all cost rows.
        part: ${{ fromJSON(contains(fromJSON('["push", "pull_request"]'), github.event_name) && '["ci"]' || '["ci", "computing", "real-time", "benchmarks", "cost"]') }}
    runs-on: ubuntu-24.04
    # Debian 12 has the redis-server 7.0 that import and export are tested with. Some tests create network
    # and mount namespaces, which needs a privileged container.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: ${{ matrix.part == 'ci' && 60 || 240 }}
    steps:
      - uses: actions/checkout@v4.2.2
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Install micromamba
        run: |
          curl -fsSL https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.9.0-0.tar.bz2 |
            tar -xj -C /usr/local bin/micromamba
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the quick and CI tiers
        if: matrix.part == 'ci'
        run: .ci/run
      - name: Run a stage of the long tier
        if: matrix.part != 'ci' && matrix.part != 'cost'
        shell: bash
        # Without CI, property tests and fuzzers use fresh seeds.
        run: |
          source .ci/tools
          env -u CI npm run test:long -- ${{ matrix.part }}
      - name: Count the instructions of all cost rows
        if: matrix.part == 'cost'
        shell: bash
        run: |
          source .ci/tools
          npm run --silent ferrite -- --version
          node test/bench/cost/main.ts
