name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - name: Install the Kafka client that the tests use
        run: sudo apt-get update && sudo apt-get install -y kcat python3-venv
      - name: Run both tiers of tests
        run: bash .ci/run
