# Builds the files of a release for a tag such as v0.11.0, and attaches them to a draft once all tests pass.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/tests.yml
  long-suites:
    uses: ./.github/workflows/long-suites.yml
  build:
    runs-on: ubuntu-latest
    # The add-ons may need the C library of the system that has compiled them.
    container: node:26-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag names the version of package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: apt-get update && apt-get install -y --no-install-recommends g++-aarch64-linux-gnu
      - run: npm run release
      - run: apt-get install -y ./release/inxt_*_amd64.deb && inxt --version
      - uses: actions/upload-artifact@v4
        with: { name: release, path: release }
  publish:
    needs: [build, tests, long-suites]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: release }
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
