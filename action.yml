# docs/reference/CI.md describes this action. Inputs reach the shell only through the environment.
name: raftcheck
description: Test a Raft cluster under faults for a night, or decide whether a build may ship.

inputs:
  suite:
    description: The suite file of a night. Give either this, or merge, or old and new.
  shard:
    description: The shard of the night to run, such as 1/4. A later job must merge the shards.
  merge:
    description: Merges the shards with this name, which is the ID of their job unless they set name.
  old:
    description: For the release gate, the last good build (an executable, an image or a settings file).
  new:
    description: For the release gate, the candidate.
  system:
    description: For the release gate, the system file or name.
  budget:
    description: The time limit, such as 30m. By default that of the suite, or an hour for the gate.
  args:
    description: Further arguments, one on each line and without quotes, such as --known=known.yaml.
  runs-dir:
    description: The runs directory.
    default: raftcheck-runs # not store, which in the repository of a store may hold its sources
  name:
    description: >-
      Names the cache and the artifact. Each night in a repository needs its own name. The default
      is the ID of the job, and for a night without shards also the suite file and the matrix index.
  retention-days:
    description: The number of days for which GitHub keeps the artifact with the reports.
    default: "14"
  close:
    description: The name of an open failure to close by hand before the night. It needs a reason.
  reason:
    description: Why the failure is closed.

outputs:
  exit-code:
    description: The exit code of raftcheck. The step fails unless it is 0, or 2 for a shard.
    value: ${{ steps.run.outputs.exit-code }}

runs:
  using: composite
  steps:
    - name: Install raftcheck
      shell: bash
      env:
        ACTION_REF: ${{ github.action_ref }}
      run: exec "$GITHUB_ACTION_PATH/.ci/action" install

    - name: Choose a name
      id: name
      shell: bash
      env:
        INPUT_NAME: ${{ inputs.name }}
        INPUT_SUITE: ${{ inputs.suite }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_MERGE: ${{ inputs.merge }}
        JOB_INDEX: ${{ strategy.job-index }}
      run: exec "$GITHUB_ACTION_PATH/.ci/action" name

    - name: Restore earlier nights
      id: restore
      if: inputs.old == ''
      uses: actions/cache/restore@v5
      with:
        path: ${{ inputs.runs-dir }}
        key: "raftcheck:${{ steps.name.outputs.name }}:${{ github.run_id }}-${{ github.run_attempt }}"
        # The second key finds the nights that were saved when the default name was the job's ID.
        restore-keys: |
          raftcheck:${{ steps.name.outputs.name }}:
          raftcheck:${{ inputs.merge || inputs.name || github.job }}:
        lookup-only: ${{ inputs.merge != '' }} # the shards bring the files

    - name: Recover the last night from its artifact
      id: recover
      if: inputs.suite != ''
      shell: bash
      env:
        NAME: ${{ steps.name.outputs.name }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_RUNS_DIR: ${{ inputs.runs-dir }}
        TOKEN: ${{ github.token }}
        DEFAULT_BRANCH: ${{ github.event.repository.default_branch }}
      run: exec "$GITHUB_ACTION_PATH/.ci/action" recover

    - name: Download the shards
      if: inputs.merge != ''
      uses: actions/download-artifact@v8
      with:
        pattern: raftcheck-${{ inputs.merge }}.shard-*
        path: ${{ runner.temp }}/raftcheck-shards/${{ inputs.merge }}
        merge-multiple: true

    - name: Run raftcheck
      id: run
      shell: bash
      env:
        INPUT_SUITE: ${{ inputs.suite }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_MERGE: ${{ inputs.merge }}
        INPUT_OLD: ${{ inputs.old }}
        INPUT_NEW: ${{ inputs.new }}
        INPUT_SYSTEM: ${{ inputs.system }}
        INPUT_BUDGET: ${{ inputs.budget }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_RUNS_DIR: ${{ inputs.runs-dir }}
        INPUT_CLOSE: ${{ inputs.close }}
        INPUT_REASON: ${{ inputs.reason }}
        RESTORED_KEY: ${{ steps.restore.outputs.cache-matched-key }}
        RAFTCHECK_EARLIER_NIGHTS: ${{ steps.recover.outputs.earlier-nights }}
      run: exec "$GITHUB_ACTION_PATH/.ci/action" run

    # A cancelled run may have left faults in a running cluster, and the runner is about to lose the
    # commands that heal them.
    - name: Heal and clean up
      if: always() && steps.run.outputs.started
      shell: bash
      run: raftcheck cleanup

    # actions/cache alone would forget a red night, and with it the plans of its failures.
    - name: Save this night
      if: always() && steps.run.outputs.started && inputs.old == '' && inputs.shard == ''
      uses: actions/cache/save@v5
      with:
        path: ${{ inputs.runs-dir }}
        key: "raftcheck:${{ steps.name.outputs.name }}:${{ github.run_id }}-${{ github.run_attempt }}"

    # After a mistake in the arguments, the directory may still have the reports of the last night.
    - name: Collect tonight's reports
      id: collect
      if: always() && steps.run.outputs.started && steps.run.outputs.exit-code != '254'
      shell: bash
      env:
        INPUT_OLD: ${{ inputs.old }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_RUNS_DIR: ${{ inputs.runs-dir }}
      run: exec "$GITHUB_ACTION_PATH/.ci/action" collect

    - name: Publish the reports
      if: always() && steps.collect.outputs.path
      uses: actions/upload-artifact@v7
      with:
        name: raftcheck-${{ steps.name.outputs.name }}${{ steps.collect.outputs.suffix }}-${{ github.run_attempt }}
        path: ${{ steps.collect.outputs.path }}
        retention-days: ${{ inputs.retention-days }}
