# A suite on GitHub each night.
#
# Nodes run in the runner's Docker. To run them in namespaces, add container: {image: debian:13,
# options: …} with the options in docs/CI.md, and --runtime local: without that flag they would still
# go to the runner's Docker, whose socket such a job has.
on: {schedule: [{cron: "17 3 * * *"}]}
jobs:
  night:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        # For --bisect-from, add with: {fetch-depth: 0}, and submodules: recursive if there are any.
      - uses: actions/cache/restore@v5
        with: {path: store, key: raftcheck, restore-keys: raftcheck-}
      # With exec, raftcheck gets the signal when the job is cancelled, and saves its results.
      - run: exec ./raftcheck suite nightly.yaml --budget 2h --keep-last 50
      - uses: actions/cache/save@v5
        if: always()      # actions/cache alone forgets a night that failed
        with: {path: store, key: "raftcheck-${{ github.run_id }}-${{ github.run_attempt }}"}
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: runs, path: store/}
