# A suite on GitHub each night, and a release gate for each tag.
#
# Write nightly.yaml once, and commit it. It has search: true and budget: 1h.
#   raftcheck suite --init --system store.yaml > nightly.yaml
# The gate expects the last release as bin/last-good, and the new build as bin/candidate. Once you have
# known issues and regression files, add --known known.yaml --regressions regressions/ to it.
#
# Nodes run in the runner's Docker. To run them in namespaces, add container: {image: debian:13,
# options: …} with the options in docs/RUNTIMES.md, and --runtime local: without that flag they would still
# go to the runner's Docker, whose socket such a job has.
on: {schedule: [{cron: "17 3 * * *"}], push: {tags: ["v*"]}}
jobs:
  night:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 80   # more than the budget
    steps:
      - uses: actions/checkout@v5
        # For --bisect-from, add with: {fetch-depth: 0}, and submodules: recursive if there are any.
      - uses: actions/cache/restore@v5
        with: {path: store, key: raftcheck, restore-keys: raftcheck-}
      # With exec, raftcheck gets the signal when the job is cancelled, and saves its results.
      - run: exec ./raftcheck suite nightly.yaml --keep-last 50
      - uses: actions/cache/save@v5
        if: always()      # actions/cache alone forgets a night that failed
        with: {path: store, key: "raftcheck-${{ github.run_id }}-${{ github.run_attempt }}"}
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: runs, path: store/}
  gate:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    timeout-minutes: 80
    steps:
      - uses: actions/checkout@v5
      - run: exec ./raftcheck compare bin/last-good bin/candidate --system store.yaml --search --budget 1h
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: gate, path: store/}
