# Types, lint, the contracts, `npm test` and `npm run test:system`. The system tests make namespaces and containers.
name: tests
on:
  push:
    branches: ['**']
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        part: [quick, system 1/4, system 2/4, system 3/4, system 4/4]
    runs-on: ubuntu-latest
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run ${{ matrix.part }}
