# The suites of `npm run test:long`, one job each: every night, and for the release workflow.
name: long suites
on:
  schedule:
    - cron: '43 1 * * *'
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - id: list
        shell: bash
        run: |
          names=$(node test/long.ts --list --json | jq --compact-output 'map(.name)')
          echo "names=$names" >> "$GITHUB_OUTPUT"
  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.list.outputs.names) }}
    runs-on: ubuntu-latest
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: ${{ matrix.name == 'installation-kernel' && 120 || 45 }}
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci
      - run: npm run test:long -- ${{ matrix.name }}
