# The commands of a publisher on three systems.
name: platforms
on: [push, pull_request]
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm ci && npm pack
      - uses: actions/upload-artifact@v4
        with: { name: package, path: inxt-*.tgz }
  publisher:
    needs: package
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-22.04, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run: { shell: bash }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - uses: actions/download-artifact@v4
        with: { name: package }
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y bubblewrap
      - run: npm install --prefix installed ./inxt-*.tgz
      - run: node test/frameworks/platform.ts installed/node_modules/inxt/cli/inxt.mjs
