# docs/contributing/build-and-test.md describes these jobs.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  groups:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        run: |
          names=$(jq -Rnc '[inputs | scan("^[a-z]+")]' tools/test_groups.txt)
          echo "names=$names" >>"$GITHUB_OUTPUT"

  test:
    needs: groups
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.groups.outputs.names) }}
        runner: [ubuntu-24.04]
        options: [--require-all]
        include:
          - group: main
            runner: ubuntu-24.04-arm
            options: '' # compiler warnings are errors only on x86-64
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # tests take earlier releases from the history
      - name: Provide micromamba, which installs Python for Windows
        if: matrix.group == 'windows'
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: ${{ github.workspace }}/build/files/micromamba
          init-shell: none
          post-cleanup: none
      - name: Limit address randomisation to what Debian 12's sanitizers support
        if: runner.arch == 'X64'
        run: sudo sysctl vm.mmap_rnd_bits=28
      - uses: ./.github/actions/debian
        with:
          command: >-
            ./check ${{ matrix.options }} ${{ matrix.group }} ||
            { cp -r build/*.log build/*/failures /srv/output; false; }
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.group }}-${{ matrix.runner }}
          path: build/output

  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Name the maintainer of the Debian packages
        env:
          MAINTAINER: ${{ vars.DEBIAN_MAINTAINER }}
        run: |
          mkdir -p build/files
          echo "$MAINTAINER" >build/files/maintainer
      - uses: ./.github/actions/debian
        with:
          command: >-
            DEBIAN_MAINTAINER=$(cat /srv/files/maintainer)
            packaging/make_release.sh /srv/output
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/output
          if-no-files-found: error
          retention-days: 14

  wheel:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-2025, macos-15, macos-15-intel, ubuntu-24.04-arm, ubuntu-24.04]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: build/output
      - name: Install the wheel for this machine
        # The name qres on PyPI belongs to another project, hence --no-index.
        run: |
          grep -E '^(cffi|duckdb|numpy|pandas)==' bindings/python/tests/requirements.txt >pins.txt
          python -m pip install -r pins.txt tzdata
          python -m pip install --no-index --find-links build/output --only-binary :all: qres
      - run: python bindings/python/tests/first_use.py .
      - if: runner.os == 'Linux'
        run: python bindings/python/tests/first_training.py
      - name: Build from source with Apple's compiler
        if: ${{ runner.os == 'macOS' && !cancelled() }}
        run: |
          python -m pip install --force-reinstall --no-deps ./bindings/python
          python bindings/python/tests/first_use.py .
