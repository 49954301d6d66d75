# A suite on GitHub each night, in four shards that a second job merges. github.yml explains the setup,
# and has the release gate.
on:
  schedule: [{cron: "17 3 * * *"}]
  workflow_dispatch:      # a night by hand
    inputs:
      close: {description: An open failure to close before the night}
      reason: {description: Why it is closed}
permissions: {contents: read, actions: read}   # the last artifact replaces an evicted cache
concurrency: raftcheck-night-${{ github.ref }}   # of two nights at once, the next would know only one
jobs:
  night:
    strategy:
      fail-fast: false    # a red shard must not cancel the others
      matrix: {shard: [1/4, 2/4, 3/4, 4/4]}
    runs-on: ubuntu-latest
    timeout-minutes: 80   # more than the budget
    steps:
      - uses: actions/checkout@v5
      # Build your store here. All shards need the same build: if it is not reproducible, download it.
      - uses: raftcheck/raftcheck@main   # or a commit, the same in both jobs
        with:
          suite: nightly.yaml
          shard: ${{ matrix.shard }}
          close: ${{ inputs.close }}
          reason: ${{ inputs.reason }}
  merge:
    needs: night
    if: always()          # a red or cancelled night has failures to remember
    runs-on: ubuntu-latest
    steps:
      - uses: raftcheck/raftcheck@main
        with: {merge: night}
