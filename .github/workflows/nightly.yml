# What takes longer than a push may: the nightly stages of .ci/run, fuzzing, planted bugs, a night of
# our own node, and real stores.
name: nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
      budget:
        description: how long each shard of the suite may take
        default: 1h

permissions:
  contents: read

concurrency: nightly-${{ github.ref }}

jobs:
  stages:
    strategy:
      fail-fast: false
      matrix:
        stage: [nightly-platforms, nightly-race, nightly-lifecycle]
    uses: ./.github/workflows/stage.yml
    with:
      stage: ${{ matrix.stage }}

  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make fuzz FUZZTIME=60s
      - name: keep what was found
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: fuzz
          path: "**/testdata/fuzz/"

  mutants:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: the clean node must be valid, and five planted bugs must be found
        run: make mutants
      - name: keep the runs
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: mutants
          path: store/

  mutation-tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: the checker's tests must find the mistakes planted in the checker
        run: make judge-mutants
      - name: each planted bug that names a seed or a test of the node must fail it
        run: go test -timeout 0 ./dev/internal/mutants -all

  suite:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: our own node must keep its promises in the grid and in a search
        uses: ./
        with:
          suite: .github/suite.yaml
          budget: ${{ inputs.budget || '1h' }}
          shard: ${{ matrix.shard }}

  merge:
    needs: suite
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: ./
        with:
          merge: suite

  systems:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: build real systems
        run: |
          make build
          examples/build.sh etcd 3.6.16
          examples/build.sh raftexample 3.5.11
          examples/build.sh hashicorp 1.7.3
      - name: the adapter does what it says
        run: RAFTCHECK_ETCD=$PWD/bin/etcd-3.6.16 go test ./systems/etcd
      - name: etcd and reads through the log must keep their promises
        run: |
          bin/raftcheck test --system etcd --binary bin/etcd-3.6.16 --nodes 3 \
            --faults all --time-limit 2m
          bin/raftcheck test --system hashicorp --binary bin/hashicorp-1.7.3 --nodes 3
          bin/raftcheck test --system examples/etcd-json.yaml --nodes 3
      - name: three bugs of etcd must be found again
        run: make track-record BUGS='14685|18089|18667' RUNS=1
      - name: stores that the distribution packages must keep their promises
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends openvswitch-common zookeeper python3-kazoo
          sudo bin/raftcheck test --system examples/ovsdb.yaml --runtime local --nodes 3 \
            --rate 30 --concurrency 1n --faults all --time-limit 100s
          sudo bin/raftcheck test --system examples/zookeeper.yaml --runtime local --nodes 3 \
            --rate 30 --concurrency 1n --boot-limit 2m --faults all --time-limit 100s
      - name: stale reads must be found
        run: |
          invalid() {
            code=0
            bin/raftcheck test --nodes 3 --faults none "$@" || code=$?
            [ "$code" = 1 ]
          }
          invalid --system raftexample --binary bin/raftexample-3.5.11 --time-limit 10s
          invalid --system etcd --binary bin/etcd-3.6.16 --system-option reads=serializable \
            --time-limit 15s --rate 1000 --concurrency 10n
      - name: keep the runs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: systems
          path: store/
