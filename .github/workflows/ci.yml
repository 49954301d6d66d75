name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # root has its own
      - name: provide file systems and user namespaces
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends xfsprogs btrfs-progs
          sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - name: test as root, for namespaces, mounts and real file systems
        run: sudo --set-home env "PATH=$PATH" .ci/run

  workflows:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make lint-ci

  installed:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: .ci/installed
