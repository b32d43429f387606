# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The report at the end gives the age of each recorded check in commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # .ci/run installs some of its tools from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      # Tests with loop devices and containers need root, and so does the installation of Debian packages.
      - name: Run .ci/run
        run: |
          sudo chown -R root: .
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME_25_X64" .ci/run
