name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    container: golang:1.27-bookworm # This is Debian 12 with the newest Go 1.27.
    defaults:
      run:
        shell: bash
    timeout-minutes: 60
    permissions:
      contents: write # The job creates the release.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - name: Prepare the container
        run: |
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -qq
          apt-get install -y -qq ansible-core gh

      - name: Check that the tag matches the version
        run: grep -Fx "version:${GITHUB_REF_NAME/#v/ }" ansible/galaxy.yml

      - name: Run the tests
        run: make test

      - run: make vulnerabilities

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
