# A suite on GitHub each night, and a release gate for each tag.
#
# Write nightly.yaml once, and commit it. It has search: true and budget: 1h.
#   raftcheck init --suite --system store.yaml > nightly.yaml
# The gate expects the last release as bin/last-good, and the new build as bin/candidate. Once you have
# known issues, add --known=known.yaml under args.
#
# Nodes run in the runner's Docker. To run them in namespaces, add container: {image: golang:1.26,
# options: …} with the options in docs/reference/RUNTIMES.md, and args: --runtime=local. Without that flag they
# would still go to the runner's Docker, whose socket such a job has.
on:
  schedule: [{cron: "17 3 * * *"}]
  push: {tags: ["v*"]}
  workflow_dispatch:      # a night by hand
    inputs:
      close: {description: An open failure to close before the night}
      reason: {description: Why it is closed}
permissions: {contents: read, actions: read}   # the last artifact replaces an evicted cache
jobs:
  night:
    if: github.event_name != 'push'
    concurrency: raftcheck-night-${{ github.ref }}   # of two nights at once, the next would know only one
    runs-on: ubuntu-latest
    timeout-minutes: 80   # more than the budget
    steps:
      - uses: actions/checkout@v5
        # For --bisect-from, add with: {fetch-depth: 0}, and submodules: recursive if there are any.
      # Build your store here, unless raftcheck builds it from a Dockerfile.
      - uses: raftcheck/raftcheck@main   # or a commit, to stay with one version
        with:
          suite: nightly.yaml
          close: ${{ inputs.close }}
          reason: ${{ inputs.reason }}
  gate:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    timeout-minutes: 80
    steps:
      - uses: actions/checkout@v5
      # Build or download bin/last-good and bin/candidate here.
      - uses: raftcheck/raftcheck@main
        with: {old: bin/last-good, new: bin/candidate, system: store.yaml}
