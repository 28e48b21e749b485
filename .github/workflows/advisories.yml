# Checks every package that users get against the OSV database. Their `npm audit` cannot see the bundled ones.
name: advisories
on:
  schedule:
    - cron: '17 5 * * *'
  pull_request:
    paths: [package-lock.json]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  scan:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - name: Build the package and its SBOM
        run: npm ci
      - uses: docker://ghcr.io/google/osv-scanner:v2.6.0
        with:
          args: scan source --lockfile dist/sbom.cdx.json
