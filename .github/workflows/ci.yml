name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  linux:
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        # A test compares this list with the steps in tools/check.py.
        step:
          - make test
          - javascript
          - types
          - slow tests
          - clusters
          - real processes
          - commands
          - documentation
          - labs
          - grading
          - graders
          - second tier
    runs-on: ubuntu-24.04
    # The tests of the sandbox and of several hosts create namespaces.
    container:
      image: debian:bookworm
      options: --privileged --init
    timeout-minutes: 75
    steps:
      - name: Install what the actions need
        run: apt-get update && apt-get install -y bzip2 ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 21 # the second tier starts with the tests near the recent commits
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Let Git use the checkout, which another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run "$STEP"
        env:
          STEP: ${{ matrix.step }}

  macos:
    name: make test on macOS
    runs-on: macos-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - run: make test
