# One stage of .ci/run, for the workflows ci and nightly.
name: stage

on:
  workflow_call:
    inputs:
      stage: {type: string, required: true}

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ startsWith(inputs.stage, 'nightly') && 270 || 45 }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        id: go
        with:
          go-version-file: go.mod
          cache: false # all stages would share one cache, but each compiles with other flags
      - name: restore compiled packages and tools
        uses: actions/cache@v5
        with:
          path: ${{ runner.temp }}/cache
          key: ${{ inputs.stage }}:${{ steps.go.outputs.go-version }}:${{ hashFiles('go.sum', '.ci/*') }}
          restore-keys: "${{ inputs.stage }}:${{ steps.go.outputs.go-version }}:"
      - name: provide file systems and user namespaces
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends xfsprogs btrfs-progs
          sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - name: run as root, for namespaces, mounts and real file systems
        env:
          STAGE: ${{ inputs.stage }}
        run: |
          sudo --set-home env "PATH=$PATH" "XDG_CACHE_HOME=$RUNNER_TEMP/cache" .ci/run "$STAGE"
          sudo chown -R "$(id -u)" "$RUNNER_TEMP/cache" # so that the runner can save it
      - name: keep the output of the tests
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.stage }}-${{ github.run_attempt }}
          path: bin/ci
