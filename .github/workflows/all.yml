# Runs all checks once a week. The workflow `release` calls it too. See docs/testing.md.
name: all
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: debian:12
      options: --privileged --init # The tests make namespaces and mounts.
    steps:
      - run: apt-get update && apt-get install -y git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 } # The checks compare with the released commit.
      - uses: mamba-org/setup-micromamba@v2
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, post-cleanup: none }
      - run: .ci/toolchain.sh >>"$GITHUB_PATH"
      - run: .ci/run all
