name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # The job creates the release.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # A release is built from the source alone.

      - name: Check that the tag matches the version
        run: grep -Fx "version:${GITHUB_REF_NAME/#v/ }" ansible/galaxy.yml

      - name: Run the tests
        run: make test

      # The runner's image includes ansible-galaxy.
      - name: Build the packages, binaries and the Ansible collection
        env:
          MAINTAINER: ${{ vars.MAINTAINER || 'the carbonio-check authors' }}
        run: make release

      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { section++ } section == 1' CHANGELOG.md > "$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes-file "$RUNNER_TEMP/notes.md"
