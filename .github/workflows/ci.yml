name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    # The real servers are Debian 12's packages. This tag always has the newest Go 1.27.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init # The tests create namespaces and boot machines.
      volumes: [/tmp, /var/tmp, /root/.cache] # A machine's overlay cannot be written to the container's own.
    env:
      XDG_CACHE_HOME: /root/.cache
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - name: Prepare the container
        run: |
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -qq

      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - run: .ci/run

      - run: make vulnerabilities
