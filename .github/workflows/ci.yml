# Tests each change, and makes the files of a release for a tag. The scripts in .ci do the work; see docs/internals/releasing.md.
name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The checkout belongs to the runner's user, and the container runs as root.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"

jobs:
  test:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        layers: ["", asan fuzz asan_brokers, tsan_shards]
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git
      options: --init --privileged  # Tests mount file systems and create network namespaces.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # The linter compares with KRONIKA_LINT_BASE.
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          create-args: python=3.15 openjdk=25 nodejs=26
      - run: deploy/toolchain.sh
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: micromamba run -n tools .ci/run ${{ matrix.layers }}
        env:
          KRONIKA_LINT_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-results-${{ strategy.job-index }}
          path: build/results

  release:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm-scm
      options: --init --privileged  # for Buildah, and to register the arm64 emulator
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
      - uses: azure/setup-helm@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          create-args: python=3.15 nodejs=26
      - run: deploy/toolchain.sh
      - run: micromamba run -n tools .ci/release "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: kronika-${{ github.ref_name }}
          path: build/artifacts
          if-no-files-found: error
